package offers

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/billing"
	"starling/node/broker/booking"
	"starling/node/engine"
	"starling/node/policy"
	"starling/node/store"
	"starling/node/verdict"
	"starling/scheduling"
)

// A room is what quotas leave for a question.
type room struct {
	Max        scheduling.Resources
	offers     int
	Standings  []policy.Standing
	objections []ivoa.Message
	verdict    verdict.Verdict
}

// roomFor says what quotas leave for a question.
func (q *Inquiry) roomFor(tx *engine.Tx) room {
	now := tx.Now()
	tally := q.svc.booking.Tally(tx)
	var r room
	tally.Without(q.replaced(), func() { r = RoomIn(tally, q, q.svc.Offers.PerRequest, now) })
	for _, s := range r.Standings {
		if s.Over() {
			q.svc.Counts.Denied(s.Quota)
			r.objections = append(r.objections, booking.QuotaMessage(q.svc.Name, s, now))
			r.verdict = r.verdict.And(booking.QuotaVerdict(q.svc.Name, s, now))
		}
	}
	return r
}

// RoomIn says what a tally leaves for a question, and for at most so many offers.
func RoomIn(tally *policy.Tally, q *Inquiry, offers int, now scheduling.Instant) room {
	r := room{Max: q.Demand.Max, offers: cmp.Or(offers, scheduling.DefaultMaxOffers)}
	_, flow := q.Request.Executable.(*ivoa.Workflow)
	party := policy.Party{User: string(q.Owners.User.ID), Proposal: string(q.Owners.Proposal.ID), Groups: q.Groups, Workflow: flow}
	want := policy.Want{Sessions: 1, Offers: 1, Size: q.Demand.Min, Time: q.Demand.Total(), Step: !q.Part.During.IsZero()}
	if q.Estimate {
		want.Offers = 0
	}
	r.Standings = tally.Standings(party, want, now)
	for _, s := range r.Standings {
		left := int64(min(s.Left(), math.MaxInt32))
		switch s.What {
		case policy.LimitOffers:
			if !q.Estimate {
				r.offers = min(r.offers, int(left))
			}
		case policy.LimitCores:
			r.Max.Cores = min(r.Max.Cores, left)
		case policy.LimitMemory:
			r.Max.Memory = min(r.Max.Memory, left)
		case policy.LimitGPUs:
			r.Max.GPUs = min(r.Max.GPUs, left)
		case policy.LimitCoreHours:
			if length := want.Time.Duration().Hours(); length > 0 {
				r.Max.Cores = min(r.Max.Cores, int64(min(s.Left()/length, math.MaxInt32)))
			}
		}
	}
	r.Max = r.Max.Max(q.Demand.Min)
	return r
}

// afford says what forbids to offer a session, nil if nothing does, and warns of
// a soft limit that it would overdraw.
func (q *Inquiry) afford(tx *engine.Tx, s *store.Session) *billing.Shortage {
	if len(q.Funds.Budgets) == 0 && !q.Funds.NeedsGrant {
		return nil
	}
	v := q.svc.billing.Weigh(tx, q.Funds, s)
	if converted := v.Conversion(s.Created); converted != nil {
		s.Messages = store.AppendMessage(s.Messages, *converted)
	}
	if v.Short == nil && v.Overdrawn != nil {
		s.Messages = store.AppendMessage(s.Messages, v.Overdrawn.Message(s.Created, ivoa.LevelWarn))
	}
	return v.Short
}

// fullOfKept says that a question's storage can't be kept beside all that is;
// nil: it can.
func (q *Inquiry) fullOfKept(tx *engine.Tx) []ivoa.Message {
	now := tx.Now()
	if !slices.Contains(q.DataKinds, despatch.KindKeptStorage) {
		return nil
	}
	limit, want := q.svc.Offers.MaxStorageKept, int64(0)
	if limit == 0 {
		limit = q.svc.Capacity().Storage
	}
	for _, w := range q.Storages {
		if w.Kept && w.Existing == nil {
			want += w.Least
		}
	}
	if want == 0 {
		return nil
	}
	kept := q.svc.booking.KeptGiB(tx)
	if kept+want <= limit {
		return nil
	}
	return []ivoa.Message{ivoa.NewMessage(now.Time(), ivoa.LevelError, ivoa.MessageResourceLimit,
		"{site} keeps at most {limit} GiB of storage after jobs have ended, and {kept} GiB are already in use, so it can't keep another {want} GiB",
		"site", string(q.svc.Name), "limit", strconv.FormatInt(limit, 10), "kept", strconv.FormatInt(kept, 10), "want", strconv.FormatInt(want, 10))}
}

// inUse objects to storage that another session has, or is to have.
func (q *Inquiry) inUse(tx *engine.Tx) (objections []ivoa.Message) {
	now := tx.Now()
	for _, w := range q.Storages {
		if w.Existing == nil {
			continue
		}
		if s := q.svc.booking.StorageUser(tx, w.Existing.ID, identity.UUID{}); s != nil {
			objections = append(objections, ivoa.NewMessage(now.Time(), ivoa.LevelError, ivoa.MessageResourceLimit,
				"{path}: storage {uuid} is in use by job {session}, which is planned to end at {end}", "path", w.Path, "uuid", w.Existing.ID.String(),
				"session", s.ID.String(), "end", ivoa.FormatInstant(s.Plan.End.Time())))
		}
	}
	return objections
}
