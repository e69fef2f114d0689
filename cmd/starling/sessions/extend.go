package sessions

import (
	"errors"

	"github.com/spf13/cobra"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/when"
)

func NewExtend(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "extend JOB TIME",
		Short: "Give a job more time",
		Long: `Raise the time limit of a waiting or running job. The extension is refused if the cores
or memory are not free during the extra time. An extension therefore never delays
another user's job. The cost of the extra time is reserved from your budget.`,
		Example: `  starling extend fit 1h       an hour more`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 2 {
				return cli.Usage("name a job and the time to add, as in: starling extend fit 1h")
			}
			return nil
		},
		ValidArgsFunction: completeSessions(a, ivoa.SessionAccepted, ivoa.SessionWaiting, ivoa.SessionPreparing, ivoa.SessionAvailable, ivoa.SessionRunning),
		RunE: func(cmd *cobra.Command, args []string) error {
			more, err := when.Duration(args[1])
			if err != nil {
				return cli.Usage("%v", err)
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			id, err := findStarted(a, cmd.Context(), c, args[0], active...)
			if err != nil {
				return err
			}
			session, err := c.Session(cmd.Context(), id)
			if err != nil {
				return err
			}
			limit := session.LimitRaised()
			session, why, err := c.SetDuration(cmd.Context(), id, factsOf(session).length+more)
			if err != nil {
				return err
			}
			if why != "" {
				return errors.New(display.Local(why, a.Now()))
			}
			if a.ForPrograms() {
				return a.WriteIVOA(session)
			}
			if raised := session.LimitRaised(); raised != limit {
				cli.Say(a.Err, "warning: %s", display.Clean(raised))
			}
			f := factsOf(session)
			if isDeferred(session.Waiting) || isHeld(session.Waiting) || isParked(session.Waiting) { // it has no start yet
				cli.Say(a.Out, "%s can run for %s", session.UUID(), display.Duration(f.length))
				return nil
			}
			cli.Say(a.Out, "%s can run for %s, until %s", session.UUID(), display.Duration(f.length), display.Instant(f.start.Add(f.length), a.Now()))
			return nil
		},
	}
}
