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
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
)

// second lends another executor, with a pool of its own.
func second(r *despatch.Registration) { r.Name = "lt-2" }

// Promise 9: where nobody else can run it, its owner is told, and nothing is
// held or offered any more.
func TestPromise9WhatNobodyComesForFailsAndSaysSo(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		w.options.Offers.HoldTime = 24 * time.Hour
		e := w.lend()
		s := w.accepted(alice, request(3))
		later := w.accepted(alice, request(4, func(r *ivoa.ExecutionRequest) {
			from := w.site.Now().Time().Add(30 * time.Hour)
			r.Schedule.Requested.Start = ivoa.FormatInterval(ivoa.Interval{Start: from, End: from.Add(time.Hour)})
		}))
		time.Sleep(2*time.Hour + 2*time.Minute)
		synctest.Wait()
		assert.Equal(t, ivoa.SessionFailed, w.session(s).Phase)
		assert.Contains(t, w.lastMessage(s), "no executor has picked the job up in 2h, and no other executor here can run it")
		assert.Equal(t, ivoa.SessionWaiting, w.session(later).Phase, "its executor may be off until then")
		time.Sleep(28 * time.Hour)
		w.lend()
		d, _ := w.poll(e)
		require.NotNil(t, d)
		assert.Equal(t, later.UUID(), d.Session.UUID)
		held, _, err := w.Record.Accounts(context.Background(), operator, nil, accounting.AccountFilter{Side: accounting.Held}, "", 10)
		require.NoError(t, err)
		assert.NotEmpty(t, held)
		w.audit()
	})
}

func TestOffersOfALapsedExecutorAreWithdrawn(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, func(o *site.Options) { o.Offers.HoldTime = 24 * time.Hour })
		time.Sleep(2 * booking.AliveFor.Duration())
		w.lend()
		s := w.offer(alice, request(1))
		time.Sleep(2*time.Hour + 2*time.Minute)
		synctest.Wait()
		assert.Equal(t, ivoa.SessionExpired, w.session(s).Phase)
		assert.Contains(t, w.lastMessage(s), "no longer responds")
	})
}

// A retry at an executor that lapsed ends when its user's time is over.
func TestWhatCanNotBeginInTimeIsNotKeptWaiting(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.accepted(alice, request(1, w.startingWithin(10*time.Minute)))
		time.Sleep(13 * time.Minute)
		synctest.Wait()
		assert.Equal(t, ivoa.SessionFailed, w.session(s).Phase)
		assert.Contains(t, w.lastMessage(s), "missed the latest start in its request, ")
	})
}

// An executor that is gone for a day is forgotten, on disk too; but not what it
// did, nor that it did it.
func TestALapsedExecutorIsForgottenAndItsAttemptsAreNot(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		e := w.lend()
		w.accepted(alice, request(1))
		d, _ := w.poll(e)
		done := completion(d, despatch.Completed)
		_, err := w.Dispatch.Complete(context.Background(), robot, ref(t, d), done)
		require.NoError(t, err)
		time.Sleep(25 * time.Hour)
		synctest.Wait()
		list, err := w.Dispatch.Executors(context.Background(), operator)
		require.NoError(t, err)
		assert.Empty(t, list)
		require.NoError(t, w.site.Store.View(func(tx *store.Tx) error {
			kept, err := tx.Executors()
			assert.Empty(t, kept)
			return err
		}))
		_, _, err = w.Dispatch.Despatch(context.Background(), robot, e, 0)
		assert.Equal(t, problem.CodeNotFound, codeOf(err))
		again, err := w.Dispatch.Complete(context.Background(), robot, ref(t, d), done)
		require.NoError(t, err)
		assert.True(t, again.Duplicate)
		_, err = w.Dispatch.Complete(context.Background(), thief, ref(t, d), done)
		assert.Equal(t, problem.CodeNotFound, codeOf(err))
		w.crash()
		assert.NotEqual(t, e, w.lend())
	})
}

// A node that was started again without one of its built-in executors offers
// nothing in that executor's name.
func TestABuiltInExecutorThatIsNotStartedAgainIsNotThere(t *testing.T) {
	w := newWorld(t)
	w.stop()
	w.options.BuiltIn = []string{"simulator"}
	w.start()
	assert.Equal(t, ivoa.No, w.ask(alice, request(1)).Result)
	w.stop()
	w.options.BuiltIn = []string{"process"}
	w.start()
	assert.Equal(t, ivoa.Yes, w.ask(alice, request(1)).Result)
}

// Promise 2: the end of a session that nobody runs, and of its hold, are one write. A
// disk that is full by then leaves both as they were.
func TestPromise2AFullDiskLeavesASessionItsHold(t *testing.T) {
	for name, end := range map[string]func(*world, *engine.Tx, *store.Session){
		"nobody came": func(w *world, tx *engine.Tx, s *store.Session) { w.booking.FailUnschedulable(tx, s) },
		"too late":    func(w *world, tx *engine.Tx, s *store.Session) { w.booking.Unstartable(tx, s) },
	} {
		t.Run(name, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := newWorld(t)
				s := w.accepted(alice, request(1))
				require.NoError(t, w.site.Engine.Settle(t.Context()))
				w.diskFull.Store(true)
				ticket := w.site.Engine.Decide(func(tx *engine.Tx) {
					end(w, tx, tx.Session(id(t, s)))
					assert.Nil(t, tx.Session(id(t, s)), "it has ended")
				})
				require.Error(t, ticket.Wait())
				w.diskFull.Store(false)
				time.Sleep(2 * time.Second)
				assert.Equal(t, ivoa.SessionWaiting, w.session(s).Phase)
				_, _, held := w.ledger(s)
				assert.Equal(t, []string{"0.6"}, held)
				w.execute(despatch.Completed)
				w.audit()
			})
		})
	}
}
