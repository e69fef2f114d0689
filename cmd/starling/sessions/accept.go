package sessions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/federation/identity"
)

func NewAccept(a *cli.App) *cobra.Command {
	var best bool
	var pick string
	cmd := &cobra.Command{
		Use:   "accept OFFER",
		Short: "Accept an offer, or the best offer of an offer set",
		Long: `Accept an offer by its id. The job then runs at the time that was offered.

An offer set contains the offers that all sites made for one request. Give the set's id to accept the
best offer in the set, or add --pick to choose another offer. The other offers of the
set are rejected.`,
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
			session, err := c.SetPhase(cmd.Context(), id, ivoa.SessionAccepted)
			if client.NotFound(err) {
				session, err = acceptOf(cmd.Context(), a, c, id, cmp.Or(pick, "1"))
			}
			if err != nil {
				return err
			}
			if a.ForPrograms() {
				return a.WriteIVOA(session)
			}
			f := factsOf(session)
			cli.Say(a.Out, "%s is %s: starts %s%s", session.UUID(), session.Phase, display.Start(f.start, a.Now()), at(f.site))
			cli.Say(a.Err, "follow it with `starling watch %s`", session.UUID())
			return nil
		},
	}
	cmd.Flags().BoolVar(&best, "best", false, "accept the best offer of an offer set (default)")
	cmd.Flags().StringVar(&pick, "pick", "", "which offer of the offer set to accept: earliest, cheapest, or the offer's number")
	cmd.MarkFlagsMutuallyExclusive("best", "pick")
	return cmd
}

// offered returns the UUID of an offer or an offer set that a user means.
func offered(a *cli.App, ctx context.Context, c *client.Client, typed string) (string, error) {
	if id, err := identity.ParseUUID(typed); err == nil {
		return id.String(), nil
	}
	return a.Find(ctx, c, typed, ivoa.SessionOffered)
}

// acceptOf accepts one offer of a set.
func acceptOf(ctx context.Context, a *cli.App, c *client.Client, id, pick string) (*ivoa.Session, error) {
	set, err := c.OfferSet(ctx, id)
	if client.NotFound(err) {
		return nil, fmt.Errorf("%s is not the id of any of your offers or offer sets", id)
	}
	if err != nil {
		return nil, err
	}
	offer, err := choose(a.Err, set.Offers, pick)
	if err != nil {
		return nil, err
	}
	return c.SetPhase(ctx, offer.UUID(), ivoa.SessionAccepted)
}

// choose picks one of several offers, which come best first.
func choose(notes io.Writer, offers []*ivoa.Session, pick string) (*ivoa.Session, error) {
	if len(offers) == 0 {
		return nil, errors.New("there are no offers to choose from")
	}
	best, bestFacts := offers[0], factsOf(offers[0])
	switch pick {
	case "", "best":
		return best, nil
	case "cheapest":
		return cheapest(notes, offers), nil
	case "earliest":
		for _, offer := range offers[1:] {
			f := factsOf(offer)
			if f.start.Before(bestFacts.start) {
				best, bestFacts = offer, f
			}
		}
		return best, nil
	}
	var n int
	if _, err := fmt.Sscanf(pick, "%d", &n); err != nil || n < 1 || fmt.Sprint(n) != pick {
		return nil, cli.Usage("--pick: %q is not earliest, cheapest or the number of an offer", pick)
	}
	if n > len(offers) {
		return nil, fmt.Errorf("there is no offer %d, only %s", n, display.Many(len(offers), "offer"))
	}
	return offers[n-1], nil
}

// cheapest returns the first of the offers that charge least.
func cheapest(notes io.Writer, offers []*ivoa.Session) (best *ivoa.Session) {
	least, currencies := 0.0, map[string]bool{}
	for _, offer := range offers {
		amount, currency := price(offer)
		currencies[currency] = true
		if best == nil || amount < least {
			best, least = offer, amount
		}
	}
	if least > 0 && len(currencies) > 1 {
		cli.Say(notes, "! the offers are in different currencies, so the lowest price may not be the cheapest; "+
			"use --site to compare only sites with the same currency")
	}
	return best
}

// price is what an offer charges its payer, after any conversion; one that doesn't say is taken for free.
func price(offer *ivoa.Session) (amount float64, currency string) {
	for _, m := range offer.NeedMeta().Messages {
		converted, err := strconv.ParseFloat(m.Values["amount"], 64)
		if m.Kind == ivoa.MessageExchange && err == nil {
			return converted, m.Values["unit"]
		}
	}
	for _, item := range offer.Costs {
		if c, ok := item.(*ivoa.FloatCost); ok && c.Type == ivoa.CostMonetary && c.Max != nil {
			return *c.Max, c.Description
		}
	}
	return 0, ""
}

func at(site string) string {
	if site == "" {
		return ""
	}
	return " at " + display.Clean(site)
}
