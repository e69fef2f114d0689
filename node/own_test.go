package node

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/broker/offers"
	"starling/node/site"
)

// startsNow reports whether an offer or a session begins at once.
func (w *world) startsNow(s *ivoa.Session) bool {
	w.t.Helper()
	at, err := ivoa.ParseInterval(s.Schedule.Available.Start)
	require.NoError(w.t, err)
	return at.Start.Sub(w.site.Now().Time()) < time.Second
}

// Promise 10: whoever asks again isn't told to wait for the offers that she left unanswered.
func TestPromise10NobodysOwnOffersAreInHerWay(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		var sets []*ivoa.Session
		for range 6 {
			s := w.offer(alice, request(4))
			assert.True(t, w.startsNow(s))
			sets = append(sets, s)
		}
		assert.False(t, w.startsNow(w.offer(bob, request(8))), "another's offer holds what was offered")
		first, err := w.update(alice, sets[0], ivoa.SessionAccepted)
		require.NoError(t, err)
		assert.True(t, w.startsNow(first))
		assert.Equal(t, first.UUID(), w.takeWork().Session.UUID)
		synctest.Wait()
		assert.Equal(t, ivoa.SessionOffered, w.session(sets[5]).Phase, "there is room for the newest beside it")
		assert.NotEqual(t, ivoa.SessionRejected, w.session(sets[1]).Phase)
	})
}

// An offer that has no room any more beside one that was accepted begins later, and says so;
// one that can't is withdrawn.
func TestOffersGiveWayToTheOneThatWasAccepted(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		soon := w.offer(alice, request(8, w.startingWithin(time.Minute)))
		older, newer := w.offer(alice, request(8)), w.offer(alice, request(8))
		_, err := w.update(alice, newer, ivoa.SessionAccepted)
		require.NoError(t, err)
		assert.Equal(t, ivoa.SessionExpired, w.session(soon).Phase)
		assert.Contains(t, w.lastMessage(soon), "you have accepted another offer, and there is no room for both")
		assert.Contains(t, w.lastMessage(older), "you have accepted another offer first: this one now starts at ")
		assert.False(t, w.startsNow(w.session(older)))
		d := w.takeWork()
		_, err = w.update(alice, older, ivoa.SessionAccepted)
		require.NoError(t, err)
		_, err = w.complete(d, completion(d, despatch.Completed))
		require.NoError(t, err)
		assert.Equal(t, older.UUID(), w.takeWork().Session.UUID)
	})
}

// Promise 10: what is accepted at once needs no share of what offers may hold.
func TestPromise10ADirectRequestTakesWhatIsFree(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.offer(bob, request(4))
		s, err := w.Direct(context.Background(), alice, request(4), nil, "", offers.Asking{})
		require.NoError(t, err)
		assert.True(t, w.startsNow(s))
	})
}

// An offer ends when it can't begin any more as was asked.
func TestAnOfferExpiresWithItsLastStart(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.offer(alice, request(8, w.startingWithin(time.Minute)))
		assert.LessOrEqual(t, s.Expires.Time.Sub(w.site.Now().Time()), time.Minute)
		time.Sleep(time.Minute + time.Second)
		synctest.Wait()
		assert.Equal(t, ivoa.SessionExpired, w.session(s).Phase)
		assert.EqualValues(t, 8, w.freeCores())
		assert.True(t, w.startsNow(w.offer(bob, request(8))))
	})
}

// Offers beyond what one user may hold end the oldest, not the asking.
func TestTooManyOffersEndTheOldest(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, func(o *site.Options) { o.Offers.HoldGroupsPerUser = 2 })
		oldest := w.offer(alice, request(1))
		w.offer(alice, request(1))
		w.offer(alice, request(1))
		assert.Equal(t, ivoa.SessionExpired, w.session(oldest).Phase)
		assert.Contains(t, w.lastMessage(oldest), "the oldest were withdrawn")
	})
}
