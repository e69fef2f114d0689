package sessions

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/submission"
)

func NewOffers(a *cli.App) *cobra.Command {
	q := &submission.Request{EstimatesArrays: true}
	cmd := &cobra.Command{
		Use:   "offers [-f FILE | [flags] [-- COMMAND…]]",
		Short: "Show where and when a job can run, and what it costs",
		Long: `Show when each site can start a job, and at what price.

Each offer reserves resources for you until it is accepted, is rejected or expires.
Other users' jobs may have to wait in the meantime. To see start times and prices
without reserving anything, add --estimate. If you give no COMMAND, image or file, --estimate is implied.

With --array or --each you get an estimate for one run, the total for all runs, and
whether your budget covers that.`,
		Example: `  starling offers --cores 4 --for 8h
  starling offers --array 1-500 --cores 4 --for 2h
  starling offers -f request.yaml
  starling offers --cores 2:8 --memory 4 --for 30m -- wc -l /input/table.vot`,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 && !q.NamesProgram() {
				args, q.Estimate = []string{"true"}, true
			}
			set, err := q.Ask(cmd.Context(), a, cmd, args)
			if err != nil || set == nil {
				return err
			}
			if q.Estimate && !isEstimate(set) { // an earlier release holds them all the same
				if _, err := rejectOffers(cmd.Context(), a, set); err != nil {
					return err
				}
			}
			if a.ForPrograms() {
				err = a.WriteIVOA(set)
			} else if set.Result == ivoa.Yes {
				err = printYes(cmd.Context(), a, set)
			} else {
				printNo(a, set)
			}
			if err == nil && set.Result != ivoa.Yes {
				return cli.ErrSaid
			}
			return err
		},
	}
	q.Flags(cmd)
	q.RunsFlags(cmd)
	verboseFlag(a, cmd, "also show each offer's id, and the reasons for its rank")
	cmd.Flags().BoolVar(&q.Estimate, "estimate", false, "show only start times and prices, and reserve nothing")
	return cmd
}

func printYes(ctx context.Context, a *cli.App, set *ivoa.OfferSet) error {
	if err := printOffers(a, set); err != nil {
		return err
	}
	if err := printArrayTotal(ctx, a, set); err != nil {
		return err
	}
	adviseOnOffers(a, set)
	return nil
}

// isEstimate reports whether the sites hold nothing for an answer.
func isEstimate(set *ivoa.OfferSet) bool {
	return !slices.ContainsFunc(set.Offers, func(offer *ivoa.Session) bool { return offer.Phase == ivoa.SessionOffered })
}

func adviseOnOffers(a *cli.App, set *ivoa.OfferSet) {
	if isEstimate(set) {
		cli.Say(a.Err, "this is only an estimate, so nothing is held for you; submit the job with `starling run`")
		return
	}
	cli.Say(a.Err, "accept the best offer with `starling accept %s`", set.UUID())
	if a.OutWidth > 0 && !a.Verbose && len(set.Offers) > 1 {
		cli.Say(a.Err, "add --pick NUMBER to accept another; `starling offers -v` explains the order")
	}
	cli.Say(a.Err, "reject them with `starling reject %s`", set.UUID())
}

// offerTable sets offers in rows, with UUID and reason below each: together they
// are too wide for a line. A brief table has only the notes that may change the choice.
func offerTable(offers []*ivoa.Session, now time.Time, brief bool) *display.Table {
	t := display.NewTable(
		display.Column{Name: "#", Right: true},
		display.Column{Name: "site", Flexible: true},
		display.Column{Name: "starts"},
		display.Column{Name: "for", Right: true},
		display.Column{Name: "cores", Right: true},
		display.Column{Name: "memory", Right: true},
		display.Column{Name: "gpus", Right: true, Optional: true},
		display.Column{Name: "cost", Right: true, Optional: true},
		display.Column{Name: "energy", Right: true, Optional: true},
		display.Column{Name: "carbon", Right: true, Optional: true},
	)
	for i, offer := range offers {
		f := factsOf(offer)
		start := display.Start(f.start, now)
		if brief && f.startKind() == ivoa.StartEstimated && f.start.After(now.Add(time.Second)) {
			start += " (est.)"
		}
		t.Add(strconv.Itoa(i+1), f.site, start, lengthText(f.length), f.cores, f.memory, f.gpus,
			f.cost(ivoa.CostMonetary), cmp.Or(f.cost(ivoa.CostEnergy), "unknown"), cmp.Or(f.cost(ivoa.CostCarbon), "unknown"))
		switch kind := f.startKind(); {
		case brief:
		case offer.Phase != ivoa.SessionOffered: // nobody can accept it by its id
		case kind != "":
			t.Below(f.UUID() + ", start " + kind)
		default:
			t.Below(f.UUID())
		}
		if len(f.attributes) > 0 {
			t.Below("with " + strings.Join(f.attributes, ", "))
		}
		if f.why != "" && !brief {
			t.Below(display.Local(f.why, now))
		}
		for _, text := range notes(offer, brief) {
			t.Below(display.Local(text, now))
		}
	}
	return t
}

func lengthText(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return display.Duration(d)
}

// printNo says why the answer is NO.
func printNo(a *cli.App, set *ivoa.OfferSet) {
	messages := messagesOf(&set.Component)
	cli.Say(a.Err, "NO: nothing can be offered%s", map[bool]string{true: ".", false: ", because"}[len(messages) == 0])
	printMessages(a, messages)
}

// printOffers shows the offers of a set, the best first.
func printOffers(a *cli.App, set *ivoa.OfferSet) error {
	now := a.Now()
	if isEstimate(set) {
		cli.Say(a.Out, "%s", display.Many(len(set.Offers), "estimate"))
	} else if !set.Offers[0].Expires.IsZero() {
		until := set.Offers[0].Expires.Time
		cli.Say(a.Out, "%s, good until %s (%s)", display.Many(len(set.Offers), "offer"), display.Instant(until, now), display.In(until, now))
	}
	if err := offerTable(set.Offers, now, a.OutWidth > 0 && !a.Verbose).Write(a.Out, a.OutWidth); err != nil {
		return err
	}
	printMessages(a, messagesOf(&set.Component))
	return nil
}
