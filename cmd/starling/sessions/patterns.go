package sessions

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

// A job's name may have wildcards of its own, and a command that names it must go on meaning that job alone. So commands
// that change jobs take patterns only with --match.

func matchFlag(cmd *cobra.Command, to *string, verb string) {
	cmd.Flags().StringVar(to, "match", "", verb+" the jobs whose names match this pattern, such as 'night1-*'")
}

func hasWildcards(name string) bool { return strings.ContainsAny(name, "*?[") }

// checkPattern refuses a --match that is empty or malformed.
func checkPattern(cmd *cobra.Command, pattern string) error {
	if err := cli.RefuseEmpty(cmd, "match"); err != nil {
		return err
	}
	if _, err := ivoa.MatchName(pattern, ""); err != nil {
		return cli.Usage("--match: %v", err)
	}
	return nil
}

// matches reports whether a job's name fits a pattern, if there is one. Unlike in a path, a wildcard also takes a slash.
func matches(pattern, name string) bool {
	plain := strings.NewReplacer("/", "\x00")
	fits, _ := ivoa.MatchName("_"+plain.Replace(pattern), "_"+plain.Replace(name)) // nor does a leading dot hide a job
	return pattern == "" || name != "" && fits
}

// withMatchAdvice corrects the error for a name that no job has, if that was meant as a pattern.
func withMatchAdvice(a *cli.App, typed string, err error) error {
	if err == nil || !hasWildcards(typed) || !a.Misused(err) {
		return err
	}
	return cli.Usage("%s", a.Line.Replaced(typed, "--match", typed).After("no job has the name "+display.ShellWord(typed)+"; --match takes a pattern"))
}

// ownMatching returns the ids of the caller's unfinished jobs that match and are wanted, the oldest first. It fails if there
// are none, and also returns an error if a site is silent.
func ownMatching(ctx context.Context, a *cli.App, c *client.Client, pattern string, wanted func(*ivoa.Session) bool) (ids []string, err error) {
	who, err := c.Whoami(ctx)
	if err != nil {
		return nil, err
	}
	list, err := c.Sessions(ctx, client.SessionFilter{Owner: who.User, Phases: client.Names(active)}, true)
	if err != nil {
		return nil, err
	}
	for _, s := range slices.Backward(list.Sessions) {
		if matches(pattern, s.Name()) && wanted(s) {
			ids = append(ids, s.UUID())
		}
	}
	if silent := warnings(list.Messages); len(silent) > 0 {
		printMessages(a, silent)
		return ids, errors.New("the jobs of those sites were not changed")
	}
	if len(ids) == 0 {
		return nil, errors.New("you have no such job whose name matches " + display.ShellWord(pattern))
	}
	return ids, nil
}

// adviseMatch is for a --name that has wildcards.
func adviseMatch(a *cli.App, name string) {
	cli.Say(a.Err, "%s", a.Line.Without("--name").With("--match", name).After("--name takes a whole name, and --match a pattern"))
}
