package offers

import (
	"slices"

	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/broker/booking"
	"starling/node/broker/space"
	"starling/node/engine"
	"starling/node/store"
)

// neverKept reports whether the results of a request can't be kept if an executor runs it, whatever is deleted.
func (q *Inquiry) neverKept(tx *engine.Tx, e *booking.Executor) bool {
	if q.Room.Copies == 0 {
		return false
	}
	user, reads := string(q.Owners.User.ID), q.needs.Reads
	return q.svc.booking.RoomAt(tx, e, space.Need{User: user, Room: q.Room, Pinned: q.svc.booking.Space.KeptBy(tx, user, reads)}).Never
}

// whyNeverKept says so, if it is true of any executor.
func (q *Inquiry) whyNeverKept(tx *engine.Tx) []ivoa.Message {
	if q.Room.Copies == 0 {
		return nil
	}
	for _, p := range q.svc.booking.PoolsInOrder(tx) {
		if e := p.Able(&q.Parsed, tx.Now()); e != nil && q.neverKept(tx, e) {
			return []ivoa.Message{ivoa.NewMessage(tx.Now().Time(), ivoa.LevelError, ivoa.MessageResourceLimit,
				"{site} can't keep the results: the writable inputs ({size}) are saved as results, and together with the originals they exceed its {space} (uploads.space). "+
					"Leave out :rw if the job doesn't change them, or use another site",
				"site", string(q.svc.Name), "size", text.Bytes(float64(q.Room.Copies)), "space", text.Bytes(float64(q.svc.Uploads.Space)))}
		}
	}
	return nil
}

// roomRemarks warn of an offer whose results lack room. One that must wait for results to go is a last resort.
func (at search) roomRemarks(s *store.Session, e *booking.Executor) (list []ivoa.Message) {
	say := func(level ivoa.Level, kind, template string, pairs ...string) {
		list = append(list, ivoa.NewMessage(at.set.Created.Time(), level, kind, template, append(pairs, "site", string(at.svc.Name))...))
	}
	need := at.svc.booking.Space.NeedOf(at.tx, s)
	o := at.svc.booking.RoomAt(at.tx, e, need)
	if isAskedFor := need.Booked > need.Unasked+need.Inputs; o.Partial && (isAskedFor || !at.Estimate) {
		say(ivoa.LevelWarn, ivoa.MessageRoom, "{site} has less room for results than the job requests: it guarantees {promise}, and you have {left} left there",
			"promise", text.Bytes(float64(o.Promise)), "left", text.Bytes(float64(max(o.Share-o.Kept, 0))))
	}
	if o.Fits() {
		return list
	}
	hasRoom := func(e *booking.Executor) bool {
		return e.Pool.Working(at.tx.Now()) && !at.svc.booking.RoomAt(at.tx, e, need).Full
	}
	if o.Full && !slices.ContainsFunc(at.able, hasRoom) {
		say(ivoa.LevelWarn, ivoa.MessageRoom, "the job will wait for room for its results at {site}: {reason}", "reason", booking.WhyNoRoom(o))
		say(ivoa.LevelInfo, messageSick, "{site} is chosen only if no other site can run the job")
	}
	say(ivoa.LevelInfo, store.MessageExpected, "the start at {site} is an estimate, since the site is low on space for results")
	return list
}
