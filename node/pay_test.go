package node

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/broker/booking"
)

// Promise 4: a series is executed as often as its owner can pay for, and not
// once more; then it says who couldn't. Each execution holds 0.60 and is charged
// 0.30: of 1.30 there is enough for three.
func TestPromise4And26ASeriesWaitsWhereTheMoneyEnds(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.allocate(allocated(t, accounting.User("alice"), accounting.Hard, "1.30"))
		s := w.accepted(alice, request(1, timed(spaced("PT1H", 10))))
		for range 3 {
			w.execute(despatch.Completed)
			synctest.Wait()
		}
		end := w.session(s)
		assert.Equal(t, "funds", end.Waiting.Verdict.Cause)
		assert.EqualValues(t, 3, end.Repeats.Completed)
		assert.Contains(t, w.lastMessage(s), "user:alice can't pay 0.6 EUR")
		attempts, charged, held := w.ledger(s)
		assert.Equal(t, []int{3, 3}, []int{attempts, charged})
		assert.Empty(t, held)
		assert.EqualValues(t, 8, w.freeCores())

		time.Sleep(24 * time.Hour)
		w.allocate(allocated(t, accounting.User("alice"), accounting.Hard, "1"))
		time.Sleep(time.Minute)
		w.execute(despatch.Completed)
		assert.EqualValues(t, 4, w.session(s).Repeats.Completed)
		w.audit()
	})
}

// What has not been paid for when the node dies is paid for when it is back, and
// not twice.
func TestTheNextExecutionIsPaidForAfterACrash(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.accepted(alice, request(1, timed(spaced("PT1H", 2))))
		d := w.await()
		w.cancel() // nobody pays any more
		synctest.Wait()
		_, err := w.complete(d, completion(d, despatch.Completed))
		require.NoError(t, err)
		_, _, held := w.ledger(s)
		assert.Empty(t, held)
		w.crash()
		synctest.Wait()
		for range 2 {
			_, _, held = w.ledger(s)
			assert.Equal(t, []string{"0.6"}, held)
			w.crash()
			synctest.Wait()
		}
		time.Sleep(time.Minute)
		w.execute(despatch.Completed)
		assert.Equal(t, ivoa.SessionCompleted, w.session(s).Phase)
		w.audit()
	})
}

// Promise 6: a node that is cut off doesn't know what is left on an account. Alice has
// 1.00, and each execution holds 0.60 and is charged 0.30: there is enough for a second
// one, but the record doesn't hear of the first one's end.
func TestPromise6ASeriesGoesOnAfterAPartition(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.allocate(allocated(t, accounting.User("alice"), accounting.Hard, "1.00"))
		limited := w.accepted(alice, request(1, timed(spaced("PT1H", 2))))
		free := w.accepted(bob, request(1, timed(spaced("PT1H", 2))))
		first, second := w.await(), w.takeWork()
		require.NoError(t, w.log.Barrier(context.Background()))
		w.cut(true)
		for _, d := range []*despatch.Despatch{first, second} {
			_, err := w.complete(d, completion(d, despatch.Completed))
			require.NoError(t, err)
		}
		synctest.Wait()
		unpaid := func(s *ivoa.Session) bool {
			defer w.hold()()
			return booking.AwaitsVerdict(w.tx.Session(id(t, s)))
		}
		assert.False(t, unpaid(free), "who has no limit doesn't wait for who has one")
		time.Sleep(time.Minute)
		assert.True(t, unpaid(limited), "it is still there")
		w.cut(false)
		time.Sleep(time.Minute)
		for range 2 {
			w.execute(despatch.Completed)
		}
		for _, s := range []*ivoa.Session{limited, free} {
			end := w.session(s)
			assert.Equal(t, ivoa.SessionCompleted, end.Phase)
			assert.EqualValues(t, 2, end.Repeats.Completed)
		}
		w.audit()
	})
}
