package offers

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"starling/api/ivoa"
	"starling/api/submit"
	"starling/federation/digest"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/federation/shortlist"
	"starling/federation/tracing"
	"starling/node/broker/request"
	"starling/node/store"
	"starling/node/verdict"
	"starling/node/worker"
	"starling/scheduling"
)

// The kinds of messages about other sites.
const (
	messageAsked    = "urn:starling:message:asked"     // what came of asking a site
	messageNotAsked = "urn:starling:message:not-asked" // why a site was not
	MessagePlace    = "urn:starling:message:place"     // why an offer ranks where it does
	messageStale    = "urn:starling:message:stale"     // what is shown may not be so any more
)

// others is what other nodes say to a question.
type others struct {
	answers []fanout.Answer
	left    []left // who was not asked
}

// left is a node that was not asked, and why.
type left struct {
	node   identity.NodeName
	reason scheduling.Reason
	cause  verdict.Cause // "": the job may not run there anyway
	// outranked says that it may be able, and that others promised more.
	outranked bool
}

// AskOthers asks other nodes and brokers what they can offer, where that could be anything. The
// node's own answer is quickly found, and waits for theirs, so that it never holds
// what turns out not to be wanted.
func (svc *Service) AskOthers(ctx context.Context, caller identity.Caller, q *Inquiry) {
	if q.forBrokers != nil && !q.Hopeless {
		var brokers worker.Group
		defer brokers.Wait()
		brokers.Go(func() { q.askBrokers(ctx) })
	}
	if q.plain == nil || q.Hopeless {
		return
	}
	traced, span := tracing.Start(ctx, "ask others")
	defer span.End()
	var nodes []identity.NodeName
	nodes, q.Others.left = q.whomToAsk()
	q.askPeers(traced, caller, nodes)
	if q.isAccepted() && !slices.ContainsFunc(q.Others.answers, mayTakeIt) { // digests show neither rules nor images
		q.askPeers(traced, caller, q.Others.takeOutranked())
	}
	span.Count(tracing.Asked, len(q.Others.answers))
}

// mayTakeIt reports whether a peer has made an offer, or has an obstacle that passes.
func mayTakeIt(a fanout.Answer) bool { return len(a.Offers) > 0 || verdictOfPeer(a, "").Passes() }

// takeOutranked removes the outranked nodes from those that were not asked, and returns them.
func (o *others) takeOutranked() (nodes []identity.NodeName) {
	for _, l := range o.left {
		if l.outranked {
			nodes = append(nodes, l.node)
		}
	}
	o.left = slices.DeleteFunc(o.left, func(l left) bool { return l.outranked })
	return nodes
}

// askPeers adds the answers of some nodes.
func (q *Inquiry) askPeers(ctx context.Context, caller identity.Caller, nodes []identity.NodeName) {
	svc, options := q.svc, q.Options
	options.Placement = q.policy.Name() // a peer's default may differ
	deadline, only := svc.Placement.Deadline, q.isOnlySite(nodes)
	if only {
		deadline = max(deadline, onlySiteTimeout)
	}
	answers := svc.Network.Ask(ctx, caller, fanout.Question{
		Request: q.plain, Set: q.set, Deadline: deadline, Essential: only, Wanted: q.wanted(), Heard: q.hear,
		Grants: q.storeAccess.Grants, Options: options, Header: q.peerHeader(),
	}, nodes)
	for _, a := range answers {
		q.leaveOld(&a)
		q.Others.answers = append(q.Others.answers, a)
		svc.Counts.Answered(a)
		if a.Err != nil {
			svc.Log.InfoContext(ctx, "a node is left out of an answer", "node", a.Node, "offerset", q.set.String(), "took", a.Took.Round(time.Millisecond), "reason", a.Err, "cause", errors.Unwrap(a.Err))
		}
	}
}

// onlySiteTimeout is how long the only site for a job is waited for, at least.
const onlySiteTimeout = 10 * time.Second

// isOnlySite reports whether a user depends on one living node. The deadline is short so that a slow site delays no other's
// offers; where there can be no others, a NO would help nobody. A job that moves has a site already.
func (q *Inquiry) isOnlySite(nodes []identity.NodeName) bool {
	svc := q.svc
	elsewhere := !q.mayOffer(svc.Name) || q.keeper != identity.Tag{} && q.keeper != svc.Name.Tag()
	return elsewhere && len(nodes) == 1 && svc.Peer(nodes[0]).Alive && q.Purpose != ToPlace
}

// hear tells who asks what a node says, where that is wanted.
func (q *Inquiry) hear(a fanout.Answer) {
	if q.Heard == nil {
		return
	}
	q.leaveOld(&a)
	said := SiteAnswer{Site: a.Node, Offers: a.Offers}
	if len(a.Offers) == 0 {
		why := withoutOffers(a, ivoa.LevelInfo, q.svc.Now().Time())
		said.Why = &why
	}
	q.Heard(said)
}

// leaveOld drops the offers of a node whose release has ignored a part of the request.
func (q *Inquiry) leaveOld(a *fanout.Answer) {
	for _, s := range a.Offers {
		if ignored := q.ignoredBy(s); ignored != "" {
			a.Offers, a.Err = nil, &fanout.Fault{Kind: fanout.Refused, Detail: "its release is too old for " + ignored}
			return
		}
	}
}

// ignoredBy names the feature of the request that a peer's offer lacks, or returns "".
func (q *Inquiry) ignoredBy(offer *ivoa.Session) string {
	switch {
	case offer.PartOf != q.Request.PartOf: // nobody would find the run there
		return "the runs of arrays"
	case q.ignoresNotifications(offer):
		return "notifications"
	case q.Kind == ivoa.KindWorkflow && len(q.Sites) > 0 && offer.Waiting == nil: // both came with one release
		return "workflows whose steps must stay at certain sites"
	case newFeature(q.Request.Executable) != "" && newFeature(offer.Executable) == "":
		return newFeature(q.Request.Executable)
	}
	return submit.Ignored(q.Options, offer)
}

// newFeature names a member of an executable that earlier releases drop, and must not run without.
func newFeature(e ivoa.Executable) string {
	switch e := e.(type) {
	case *ivoa.Workflow:
		if len(e.Needs.Data)+len(e.Needs.Features) > 0 {
			return "this workflow's data or requirements"
		}
	case *ivoa.Process:
		if e.Installation != nil {
			return "these requirements"
		}
	case *ivoa.Task:
		if slices.ContainsFunc(e.Results, func(r ivoa.TaskResult) bool { return r.ExtendedGlob }) {
			return "** and {a,b} in outputs"
		}
	}
	return ""
}

// CostsOfBest is what the best offer of an answer costs, given this site's own; nothing for a NO.
func (q *Inquiry) CostsOfBest(set *store.OfferSet, own []*store.Session) (costs []store.Amount) {
	if !set.Yes() {
		return nil
	}
	if len(set.Elsewhere) == 0 || set.Elsewhere[0].Place > 0 {
		return own[0].Costs
	}
	quote, _ := fanout.QuoteOf(q.Others.Sessions(set)[set.Elsewhere[0].ID])
	for _, c := range quote.Costs {
		costs = append(costs, store.Amount{Type: c.Type, Value: c.Value, Unit: c.Unit})
	}
	return costs
}

// whomToAsk chooses among the other nodes.
func (q *Inquiry) whomToAsk() (nodes []identity.NodeName, others []left) {
	if q.svc.Placement.Ask == 0 {
		return nil, nil
	}
	var known []digest.Known
	for _, s := range q.svc.Sites() {
		known = append(known, s.Known)
	}
	known, others = q.onlySites(known)
	if q.keeper != (identity.Tag{}) {
		nodes, rest := q.onlyKeeper(known)
		return nodes, append(others, rest...)
	}
	now, demand := q.svc.Now(), q.PerMachine()
	demand.Min.Storage -= q.InputStorage // each site knows by itself what it reads in place
	q.svc.placing.Lock()
	chosen, rest := shortlist.Choose(shortlist.Request{
		Demand: demand, Kind: q.Kind, Data: q.PlainKinds(), Attributes: q.Attributes(), Schemes: q.Schemes, Items: q.Items, Constraints: q.Constraints,
		Policy: q.policy, Ask: q.svc.Placement.Ask, Now: now,
	}, known, q.svc.unconfirmed, rand.IntN)
	q.svc.placing.Unlock()
	for _, c := range chosen {
		nodes = append(nodes, c.Node)
	}
	for _, l := range rest {
		if l.Cause == shortlist.Unheard && len(nodes) < q.svc.Placement.Ask { // it knows by itself what it has
			nodes = append(nodes, l.Node)
			continue
		}
		others = append(others, left{l.Node, l.Reason(), q.svc.causeOfLeft(l), l.Cause == shortlist.Worse || l.Cause == shortlist.NotDrawn})
	}
	return nodes, others
}

// onlyKeeper is for a request that wants to use storage again: only its node can do
// that.
func (q *Inquiry) onlyKeeper(known []digest.Known) (nodes []identity.NodeName, others []left) {
	for _, k := range known {
		switch {
		case k.Self:
		case k.Node.Tag() == q.keeper:
			nodes = append(nodes, k.Node)
		default:
			others = append(others, left{node: k.Node, reason: scheduling.Reason{Template: "not asked: it doesn't have the job's directory or kept storage"}})
		}
	}
	return nodes, others
}

// keeperOf is the node that keeps storage which a request wants to use again; zero:
// there is none.
func (svc *Service) keeperOf(req *ivoa.ExecutionRequest) identity.Tag {
	if svc.Network == nil {
		return identity.Tag{}
	}
	_, live := request.Live(req)
	if i := slices.Index(live, true); i >= 0 {
		return identity.NodeName(ivoa.LocationOf(req.Data[i]).Site()).Tag()
	}
	for _, id := range request.StorageIDs(req) {
		if _, known := svc.Network.Owner(id.Owner()); known || id.Owner() == svc.Name.Tag() {
			return id.Owner()
		}
	}
	return identity.Tag{}
}

// wanted is what offers of other nodes must be of.
func (q *Inquiry) wanted() fanout.Wanted {
	w := fanout.Wanted{
		Executable: q.Request.Executable, Data: q.Request.Data, Constraints: q.Constraints,
		Least: q.PerMachine().Min, Most: q.PerMachine().Max, Machines: q.Demand.Machines, Attributes: q.Attributes(), Start: q.Demand.Start,
	}
	if q.Times.Kind != "" { // within which its own windows are looked for
		w.Start = q.Times.Start
	}
	if q.namesDuration() {
		w.Duration = q.Demand.Duration
	}
	return w
}

// Sessions are the offers of other nodes that are in an answer, as they came.
func (o others) Sessions(set *store.OfferSet) map[identity.UUID]*ivoa.Session {
	if len(set.Elsewhere) == 0 {
		return nil
	}
	found := make(map[identity.UUID]*ivoa.Session, len(set.Elsewhere))
	for _, a := range o.answers {
		for _, s := range a.Offers {
			if id, err := identity.ParseUUID(s.UUID()); err == nil {
				found[id] = s
			}
		}
	}
	return found
}

// unwanted tells the nodes that were asked which of their offers are still wanted,
// where those aren't all.
func (o others) unwanted(set *store.OfferSet) (list []*store.OfferNotice) {
	for _, a := range o.answers {
		t := store.OfferNotice{Node: a.Node, Set: set.ID, Until: set.Created.Add(LongestHold)}
		for _, f := range set.Elsewhere {
			if f.Node == a.Node && !set.Estimate { // an earlier release holds its offers for an estimate too
				t.Keep = append(t.Keep, f.ID)
			}
		}
		if a.Err != nil || len(t.Keep) < len(a.Offers) {
			list = append(list, &t)
		}
	}
	return list
}

// LongestHold is how long any node may hold offers.
const LongestHold = scheduling.Day

// messagesOfOthers says what came of the other sites: of each one that isn't among
// the offers, why.
func (q *Inquiry) messagesOfOthers(set *store.OfferSet, level ivoa.Level) (list []ivoa.Message) {
	now := set.Created.Time()
	for _, a := range q.Others.answers {
		kept := slices.ContainsFunc(set.Elsewhere, func(f store.Foreign) bool { return f.Node == a.Node })
		site := string(a.Node)
		switch {
		case kept:
		case len(a.Offers) > 0:
			list = append(list, ivoa.NewMessage(now, ivoa.LevelInfo, messageAsked, "{site} offers this job too, but none of its {count} offers is among the best {kept} overall", "site", site,
				"count", strconv.Itoa(len(a.Offers)), "kept", strconv.Itoa(len(set.Offers)+len(set.Elsewhere))))
		default:
			list = append(list, withoutOffers(a, level, now))
		}
	}
	for _, l := range q.Others.left {
		list = append(list, ivoa.NewMessage(now, ivoa.LevelInfo, messageNotAsked, "{site}: "+l.reason.Template, pairsOf(l.reason.Values, "site", string(l.node))...))
	}
	return list
}

// withoutOffers says why a site has none: one message for all that it says.
func withoutOffers(a fanout.Answer, level ivoa.Level, now time.Time) ivoa.Message {
	if a.Err != nil {
		return ivoa.NewMessage(now, ivoa.LevelWarn, messageAsked, "{site} is left out: {reason}", "site", string(a.Node), "reason", a.Err.Error())
	}
	worst := a.Messages[0]
	reasons := 0
	for _, m := range a.Messages {
		if m.Level == ivoa.LevelError {
			if reasons++; reasons == 1 {
				worst = m
			}
		}
	}
	template, pairs := "{site} offers nothing: {reason}", []string{"site", string(a.Node), "reason", withoutSite(worst.Text, a.Node), "kind", worst.Kind}
	if reasons > 1 {
		template, pairs = template+" (and {more} more)", append(pairs, "more", strconv.Itoa(reasons-1))
	}
	return ivoa.NewMessage(now, level, messageAsked, template, pairs...)
}

// withoutSite takes a site's name off what it says, where that begins with it.
func withoutSite(text string, node identity.NodeName) string {
	for _, prefix := range []string{string(node) + ": ", string(node) + " "} {
		if len(text) > len(prefix) && text[:len(prefix)] == prefix {
			return text[len(prefix):]
		}
	}
	return text
}

// spansOf reads when an offer's work begins and ends, at the earliest.
func spansOf(s *ivoa.Session) (start, end scheduling.Instant) {
	available := s.Schedule.Available
	interval, _ := ivoa.ParseInterval(available.Start) // package fanout has read them
	length, _ := ivoa.ParseDuration(available.Duration)
	start = scheduling.InstantOf(interval.Start)
	return start, start.Add(scheduling.SpanOf(length))
}

// AsksOthers reports whether a caller's question goes to other nodes as well. One
// that another node puts doesn't: that node asks whom it wants to.
func (svc *Service) AsksOthers(caller identity.Caller) bool {
	return svc.Network != nil && len(caller.Via) == 0
}
