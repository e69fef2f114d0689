package cli

import (
	"context"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/display"
)

// completionTime is how long a shell waits for completions.
const completionTime = 1500 * time.Millisecond

// Complete completes words with what a node lists: each a word, or a word, a tab and what it
// is. Where a node doesn't answer in time there is nothing to complete, and nothing is said.
func (a *App) Complete(list func(context.Context, *client.Client) ([]string, error)) cobra.CompletionFunc {
	return func(_ *cobra.Command, typed []string, begun string) ([]string, cobra.ShellCompDirective) {
		ctx, cancel := context.WithTimeout(context.Background(), completionTime)
		defer cancel()
		c, err := a.Connect()
		if err != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		all, _ := list(ctx, c)
		var found []string
		for _, line := range all {
			word, _, _ := strings.Cut(line, "\t")
			if strings.ContainsFunc(word, unicode.IsControl) {
				continue
			}
			if strings.HasPrefix(word, begun) && !strings.ContainsAny(word, " \"'\\$`") && !slices.Contains(typed, word) {
				found = append(found, line)
			}
		}
		return found, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveKeepOrder
	}
}

// CompleteAfter completes the part of a word that follows the last separator, as in "uksrc,sp".
func CompleteAfter(separator string, complete cobra.CompletionFunc) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, begun string) ([]string, cobra.ShellCompDirective) {
		parts := strings.Split(begun, separator)
		earlier, last := parts[:len(parts)-1], parts[len(parts)-1]
		words, directive := complete(cmd, earlier, last)
		for i, word := range words {
			words[i] = strings.TrimSuffix(begun, last) + word
		}
		return words, directive
	}
}

// SiteNames lists the sites of the federation, for Complete.
func SiteNames(ctx context.Context, c *client.Client) (names []string, err error) {
	list, err := c.Nodes(ctx)
	if err != nil {
		return nil, err
	}
	for _, n := range list.Nodes {
		names = append(names, n.Name)
	}
	return names, nil
}

// CompleteSessions completes the ids and names of sessions in one of some phases; without
// phases, of those that were accepted.
func (a *App) CompleteSessions(phases ...ivoa.SessionPhase) cobra.CompletionFunc {
	if len(phases) == 0 {
		phases = client.Ran
	}
	return a.Complete(func(ctx context.Context, c *client.Client) ([]string, error) {
		list, err := c.Sessions(ctx, client.SessionFilter{Limit: 50, Phases: client.Names(phases)}, false)
		if err != nil {
			return nil, err
		}
		list.Sessions = slices.DeleteFunc(list.Sessions, func(s *ivoa.Session) bool { return !slices.Contains(phases, s.Phase) })
		ids := make([]string, len(list.Sessions))
		for i, s := range list.Sessions {
			ids[i] = s.UUID()
		}
		var found []string
		named := map[string]bool{}
		for i, id := range display.Ids(ids) {
			s := list.Sessions[i]
			name := display.Clean(s.Name())
			if name != "" && !named[name] {
				named[name] = true
				found = append(found, name+"\t"+string(s.Phase))
			}
			found = append(found, id+"\t"+strings.TrimSpace(string(s.Phase)+" "+name))
		}
		return found, nil
	})
}

// CompleteFiles completes the names of the files of the session that is typed before.
func (a *App) CompleteFiles() cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
		return a.Complete(func(ctx context.Context, c *client.Client) ([]string, error) {
			if len(args) == 0 {
				return nil, nil
			}
			found, err := c.Find(ctx, args[0])
			if err != nil || found.ID == "" {
				return nil, err
			}
			list, err := c.Results(ctx, found.ID, found.AttemptID())
			if err != nil {
				return nil, err
			}
			var names []string
			for _, f := range list.Files {
				names = append(names, f.Name)
			}
			return names, nil
		})(cmd, nil, begun)
	}
}
