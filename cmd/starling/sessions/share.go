package sessions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

func NewShare(a *cli.App) *cobra.Command {
	return sharingCommand(a, true, &cobra.Command{
		Use:   "share JOB…",
		Short: "Let the members of a job's proposal read it",
		Long: `Let your colleagues read a job's request, logs and files. Your colleagues are the
members of the proposal that pays for the job. Sharing an array or a workflow shares all
of its runs or steps, including runs or steps that are created later. Members can't
change the job or connect to it.

Your colleagues don't see the values of environment variables, or the query strings and
passwords in URLs. Your colleagues do see the job's command line, and everything that
the program prints.

"starling run --share" shares a job from the start, and "starling unshare" makes the job
private again. For a site's fair-share order, see "starling shares".`,
		Example: `  starling share fit
  starling jobs --proposal P-7`,
	})
}

func NewUnshare(a *cli.App) *cobra.Command {
	return sharingCommand(a, false, &cobra.Command{
		Use:   "unshare JOB…",
		Short: "Make shared jobs private again",
	})
}

// sharingCommand completes share or unshare. It goes on after a job that fails.
func sharingCommand(a *cli.App, shared bool, cmd *cobra.Command) *cobra.Command {
	cmd.Args, cmd.ValidArgsFunction = cli.Some("a job"), completeSessions(a)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		c, err := a.Connect()
		if err != nil {
			return err
		}
		check := checkJobsToStop
		if shared {
			check = checkJobs
		}
		if err := check(cmd.Context(), a, c, args); err != nil {
			return fmt.Errorf("%w; a job is shared with its whole proposal, or with nobody", err)
		}
		var failed []error
		for _, typed := range args {
			failed = append(failed, setShared(cmd.Context(), a, c, typed, shared))
		}
		return errors.Join(failed...)
	}
	return cmd
}

func setShared(ctx context.Context, a *cli.App, c *client.Client, typed string, shared bool) error {
	id, err := a.Find(ctx, c, typed)
	if err != nil {
		return err
	}
	var session *ivoa.Session
	err = a.AwaitLookUp(ctx, func() (pending string, err error) { // a large array takes several requests
		session, err = c.SetShared(ctx, id, shared)
		return client.Pending(err), err
	})
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", typed, err)
	case a.Proposal != "" && shared && a.Proposal != session.SharedWith:
		cli.Say(a.Err, "--proposal is ignored: a job is shared with the proposal that pays for it")
	}
	switch {
	case a.ForPrograms():
		return a.WriteIVOA(session)
	case shared:
		cli.Say(a.Out, "%s is shared with proposal %s", id, session.SharedWith)
	default:
		cli.Say(a.Out, "%s is private", id)
	}
	return nil
}

// isColleagues reports whether a job is another user's, who has shared it. Its history and charges aren't shared.
func isColleagues(s *ivoa.Session) bool { return s.SharedWith != "" && s.Row().User != "" }

// proposalTable is sessionTable for the jobs of a proposal. Self is the user who asks.
func proposalTable(now time.Time, self string) (t *display.Table, add func(ivoa.SessionRow)) {
	t = display.NewTable(
		display.Column{Name: "id", Short: display.Ids},
		display.Column{Name: "name", Flexible: true, Optional: true},
		display.Column{Name: "owner", Flexible: true},
		display.Column{Name: "shared"},
		display.Column{Name: "phase", Paint: display.ColourPhase},
		display.Column{Name: "site", Optional: true},
		display.Column{Name: "created", Right: true},
		display.Column{Name: "runs", Optional: true},
	)
	return t, func(s ivoa.SessionRow) {
		shared := "no"
		if s.SharedWith != "" {
			shared = "yes"
		}
		t.Add(s.UUID, cmp.Or(s.Name, display.Cut(s.Summary, mostCommand)), cmp.Or(s.User, self), shared, string(s.Phase), s.Site,
			display.Instant(s.Created.Time, now), seriesCell(s.Repeats, s.Array))
	}
}
