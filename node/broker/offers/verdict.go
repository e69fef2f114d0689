package offers

import (
	"errors"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/outbound"
	"starling/federation/shortlist"
	"starling/node/broker/booking"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// verdictOn combines what all sites have said to a request for which there is no offer. One that a job can wait for will do.
func (q *Inquiry) verdictOn(reasons []ivoa.Message) (v verdict.Verdict) {
	refusals, isDecisive := q.Refusals()
	if isDecisive {
		return refusals[0]
	}
	for _, refusal := range refusals {
		v = v.Or(refusal)
	}
	return v.Or(verdict.Because(verdict.Unfit, FirstError(reasons)))
}

// Refusals returns the verdict of each site that offers nothing, or the single verdict that decides for all sites.
func (q *Inquiry) Refusals() (all []verdict.Verdict, isDecisive bool) {
	all = []verdict.Verdict{q.Here}
	if q.Here.Outcome == verdict.Never { // the job itself is at fault
		return all, true
	}
	now := q.svc.Now().Time()
	for _, a := range q.Others.answers {
		if len(a.Offers) > 0 {
			continue
		}
		theirs := verdictOfPeer(a, withoutOffers(a, ivoa.LevelError, now).Text)
		if a.Node.Tag() == q.keeper { // no other site could run it
			return []verdict.Verdict{theirs}, true
		}
		all = append(all, theirs)
	}
	for _, l := range q.Others.left {
		if l.cause != "" {
			all = append(all, verdict.Because(l.cause, string(l.node)+": "+l.reason.String()))
		}
	}
	for _, a := range q.brokers {
		if a.failed != nil {
			all = append(all, verdict.Because(verdict.SiteDown, string(a.broker.Name)+" is left out: "+a.failed.Error()))
		}
	}
	return all, false
}

// verdictOfPeer reads the answer of a peer that offers nothing.
func verdictOfPeer(a fanout.Answer, reason string) verdict.Verdict {
	switch {
	case a.Err != nil:
		return verdict.Because(causeOfFault(a.Err), reason)
	case a.Verdict == nil:
		return verdict.Because(causeOfOlderPeer(a.Messages), reason)
	}
	v := verdict.Because(verdict.Cause(a.Verdict.Cause), reason)
	v.Fits, v.Occupied = a.Verdict.Fits, a.Verdict.Occupied
	if !a.Verdict.Until.IsZero() && v.Passes() {
		v.Until = scheduling.InstantOf(a.Verdict.Until.Time)
	}
	return v
}

func causeOfFault(err error) verdict.Cause {
	fault, is := errors.AsType[*fanout.Fault](err)
	switch {
	case !is:
		return verdict.Unfit
	case fault.Pending:
		return verdict.Pending
	case fault.Kind == fanout.Slow, fault.Kind == fanout.Unreachable, fault.Kind == fanout.Left, outbound.Temporary(fault.Status):
		return verdict.SiteDown
	}
	return verdict.Unfit
}

// causeOfOlderPeer is the one place that reads a cause from messages: a release without verdicts sends nothing else.
func causeOfOlderPeer(messages []ivoa.Message) verdict.Cause {
	for _, m := range messages {
		switch code, isRefusal := refusalCauses[scheduling.Code(m.Values["reason"])]; {
		case m.Level != ivoa.LevelError:
		case m.Kind == booking.MessageQuota && exceedsLimit(m):
			return verdict.Unfit
		case m.Kind == booking.MessageQuota, isFullHome(m.Text):
			return verdict.Quota
		case m.Kind == store.MessageFunds:
			return verdict.Funds
		case m.Values[temporaryValue] == "true":
			return verdict.SiteDown
		case strings.Contains(m.Template, "takes no new work"):
			return verdict.Drain
		case isRefusal && code != verdict.Unfit:
			return code
		}
	}
	return verdict.Unfit
}

// exceedsLimit reports whether a request alone is more than the quota of which a message tells.
func exceedsLimit(m ivoa.Message) bool {
	asked, _ := strconv.ParseFloat(m.Values["asked"], 64)
	limit, err := strconv.ParseFloat(m.Values["limit"], 64)
	return err == nil && asked > limit
}

// isFullHome recognises the words in which such a release refuses a home that has passed its quota, also to accepted work.
func isFullHome(reason string) bool { return strings.Contains(reason, "and takes nothing new") }

// causeOfLeft says what it means for a job that a site wasn't asked.
func (svc *Service) causeOfLeft(l shortlist.Left) verdict.Cause {
	switch l.Cause {
	case shortlist.Gone, shortlist.Unheard, shortlist.Outdated:
		if !svc.IsMember(l.Node) {
			return ""
		}
		return verdict.SiteDown
	case shortlist.Closed:
		return verdict.Drain
	case shortlist.TooLate:
		return verdict.Full
	}
	return verdict.Unfit
}
