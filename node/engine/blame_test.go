package engine

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/accounting"
	"starling/federation/identity"
	"starling/node/store"
	"starling/node/strikes"
)

func TestWhichJobIsBlamedForAPanic(t *testing.T) {
	other, offer, array, placed := identity.UUID{15: 1}, identity.UUID{15: 2}, identity.UUID{15: 3}, identity.UUID{15: 4}
	add := func(tx *Tx, id identity.UUID, event store.Event, part store.Part, user accounting.OwnerID) *store.Session {
		s := &store.Session{ID: id, Carried: store.Carried{Part: part}}
		s.Owners.User.ID = user
		store.Fire(s, event, tx.Now())
		tx.Add(s)
		return s
	}
	fail := func(*store.Session) { panic("planted") }
	for claim, tt := range map[string]struct {
		onBehalf identity.UUID
		run      func(tx *Tx, job identity.UUID)
		want     identity.UUID
		wantJob  bool
	}{
		"nobody, if it has touched none": {run: func(*Tx, identity.UUID) {}},
		"the last that it has read":      {run: func(tx *Tx, job identity.UUID) { tx.Session(job); tx.Session(other) }, wantJob: true},
		"the one that it is changing, whatever it reads for that": {wantJob: true, run: func(tx *Tx, job identity.UUID) {
			tx.Change(tx.Session(job), func(s *store.Session) {
				add(tx, other, store.EventAdmit, store.Part{}, "")
				fail(tx.Session(other))
			})
		}},
		"the innermost of two changes": {want: other, run: func(tx *Tx, job identity.UUID) {
			inner := add(tx, other, store.EventAdmit, store.Part{}, "")
			tx.Change(tx.Session(job), func(*store.Session) { tx.Change(inner, fail) })
		}},
		"nobody for a new offer": {run: func(tx *Tx, _ identity.UUID) { add(tx, offer, store.EventOffer, store.Part{}, "") }},
		"the job that an offer was to place": {onBehalf: placed, want: placed, run: func(tx *Tx, _ identity.UUID) {
			add(tx, offer, store.EventOffer, store.Part{}, "")
		}},
		"the array of a run's offer": {want: array, run: func(tx *Tx, _ identity.UUID) {
			add(tx, offer, store.EventOffer, store.Part{Of: array}, "")
		}},
		"the array of a run that it has accepted, and that is lost with it": {want: array, run: func(tx *Tx, _ identity.UUID) {
			s := add(tx, offer, store.EventOffer, store.Part{Of: array}, "")
			tx.Change(tx.Change(s, func(s *store.Session) { store.Fire(s, store.EventAccept, tx.Now()) }), fail)
		}},
		"not the array of another user": {run: func(tx *Tx, job identity.UUID) {
			add(tx, offer, store.EventOffer, store.Part{Of: job}, "mallory")
		}},
	} {
		t.Run(claim, func(t *testing.T) {
			w := newWorld(t, true, false)
			var blamed []identity.UUID
			w.options.Blame = func(s strikes.Suspect) { blamed = append(blamed, s.Job) }
			_ = w.Do(WithJob(context.Background(), strikes.Suspect{Job: tt.onBehalf}), func(tx *Tx) error {
				tt.run(tx, w.id)
				panic("planted")
			})
			if tt.wantJob {
				tt.want = w.id
			}
			assert.Equal(t, "planted", w.crashed)
			assert.Equal(t, []identity.UUID{tt.want}, blamed)
		})
	}
}
