package offers

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"starling/api/despatch"
	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/billing"
	"starling/node/broker/booking"
	"starling/node/engine"
	"starling/node/foreign"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/verdict"
	"starling/node/worker"
	"starling/scheduling"
)

// An offer of a broker of another make becomes a session of this node, which books nothing
// (store.Remote). So it is judged, paid for, accepted and shown by the code that does so for all
// others. Package brokered follows it once it is accepted.

// brokerAnswer is what one broker says to a request.
type brokerAnswer struct {
	broker *foreign.Broker
	foreign.Answer
	notAsked, failed error
	unreturned       []string // paths whose files stay there
}

// asksBrokers reports whether a request goes to brokers of other makes. A session never moves to one.
func (svc *Service) asksBrokers(caller identity.Caller, how Asking) bool {
	return len(svc.Brokers) > 0 && len(caller.Via) == 0 && !how.Forwarded && how.Purpose != ToPlace
}

// askBrokers asks all brokers at once.
func (q *Inquiry) askBrokers(ctx context.Context) {
	r, unfit := q.brokerRequest()
	q.brokers = make([]brokerAnswer, len(q.svc.Brokers))
	var asking worker.Group
	for i, b := range q.svc.Brokers {
		a := &q.brokers[i]
		a.broker = b
		named := slices.Contains(q.Sites, b.Name) // then the user knows what she gets, and waits for it
		switch trouble := b.Health().Trouble; {
		case !q.mayOffer(b.Name):
		case q.svc.isNode(b.Name):
			a.notAsked = errors.New("a node has the same name as this broker; the operator should rename it")
		case unfit != nil:
			a.notAsked = unfit
		case len(r.Unreturned) > 0 && !named:
			a.notAsked = fmt.Errorf("files written to %s can't be fetched from it; to run there anyway, name it with --site", r.Unreturned[0])
		case trouble != nil && !named:
			a.failed = trouble
		default:
			a.unreturned = r.Unreturned
			asking.Go(func() { a.Answer, a.failed = b.Ask(ctx, r) })
		}
	}
	asking.Wait()
}

func (svc *Service) isNode(name identity.NodeName) bool {
	if svc.Network == nil {
		return false
	}
	node, _ := svc.Network.Owner(name.Tag())
	return node == name
}

// brokerRequest is the request as brokers get it. The error says why none does.
func (q *Inquiry) brokerRequest() (*foreign.Request, error) {
	// A former program that found such a session in its store would run it a second time.
	if refused := new(problem.Problem); errors.As(q.svc.Require(feature.Brokers, "asking other brokers"), &refused) {
		return nil, errors.New(refused.Detail)
	}
	switch {
	case len(q.Objections) > 0:
		return nil, fmt.Errorf("%s refuses the request, and its rules also apply to the brokers that it asks", q.svc.Name)
	case q.Priority != scheduling.Normal:
		return nil, errors.New("the IVOA API doesn't support priorities")
	case slices.ContainsFunc(q.Request.Data, func(d ivoa.DataResource) bool { return d.Place().Only != "" }):
		return nil, errors.New("the IVOA API can't select a single file of a dataset")
	case q.Crate:
		return nil, errors.New("the IVOA API doesn't support provenance")
	case q.Requeue:
		return nil, errors.New("the IVOA API doesn't support checkpoints")
	case q.RetryWithMore > 0:
		return nil, errors.New("the IVOA API doesn't say whether a job ran out of memory or time")
	case q.Retries > 0:
		return nil, errors.New("the IVOA API doesn't support retries")
	case slices.Contains(q.DataKinds, despatch.KindRequirements):
		return nil, errors.New("the IVOA API can't install Python packages")
	case q.NoRestart:
		return nil, errors.New("the IVOA API can't promise that a program starts only once")
	case q.Lent || slices.Contains(q.DataKinds, despatch.KindDataToken):
		return nil, errors.New("the request needs a token of yours, which is never passed to a third-party broker")
	case !q.Executor.IsZero() || q.keeper != identity.Tag{}:
		return nil, errors.New("it doesn't have the job's directory or kept storage")
	}
	document, err := site.DecodeRequest(&store.OfferSet{ID: q.set, Request: q.forBrokers})
	if err != nil {
		return nil, err
	}
	return foreign.NewRequest(document, q.Demand)
}

// brokerProspects adds the brokers' offers that policy, quotas and budgets allow to this node's own.
func (q *Inquiry) brokerProspects(tx *engine.Tx, set *store.OfferSet, own *prospects) {
	for _, a := range q.brokers {
		if len(a.Offers) > 0 {
			q.withdrawOldest(tx, set)
		}
		before, why := len(own.sessions), a.No
		for _, o := range a.Offers {
			s := q.brokerOffer(set, a, o)
			v := q.forbids(tx, s)
			if v.IsPlaced() {
				if lacks := q.afford(tx, s); lacks != nil {
					v, own.short = lacks.Refusal(set.Created).Verdict, true
				}
			}
			why = v.Reason
			if !v.IsPlaced() {
				own.verdict = own.verdict.Or(v)
				continue
			}
			own.sessions = append(own.sessions, s)
		}
		if len(own.sessions) == before && why != "" {
			own.reasons = append(slices.Clip(own.reasons), ivoa.NewMessage(set.Created.Time(), ivoa.LevelError, messageAsked,
				"{site} offers nothing: {reason}", "site", string(a.broker.Name), "reason", why))
		}
	}
}

// forbids returns the verdict on a broker's offer. The policy judges it anew, since it may be larger than the request that
// was judged.
func (q *Inquiry) forbids(tx *engine.Tx, s *store.Session) verdict.Verdict {
	quote := scheduling.Quote{Costs: booking.Quoted(s.Costs), Metrics: booking.Quoted(s.Metrics)}
	if broken := q.Constraints.Broken(quote); broken != nil {
		broken.Reason.Values["type"] = billing.MeasureName(q.svc.Costs(), broken.Reason.Values["type"])
		return verdict.Because(verdict.Unfit, broken.Reason.String())
	}
	if room := q.roomFor(tx); !room.verdict.IsPlaced() {
		return room.verdict
	}
	judged := q.Judged(q.Admitted.ForRules(), q.svc.booking.SessionsBeside(tx, q.Admitted.Subject.User, q.replaced()))
	judged.Min, judged.Max, judged.Duration, judged.DefaultDuration = s.Plan.Resources, s.Plan.Resources, s.Plan.Duration.Duration(), false
	_, no := q.svc.booking.Decide(judged)
	if no == nil {
		_, no = q.permit(proposalOf(s.Plan, quote))
	}
	if no != nil {
		return no.Verdict
	}
	v, _ := q.svc.booking.Judge(tx, s, booking.Acceptance)
	return v
}

func proposalOf(p store.Plan, quote scheduling.Quote) scheduling.Proposal {
	return scheduling.Proposal{
		Phases: scheduling.Phases{Resources: p.Resources, Preparing: p.Start.From(p.Preparing), Available: p.RunStart().From(p.Duration)},
		Start:  scheduling.StartInterval{Earliest: p.RunStart(), Latest: p.RunStart()}, Slot: store.SlotOf(p), Quote: quote,
	}
}

// brokerOffer makes a session of a broker's offer.
func (q *Inquiry) brokerOffer(set *store.OfferSet, a brokerAnswer, o foreign.Offer) *store.Session {
	// Like a place in the queue, it has no slot here and its start is an estimate.
	plan := store.Plan{
		Resources: o.Resources, Preparing: o.Preparing, Duration: o.Duration, Bytes: q.Bytes, Simulated: o.Simulated, Unreserved: true, Queued: true,
	}.StartingAt(max(set.Created, o.Start.Add(-o.Preparing)))
	s := q.offer(set, proposalOf(plan, scheduling.Quote{Metrics: o.Metrics}))
	s.Remote = &store.Remote{Broker: a.broker.Name, ID: o.ID, Quote: o.Costs}
	if s.Expires = set.Expires; o.Expires != 0 {
		s.Expires = min(s.Expires, o.Expires)
	}
	if latest := q.Demand.Start.Latest; latest != 0 {
		s.Expires = min(s.Expires, latest)
	}
	plan.Latest = max(plan.Start, s.Expires)
	s.Plan, s.Stages, s.Staging, s.NotBefore = plan, 0, nil, 0
	for _, c := range o.Costs {
		s.Costs = append(s.Costs, store.Amount{Type: store.CostType(c.Name), Value: c.Value(), Unit: string(c.Unit)})
	}
	if s.Custody = q.custody; s.Custody.Kept {
		s.Custody.Fixed = fmt.Sprintf("it runs at the broker %s, and only %s tracks it there", a.broker.Name, q.svc.Name)
	}
	s.Messages = append(q.brokerMessages(s, a), q.notifications.Warnings...)
	return s
}

// brokerMessages say whose an offer is, and how it differs from one of a node.
func (q *Inquiry) brokerMessages(s *store.Session, a brokerAnswer) (list []ivoa.Message) {
	say := func(level ivoa.Level, kind, template string, pairs ...string) {
		list = append(list, ivoa.NewMessage(s.Created.Time(), level, kind, template, append(pairs, "site", string(a.broker.Name))...))
	}
	say(ivoa.LevelInfo, store.MessageOffer, "{site}: another broker, asked by {node}; no output other than stdout and stderr can be returned", "node", string(q.svc.Name))
	if s.Plan.Simulated {
		say(ivoa.LevelWarn, store.MessageSimulated, "{site} only simulates this job, and nothing really runs")
	}
	if asked := q.Demand.Max.Max(q.Demand.Min); s.Plan.Cores > asked.Cores || s.Plan.Memory > asked.Memory || s.Plan.Duration > q.Demand.Duration {
		say(ivoa.LevelWarn, store.MessageOffer, "{site} offers more than was asked for: {cores} cores and {memory} GiB for {time}",
			"cores", strconv.FormatInt(s.Plan.Cores, 10), "memory", strconv.FormatInt(s.Plan.Memory, 10), "time", text.Duration(s.Plan.Duration.Duration()))
	}
	if len(q.Request.Data) > 0 {
		say(ivoa.LevelWarn, store.MessagePaths, `{site} chooses the names of input files: Calycopis calls a download "content", whatever its URL is`)
	}
	if len(a.unreturned) > 0 {
		say(ivoa.LevelWarn, store.MessagePaths, "{site} keeps what is written to {paths}: it can't be fetched from here", "paths", strings.Join(a.unreturned, ", "))
	}
	if store.Price(s.Costs).Type == "" {
		say(ivoa.LevelWarn, store.MessagePrice, "{site} quotes no price, so no money is charged here")
	}
	return list
}

// messagesOfBrokers says of each broker that wasn't asked, failed or was outranked why it isn't among the offers.
func (q *Inquiry) messagesOfBrokers(set *store.OfferSet, own prospects, kept []*store.Session, level ivoa.Level) (list []ivoa.Message) {
	now := set.Created.Time()
	for _, a := range q.brokers {
		name := string(a.broker.Name)
		its := func(s *store.Session) bool { return s.Remote != nil && s.Remote.Broker == a.broker.Name }
		switch {
		case !q.mayOffer(a.broker.Name):
			list = append(list, ivoa.NewMessage(now, ivoa.LevelInfo, messageNotAsked, "{site}: not asked: the request is for {sites}", "site", name, "sites", q.wantedSites()))
		case a.notAsked != nil:
			list = append(list, ivoa.NewMessage(now, level, messageNotAsked, "{site}: not asked: {reason}", "site", name, "reason", a.notAsked.Error()))
		case a.failed != nil:
			list = append(list, ivoa.NewMessage(now, ivoa.LevelWarn, messageAsked, "{site} is left out: {reason}", "site", name, "reason", a.failed.Error()))
		case slices.ContainsFunc(own.sessions, its) && !slices.ContainsFunc(kept, its):
			list = append(list, ivoa.NewMessage(now, ivoa.LevelInfo, messageAsked, "{site} also made an offer, but it is not among the best {kept} overall",
				"site", name, "kept", strconv.Itoa(len(set.Offers)+len(set.Elsewhere))))
		}
	}
	return list
}

// releaseBrokerOffers gives back the brokers' offers that haven't become sessions.
func (q *Inquiry) releaseBrokerOffers(kept []*store.Session) {
	for _, a := range q.brokers {
		for _, o := range a.Offers {
			if !slices.ContainsFunc(kept, func(s *store.Session) bool { return s.Remote != nil && s.Remote.ID == o.ID }) {
				a.broker.Release(o.ID)
			}
		}
	}
}
