package node

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/engine"
	"starling/node/store"
)

// Promise 1 is about what really runs: work that overruns keeps its cores, though the next
// session has booked them from then on.
func TestPromise1WhatOverrunsIsNotDoubleBooked(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		w.accepted(alice, request(8))
		running := w.takeWork()
		next := w.accepted(bob, request(8))
		for range 8 { // of a minute that was booked
			time.Sleep(10 * time.Second)
			_, err := w.report(running, despatch.Heartbeat, "")
			require.NoError(t, err)
		}
		given, _, err := w.Dispatch.Despatch(context.Background(), builtIn, w.executor, 0)
		require.NoError(t, err)
		assert.Nil(t, given, "all cores are still in use")
		_, err = w.complete(running, completion(running, despatch.Completed))
		require.NoError(t, err)
		assert.Equal(t, next.UUID(), w.takeWork().Session.UUID)
	})
}

func TestAJobThatItsExecutorStopsForItsWalltimeIsToldToAskForMore(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.accepted(alice, request(1))
		d := w.takeWork()
		stopped := completion(d, despatch.Failed)
		stopped.Failure = &despatch.Failure{Code: despatch.CodeWalltime, Message: "the walltime is over"}
		_, err := w.complete(d, stopped)
		require.NoError(t, err)
		assert.True(t, says(w.session(s).Meta.Messages, store.MessageAttempt, "ask for more"))
	})
}

// A restart books what is stored.
func TestTheLongerBookingOfAJobThatOverrunsIsStored(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		job := id(t, w.accepted(alice, request(1)))
		running := w.takeWork()
		w.site.Engine.Decide(func(tx *engine.Tx) { // as if the timer fired late, with little of the slot left
			tx.Change(tx.Session(job), func(s *store.Session) { s.Plan.End, s.Plan.Releasing = s.Plan.RunEnd(), 0 })
		})
		for {
			time.Sleep(700 * time.Millisecond)
			_, err := w.report(running, despatch.Heartbeat, "")
			require.NoError(t, err)
			s, err := w.site.SessionOf(job)
			require.NoError(t, err)
			if s.In(store.StageStopping) {
				assert.Greater(t, s.Plan.End, s.Plan.Start.Add(store.SpanOf(s)))
				return
			}
		}
	})
}
