package store

import (
	"errors"
	"slices"
	"time"

	"go.etcd.io/bbolt"

	"starling/scheduling"
)

// Wait is why a session was to begin no earlier than it was, as of when that was
// decided. It names no other session: only how many there were.
type Wait struct {
	At    scheduling.Instant `json:"at"`             // when it was decided, or noticed
	From  scheduling.Instant `json:"from,omitzero"`  // since when it might have begun but for that
	Until scheduling.Instant `json:"until,omitzero"` // when it was to begin by then
	Cause Cause              `json:"cause"`
	// Lacks are the resources of which there was too little, and Others how many
	// bookings and open offers were to end until then; More: there were more.
	Lacks  []string `json:"lacks,omitempty"`
	Others int      `json:"others,omitzero"`
	More   bool     `json:"more,omitzero"`
	// Why is what a batch system said of one that was Queued, and the session that one began After.
	Why string `json:"why,omitzero"`
	// Ends is when the OpenOffers were to let go of their slots.
	Ends scheduling.Instant `json:"ends,omitzero"`
}

// Cause is why a session waits.
type Cause string

// The causes.
const (
	Wanted     Cause = "wanted"      // the request lets it begin no earlier, or its price does
	Ruled      Cause = "ruled"       // the site's rules allow no earlier start
	Brought    Cause = "brought"     // its data had to be brought to the site first
	Chosen     Cause = "chosen"      // the offer was one that begins later, for less or with more
	Taken      Cause = "taken"       // there was too little free before
	OpenOffers Cause = "open-offers" // other users' offers held what it needs
	Closed     Cause = "closed"      // the executor doesn't work before
	Offered    Cause = "offered"     // there was too little free when it was offered
	Gave       Cause = "gave-way"    // one that was late came first
	Moved      Cause = "moved"       // it was booked anew
	Nobody     Cause = "nobody"      // it was due, and no executor asked for it
	Stalled    Cause = "stalled"     // it was due, and its executor had an outage of the shared directory
	Crowded    Cause = "crowded"     // it was due, and what ran there before hadn't ended
	Unpaid     Cause = "unpaid"      // it was due, and what it holds wasn't placed yet
	Queued     Cause = "queued"      // it was given to an executor, and waited in the queue of its batch system
	Behind     Cause = "behind"      // other jobs were ahead of it in the site's queue; Others counts them
	After      Cause = "after"       // it was to begin after another of its user's sessions
)

// maxWaits bounds what is kept of one session; of more, those in the middle are left out.
const maxWaits = 64

// Waits keeps a reason with a session, which must be the caller's own copy.
func (s *Session) Waits(w Wait) {
	kept := slices.Clip(s.Waited)
	if len(kept) >= maxWaits {
		kept = slices.Delete(slices.Clone(kept), maxWaits/2, maxWaits/2+1)
	}
	s.Waited = append(kept, w)
}

// Outage is a time in which the node was down.
type Outage struct {
	From  scheduling.Instant `json:"from"` // the last sign of life before
	Until scheduling.Instant `json:"until"`
}

// maxOutages bounds how many are remembered.
const maxOutages = 64

var (
	keyAlive   = []byte("alive")
	keyOutages = []byte("outages")
)

// alive notes that the node is.
func (tx *Tx) alive(now scheduling.Instant) error { return tx.put(bucketMeta, keyAlive, now) }

// Alive is when the node wrote something last; 0: it never did.
func (tx *Tx) Alive() (last scheduling.Instant, err error) {
	_, err = tx.get(bucketMeta, keyAlive, &last)
	return last, err
}

// PutOutage remembers that the node was down.
func (tx *Tx) PutOutage(o Outage) error {
	list, err := tx.Outages()
	if err != nil {
		return err
	}
	list = append(list, o)
	return tx.put(bucketMeta, keyOutages, list[max(0, len(list)-maxOutages):])
}

// Outages are when the node was down, the last that are remembered, the oldest first.
func (tx *Tx) Outages() (list []Outage, err error) {
	_, err = tx.get(bucketMeta, keyOutages, &list)
	return list, err
}

// ForgetLastWrite is for a store that was copied from a backup. Its node went on after that write, and would otherwise
// tell users that it has been down ever since. The node then also compares all of the record with the store.
func ForgetLastWrite(path string) error {
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{Timeout: time.Second})
	if err != nil {
		return err
	}
	return errors.Join(db.Update(func(tx *bbolt.Tx) error {
		if meta := tx.Bucket(bucketMeta); meta != nil {
			return errors.Join(meta.Delete(keyAlive), meta.Delete(keyUncompared))
		}
		return nil
	}), db.Close())
}
