package sessions

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

func NewReject(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:               "reject OFFER",
		Short:             "Reject an offer, or all offers of an offer set",
		Args:              cli.One("an offer or an offer set"),
		ValidArgsFunction: completeSessions(a, ivoa.SessionOffered),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			id, err := offered(a, cmd.Context(), c, args[0])
			if err != nil {
				return err
			}
			session, err := c.SetPhase(cmd.Context(), id, ivoa.SessionRejected)
			if err == nil {
				return printPhase(a, session)
			}
			if !client.NotFound(err) {
				return err
			}
			return rejectSet(cmd.Context(), a, c, id)
		},
	}
}

// rejectSet gives back the open offers of a set. Programs get the set as it is afterwards.
func rejectSet(ctx context.Context, a *cli.App, c *client.Client, id string) error {
	set, err := c.OfferSet(ctx, id)
	if err != nil {
		return err
	}
	given, err := rejectOffers(ctx, a, set)
	if err != nil {
		return err
	}
	if a.ForPrograms() {
		return a.WriteIVOA(set)
	}
	cli.Say(a.Err, "%s given back", display.Many(given, "offer"))
	return nil
}

// rejectOffers replaces the offers of a set by what has become of them, and counts those that it has rejected.
func rejectOffers(ctx context.Context, a *cli.App, set *ivoa.OfferSet) (rejected int, err error) {
	c, err := a.Connect()
	if err != nil {
		return 0, err
	}
	for i, offer := range set.Offers {
		session, err := c.SetPhase(ctx, offer.UUID(), ivoa.SessionRejected)
		var conflict *client.Conflict
		switch {
		case err == nil:
			set.Offers[i] = session
			rejected++
		case errors.As(err, &conflict): // one that is taken or gone stays as it is
			set.Offers[i] = conflict.Session
		default:
			return rejected, err
		}
	}
	return rejected, nil
}

// printPhase says what has become of a session.
func printPhase(a *cli.App, session *ivoa.Session) error {
	if a.ForPrograms() {
		return a.WriteIVOA(session)
	}
	mark := ""
	if factsOf(session).simulated {
		mark = " (simulated)"
	}
	cli.Say(a.Out, "%s is %s%s", session.UUID(), session.Phase, mark)
	return nil
}
