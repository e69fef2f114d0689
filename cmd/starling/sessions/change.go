package sessions

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/submission"
)

func NewChange(a *cli.App) *cobra.Command {
	var flags submission.Request
	cmd := &cobra.Command{
		Use:   "change JOB",
		Short: "Change the size, run time or site of a waiting job",
		Long: `Change the resources, time limit, sites or cost limit of a waiting job. It keeps its id, and
its price is calculated again. It keeps its reserved start or its turn if its site can
run the changed job; otherwise Starling chooses a site again. If no site accepts the
change, the job stays as it was. For an array, the change applies to all runs that
haven't started. The job's payer can't be changed.`,
		Example: `  starling change fit --memory 16 --for 4h
  starling change extract --site uksrc,espsrc`,
		Args:              cli.One("a job"),
		ValidArgsFunction: completeSessions(a, ivoa.SessionAccepted, ivoa.SessionWaiting),
		RunE: func(cmd *cobra.Command, args []string) error {
			change, err := flags.Change(a, cmd)
			if err != nil {
				return err
			}
			if change.IsZero() && a.Proposal == "" {
				return errNoChange()
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			id, err := findStarted(a, cmd.Context(), c, args[0], active...)
			if err != nil {
				return err
			}
			if err := checkPayerStays(cmd.Context(), a, c, id, change); err != nil {
				return err
			}
			session, why, err := c.Change(cmd.Context(), id, change)
			switch {
			case err != nil:
				return err
			case why != "":
				return errors.New(display.Local(why, a.Now()))
			case a.ForPrograms():
				return a.WriteIVOA(session)
			case session.Array != nil:
				cli.Say(a.Out, "%s is changed, for the runs that haven't started: %s", session.UUID(), change)
			case change.MaxCost > 0 && session.MaxCost != nil && session.MaxCost.Unit != "":
				cli.Say(a.Out, "%s is changed: %s %s", session.UUID(), change, display.Clean(session.MaxCost.Unit))
			default:
				cli.Say(a.Out, "%s is changed: %s", session.UUID(), change)
			}
			return nil
		},
	}
	flags.ChangeFlags(cmd)
	return cmd
}

func errNoChange() error {
	return cli.Usage("specify what to change with --cores, --memory, --storage, --for, --site or --max-cost")
}

// checkPayerStays says so if --proposal doesn't pay for a job. That is an error only if nothing else is to change: a
// wrapper may give the flag to every command.
func checkPayerStays(ctx context.Context, a *cli.App, c *client.Client, id string, change wire.Change) error {
	if a.Proposal == "" {
		return nil
	}
	advice := fmt.Sprintf("To have %s pay, type:\n  starling cancel %s\n  starling rerun --detach --proposal %s %[2]s", a.Proposal, id, display.ShellWord(a.Proposal))
	payer, err := c.Payer(ctx, id)
	switch {
	case change.IsZero() && err != nil:
		return err
	case change.IsZero() && payer == a.Proposal:
		return errNoChange()
	case change.IsZero():
		return errors.New("a job's payer can't be changed, so nothing has changed. " + advice)
	case err != nil:
		cli.Say(a.Err, "warning: --proposal has no effect, since a job's payer can't be changed")
	case payer != a.Proposal:
		fmt.Fprintf(a.Err, "warning: a job's payer can't be changed. %s\n", advice) // unwrapped, for pasting
	}
	return nil
}
