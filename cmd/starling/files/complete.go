package files

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/place"
)

// CompletePlaces completes a place part by part: the store, the site or the job, and each name of the path.
func CompletePlaces(a *cli.App) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, begun string) ([]string, cobra.ShellCompDirective) {
		if strings.HasPrefix(begun, ivoa.ResultsPrefix) && !strings.Contains(begun, "/") {
			return cli.CompleteAfter(":", a.CompleteSessions())(cmd, nil, begun)
		}
		words, directive := a.Complete(func(ctx context.Context, c *client.Client) ([]string, error) {
			if strings.Contains(begun, ":") {
				return pathWords(ctx, a, c, begun)
			}
			return storeWords(ctx, c, begun)
		})(cmd, nil, begun)
		if slices.ContainsFunc(words, func(w string) bool { return strings.HasSuffix(w, "/") || strings.HasSuffix(w, ":") }) {
			directive |= cobra.ShellCompDirectiveNoSpace
		}
		return words, directive
	}
}

// CompletePlacesOrLocal leaves local files to the shell, and completes a place if no local name fits.
func CompletePlacesOrLocal(a *cli.App) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
		first, _, _ := strings.Cut(begun, ":")
		local, _ := filepath.Glob(begun + "*")
		if len(local) > 0 || strings.ContainsAny(first, "/~$") {
			return nil, cobra.ShellCompDirectiveDefault
		}
		return CompletePlaces(a)(cmd, args, begun)
	}
}

// storeWords lists the stores of the node or, after STORE@, the sites.
func storeWords(ctx context.Context, c *client.Client, begun string) (words []string, err error) {
	if store, _, hasSite := strings.Cut(begun, "@"); hasSite && store != "" {
		sites, err := cli.SiteNames(ctx, c)
		for _, site := range sites {
			words = append(words, store+"@"+site+":")
		}
		return words, err
	}
	list, err := c.Stores(ctx, "")
	if err != nil {
		return nil, err
	}
	for _, s := range list.Stores {
		word := s.Name + ":"
		if !place.IsShort(word) { // --data would take it for the scope of a catalogue
			word = s.Name + "@" + list.Node + ":"
		}
		words = append(words, word)
	}
	return append(slices.Compact(words), ivoa.ResultsPrefix), nil
}

// pathWords lists the directory of a place whose last name is incomplete, in the spelling that the user has chosen.
func pathWords(ctx context.Context, a *cli.App, c *client.Client, begun string) (words []string, err error) {
	dir := begun[:max(strings.Index(begun, ":"), strings.LastIndex(begun, "/"))+1]
	p, remote, err := place.Parse(dir)
	if err != nil || !remote {
		return nil, err
	}
	p, err = resolveJob(ctx, a, c, p)
	if err != nil {
		return nil, err
	}
	l := lister{hidden: strings.HasPrefix(begun, dir+".")}
	files, err := l.list(ctx, c, found{at: p})
	for _, f := range files {
		word := dir + f.name()
		if f.IsDirectory() {
			word += "/"
		}
		if !strings.Contains(word, "\t") { // a shell would take the rest for a description
			words = append(words, word)
		}
	}
	return words, err
}
