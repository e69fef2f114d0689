package offers

import (
	"slices"
	"strconv"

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
	if o.Partial && (askedFor(need) > 0 || !at.Estimate) {
		template, pairs := lackOfRoom(need, o)
		say(ivoa.LevelWarn, ivoa.MessageRoom, template, pairs...)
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

// askedFor is the storage in GiB that a job's user has chosen herself.
func askedFor(need space.Need) int64 { return need.Booked - need.Unasked - need.Inputs }

// lackOfRoom words the warning for a job that is promised only a part of its storage.
func lackOfRoom(need space.Need, o space.Outlook) (template string, pairs []string) {
	const room = ": it guarantees {promise}, and you have {left} left there"
	pairs = []string{"promise", text.Bytes(float64(o.Promise)), "left", text.Bytes(float64(max(o.Share-o.Kept, 0)))}
	if asked := askedFor(need); asked > 0 {
		return "{site} has less room for results than the job requests ({size} GiB of --storage)" + room, append(pairs, "size", strconv.FormatInt(asked, 10))
	}
	return "{site} may lack room for the job's {size} GiB of inputs" + room + "; choose another site with --site", append(pairs, "size", strconv.FormatInt(need.Inputs, 10))
}
