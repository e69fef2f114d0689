package sessions

import (
	"context"
	"io"
	"time"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/federation/backoff"
)

func NewWait(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "wait JOB…",
		Short: "Wait until jobs have ended",
		Long: `Wait until jobs have ended, and print how they ended. The exit status is 0 if all the
jobs completed successfully, and 1 if any job did not. With -o json, the field exitCode
gives the exit status of each job's program.

A job is blocked if a lack of funds or a quota, with no known end, has kept it
from starting for two hours (the node's sessions.lapse). The job goes on waiting, but
starling wait, run and watch say why and exit with status 1. So they do for a job that
its site has quarantined because of a bug in Starling.`,
		Example: `  a=$(starling run --detach -- python3 one.py)
  b=$(starling run --detach -- python3 two.py)
  starling wait $a $b && starling files $a --all`,
		Args:              cli.Some("a job"),
		ValidArgsFunction: completeSessions(a, active...),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			ids := make([]string, len(args)) // all are looked for before any is waited for
			for i, typed := range args {
				if ids[i], err = a.Find(cmd.Context(), c, typed); err != nil {
					return err
				}
			}
			completed := true
			for _, id := range ids {
				session, err := waitUntilStopped(cmd.Context(), a, c, id)
				if isBlocked(err) {
					cli.Say(a.Err, "starling: %v", err)
					session, err = c.Session(cmd.Context(), id)
				}
				if err != nil {
					return err
				}
				addExitCode(cmd.Context(), c, session)
				if err := printPhase(a, session); err != nil {
					return err
				}
				if code := session.ExitCode; code != nil && *code != 0 && a.ErrWidth > 0 {
					cli.Say(a.Err, "its program ended with exit status %d", *code)
				}
				if lost := session.ResultsLost(); lost != "" {
					cli.Say(a.Err, "! %s", display.Local(lost, a.Now()))
				}
				completed = completed && session.Phase == ivoa.SessionCompleted
			}
			if !completed {
				return cli.ErrSaid
			}
			return nil
		},
	}
}

// waitUntilStopped is waitFor, and also waits while the program of a cancelled job is saving.
func waitUntilStopped(ctx context.Context, a *cli.App, c *client.Client, id string) (*ivoa.Session, error) {
	pauses := backoff.Backoff{Min: 100 * time.Millisecond, Max: 2 * time.Second}
	for {
		session, err := waitFor(ctx, a, c, id)
		if err != nil || !session.Stopping {
			return session, err
		}
		if !pauses.Wait(ctx) {
			return nil, ctx.Err()
		}
	}
}

// waitFor returns a session as it has ended.
func waitFor(ctx context.Context, a *cli.App, c *client.Client, id string) (*ivoa.Session, error) {
	session, err := c.Session(ctx, id)
	if err != nil || client.Terminal(session.Phase) {
		return session, err
	}
	if _, err := followSession(a, ctx, c, session, display.NewProgress(io.Discard, false, 0), nil); err != nil {
		return nil, err
	}
	return c.Session(ctx, id)
}
