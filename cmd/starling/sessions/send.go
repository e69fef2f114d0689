package sessions

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/federation/backoff"
)

func NewSend(a *cli.App) *cobra.Command {
	var detach bool
	cmd := &cobra.Command{
		Use:   "send JOB",
		Short: "Retry sending a job's results to their destination",
		Long: `Try again to send a job's results to the destination that --output named, for example
after you were given permission to write to that destination. The program doesn't run
again, and files that have arrived are not sent again.

The exit status is 0 if all files have arrived.`,
		Example:           `  starling send fit`,
		Args:              cli.One("a job"),
		ValidArgsFunction: completeSessions(a, ivoa.SessionFailed, ivoa.SessionReleasing, ivoa.SessionCompleted),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			id, err := findStarted(a, cmd.Context(), c, args[0])
			if err != nil {
				return err
			}
			session, err := c.SendResults(cmd.Context(), id)
			if err != nil {
				return err
			}
			if detach {
				return printPhase(a, session)
			}
			return awaitResults(a, cmd.Context(), c, session)
		},
	}
	cmd.Flags().BoolVar(&detach, "detach", false, "don't wait until the files have arrived")
	return cmd
}

// Sessions are looked at after pauses, which grow.
const (
	firstLook = 200 * time.Millisecond
	lastLook  = 10 * time.Second
)

// awaitResults tells what becomes of results that are being sent.
func awaitResults(a *cli.App, ctx context.Context, c *client.Client, session *ivoa.Session) error {
	id, told := session.UUID(), messagesOf(&session.Component)
	ended := client.Terminal(session.Phase)
	poll := backoff.Backoff{Min: firstLook, Max: lastLook}
	for {
		if !poll.Wait(ctx) {
			cli.Say(a.Err, "the results are still being sent; `starling jobs %s` shows their progress", id)
			return cli.ErrSaid
		}
		now, err := c.Session(ctx, id)
		if ctx.Err() != nil {
			continue
		}
		if err != nil {
			return err
		}
		fresh := slices.DeleteFunc(slices.Clone(messagesOf(&now.Component)), func(m ivoa.Message) bool {
			return slices.ContainsFunc(told, func(old ivoa.Message) bool { return old.Time == m.Time && old.Text == m.Text })
		})
		told = messagesOf(&now.Component)
		printMessages(a, fresh)
		over := slices.IndexFunc(fresh, func(m ivoa.Message) bool { return m.Kind == ivoa.MessageResults })
		switch {
		case over >= 0 && fresh[over].Level == ivoa.LevelError, !ended && now.Phase == ivoa.SessionFailed:
			return cli.ErrSaid
		case over >= 0, !ended && client.Terminal(now.Phase):
			if a.ForPrograms() {
				return a.WriteIVOA(now)
			}
			return nil
		}
	}
}
