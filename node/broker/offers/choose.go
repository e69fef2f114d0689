package offers

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/broker/booking"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
	"starling/scheduling/placement"
)

// choice is one of the offers among which the best are chosen: this node's own, or
// another's.
type choice struct {
	own     *store.Session
	foreign *ivoa.Session
	node    identity.NodeName // whose the foreign one is
	set     identity.UUID     // of that node, which it belongs to
}

// start is when the job would leave the queue.
func (c choice) start() scheduling.Instant {
	if c.own != nil {
		return c.own.Plan.Start
	}
	return StartOf(c.foreign)
}

// StartOf is when a session is to leave the queue. It counts as started while its inputs are staged.
func StartOf(s *ivoa.Session) scheduling.Instant {
	if s.Schedule == nil || s.Schedule.Available == nil {
		return 0
	}
	if staging := s.Schedule.Preparing; staging != nil {
		if start, err := ivoa.ParseInstant(staging.Start); err == nil {
			return scheduling.InstantOf(start)
		}
	}
	interval, err := ivoa.ParseInterval(s.Schedule.Available.Start)
	if err != nil {
		return 0
	}
	return scheduling.InstantOf(interval.Start)
}

// maxClockLead is how late a peer's "now" may seem here.
const maxClockLead = 5 * scheduling.Second

// choose ranks this node's prospects and other nodes' offers by the question's policy
// and keeps the best: its own are held. It fills in the set's offers and returns its
// own among them.
func (q *Inquiry) choose(tx *engine.Tx, set *store.OfferSet, own prospects) []*store.Session {
	var choices []choice
	var options []placement.Option
	for _, s := range own.sessions {
		choices = append(choices, choice{own: s})
		options = append(options, q.optionOf(s, set.Created))
	}
	for _, a := range q.Others.answers {
		for _, s := range a.Offers {
			choices = append(choices, choice{foreign: s, node: a.Node, set: a.Set})
			options = append(options, foreignOption(q, a.Node, s, set.Created))
		}
	}
	if len(choices) == 0 {
		return nil
	}
	choices, options = withoutSick(choices, options, choice.sick)
	ranked := placement.Rank(q.policy, options, rand.IntN)
	ranked = ranked[:min(len(ranked), q.mostOffers())]
	var mine []*store.Session
	for _, r := range ranked {
		if s := choices[r.Option].own; s != nil {
			mine = append(mine, s)
		}
	}
	if !q.Estimate {
		mine = q.svc.booking.HoldOffers(tx, set, q.holdShare(), own.pools, mine)
	}
	place := 0
	for _, r := range ranked {
		c := choices[r.Option]
		switch {
		case c.own == nil:
			set.Elsewhere = append(set.Elsewhere, c.foreignOffer(set, place, r))
			if !q.Estimate {
				q.svc.heldAt(c.node, set, options[r.Option])
			}
		case !slices.Contains(mine, c.own): // it could not be held
			continue
		case q.Asked.Set.IsZero(): // or else the node that asks says how it ranks among all
			c.own.Messages = slices.Insert(c.own.Messages, 1, placeMessage(identity.NodeName(options[r.Option].Site), set.Created, place, r)) // behind that which says what it is
		}
		if place == 0 {
			q.BestStart = c.start()
			q.BestWaits = q.BestStart > set.Created.Add(maxClockLead)
		}
		place++
	}
	if q.Estimate {
		q.svc.booking.KeepEstimates(tx, set, mine)
	}
	return mine
}

// heldAt remembers what another node holds for an answer of this one, until that
// node's digests show it. Of its offers, which are alternatives, the best counts.
func (svc *Service) heldAt(node identity.NodeName, set *store.OfferSet, o placement.Option) {
	if slices.ContainsFunc(set.Elsewhere[:len(set.Elsewhere)-1], func(f store.Foreign) bool { return f.Node == node }) {
		return
	}
	slot := scheduling.Slot{Window: scheduling.Window{Start: o.Start.Add(-o.Transfer), End: o.End}, Resources: o.Resources}
	svc.placing.Lock()
	defer svc.placing.Unlock()
	svc.unconfirmed.Sent(node, store.EntryID(set.ID), slot, set.Created)
}

// mostOffers is how many offers an answer may have. Another node ranks them itself,
// among those of all.
func (q *Inquiry) mostOffers() int {
	if q.plain == nil && q.forBrokers == nil {
		return q.svc.Offers.PerRequest
	}
	return q.svc.Placement.Offers
}

func (q *Inquiry) optionOf(s *store.Session, now scheduling.Instant) placement.Option {
	start := s.Plan.RunStart()
	o := placement.Option{
		Site: string(q.svc.Name), Asked: max(now, q.Demand.Start.Earliest),
		Start: start, End: start.Add(s.Plan.Duration),
		Transfer: q.Transfer.Span, Moved: q.Transfer.Moved, Bytes: cmp.Or(q.Transfer.Bytes, q.InPlace.Bytes, int64(q.InPlace.Mounts)),
		Resources: s.Plan.PerMachine(),
		Quote:     scheduling.Quote{Costs: booking.Quoted(s.Costs), Metrics: booking.Quoted(s.Metrics)},
	}
	if s.Remote != nil { // nobody here knows which data it has
		o.Site, o.Transfer, o.Moved = string(s.Remote.Broker), s.Plan.Preparing, o.Bytes
	}
	return o
}

// foreignOption is an offer that package fanout has checked.
func foreignOption(q *Inquiry, node identity.NodeName, s *ivoa.Session, now scheduling.Instant) placement.Option {
	start, end := spansOf(s)
	if late := now.Sub(start); late > 0 { // others were waited for meanwhile; until it expires it can begin at any time
		start, end = now, end.Add(late)
	}
	quote, _ := fanout.QuoteOf(s)
	compute := s.Compute.(*ivoa.SimpleComputeResource)
	o := placement.Option{
		Site: string(node), Asked: max(now, q.Demand.Start.Earliest), Start: start, End: end,
		Resources: scheduling.Resources{Cores: *compute.Cores.Min, Memory: *compute.Memory.Min},
		Quote:     quote,
	}
	for _, extra := range compute.Extras {
		if gpus, are := extra.(*ivoa.GPUs); are {
			o.Resources.GPUs = *gpus.Count.Min
		}
	}
	o.Transfer, o.Moved, o.Bytes = ReadTransfer(s)
	return o
}

// placeMessage says why an offer is where it is among all.
func placeMessage(at identity.NodeName, now scheduling.Instant, place int, r placement.Ranked) ivoa.Message {
	values := pairsOf(r.Reason.Values, "site", string(at), "rank", strconv.Itoa(place+1))
	m := ivoa.NewMessage(now.Time(), ivoa.LevelInfo, MessagePlace, "{site}: "+r.Reason.Template, values...)
	if comparison, compares := strings.CutPrefix(r.Reason.Template, placement.RankTemplate); compares { // for clients that show the rank otherwise
		m.Values["comparison"] = ivoa.NewMessage(now.Time(), "", "", comparison, values...).Text
	}
	return m
}

// pairsOf appends a reason's values to names and values that come first.
func pairsOf(values map[string]string, first ...string) []string {
	said := map[string]bool{}
	for i := 0; i < len(first); i += 2 {
		said[first[i]] = true
	}
	pairs := first
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if !said[name] {
			pairs = append(pairs, name, values[name])
		}
	}
	return pairs
}
