package node

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"

	"starling/api/ivoa"
	"starling/node/problem"
	"starling/node/site"
)

// gone expects that a session is forgotten.
func (w *world) gone(s *ivoa.Session) {
	w.t.Helper()
	_, err := w.Sessions.Session(context.Background(), alice, id(w.t, s))
	assert.Equal(w.t, problem.CodeNotFound, codeOf(err))
}

// What was accepted is kept for ever, and would be more to read with every day. That
// it isn't read again shows where it can't be.
func TestTheSweeperReadsOnlyOnceWhatStays(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, func(o *site.Options) { o.Sessions.OfferRetention = time.Hour })
		set := w.ask(alice, request(1))
		_, err := w.update(alice, set.Offers[0], ivoa.SessionAccepted)
		require.NoError(t, err)
		time.Sleep(w.options.Sessions.OfferRetention + 2*sweepEvery)
		require.NoError(t, w.site.Store.DB().Update(func(tx *bbolt.Tx) error {
			key, _ := tx.Bucket([]byte("offersets")).Cursor().First()
			return tx.Bucket([]byte("offersets")).Put(key, []byte("damaged"))
		}))
		w.register()
		later := w.offer(alice, request(1))
		time.Sleep(w.options.Sessions.OfferRetention + 2*sweepEvery)
		w.gone(later)
	})
}

// An offer may be open for longer than others are remembered.
func TestTheSweeperComesBackForWhatWasStillOpen(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, func(o *site.Options) { o.Offers.HoldTime, o.Sessions.OfferRetention = time.Hour, 10*time.Minute })
		open := w.offer(alice, request(1))
		time.Sleep(30 * time.Minute)
		assert.Equal(t, ivoa.SessionOffered, w.session(open).Phase)
		time.Sleep(time.Hour)
		w.gone(open)
	})
}
