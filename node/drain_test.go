package node

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/maintenance"
	"starling/node/problem"
)

// Maintenance of one executor: what waits for it begins at another, what runs is told.
func TestDrainingAnExecutorMovesWhatWaitsThere(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		first := w.lend()
		runs := w.accepted(alice, request(1))
		d, _ := w.poll(first)
		require.NotNil(t, d)
		s := w.accepted(alice, request(3))
		other := w.lend(second)
		drained, err := w.Maintenance().Drain(t.Context(), operator, maintenance.Closure{Executor: "lt-1", Reason: "new disks"})
		require.NoError(t, err)
		require.Len(t, drained.Running, 1)
		assert.Equal(t, runs.UUID(), drained.Running[0].UUID)
		assert.Contains(t, w.lastMessage(runs), "while this is planned to run (new disks)")
		synctest.Wait()
		none, _ := w.poll(first)
		assert.Nil(t, none)
		taken, _ := w.poll(other)
		require.NotNil(t, taken)
		assert.Equal(t, s.UUID(), taken.Session.UUID)
		assert.True(t, w.startsNow(w.offer(bob, request(1))), "the other has a core left")
		_, err = w.Dispatch.Complete(t.Context(), robot, ref(t, d), completion(d, despatch.Completed))
		assert.NoError(t, err, "what runs goes on")
	})
}

// Maintenance of a node outlasts its restart, and loses nothing that waits.
func TestADrainedNodeKeepsWhatWaitsUntilItResumes(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.accepted(alice, request(1))
		_, err := w.Maintenance().Drain(t.Context(), alice, maintenance.Closure{})
		assert.Equal(t, problem.CodeForbidden, codeOf(err))
		_, err = w.Maintenance().Drain(t.Context(), operator, maintenance.Closure{Reason: "power"})
		require.NoError(t, err)
		assert.Contains(t, w.lastMessage(s), "test takes no new work: power")
		w.crash()
		for range 6 * 60 * 2 { // beyond sessions.lapse
			time.Sleep(30 * time.Second)
			w.register()
		}
		no := w.ask(bob, request(1))
		assert.Equal(t, ivoa.No, no.Result)
		assert.Equal(t, "test takes no new work: power\n", messagesOf(no))
		none, _, err := w.Dispatch.Despatch(t.Context(), builtIn, w.executor, 0)
		require.NoError(t, err)
		assert.Nil(t, none)
		assert.Len(t, w.Maintenance().Closures(t.Context(), alice), 1)
		require.NoError(t, w.Maintenance().Resume(t.Context(), operator, ""))
		assert.Equal(t, s.UUID(), w.takeWork().Session.UUID)
		assert.Equal(t, problem.CodeNotFound, codeOf(w.Maintenance().Resume(t.Context(), operator, "")))
	})
}

// An operator sees maintenance wherever the node tells how it is. What is planned is nothing to
// be warned of.
func TestMaintenanceIsShown(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := onlyLent(t)
		w.lend()
		w.lend(second)
		from := w.site.Now().Time().Add(time.Hour)
		warned := w.Warnings()
		_, err := w.Maintenance().Drain(t.Context(), operator, maintenance.Closure{Executor: "lt-1", From: from, Reason: "new disks"})
		require.NoError(t, err)
		_, slow := w.Digest()
		assert.Empty(t, slow.Maintenance)
		_, err = w.Maintenance().Drain(t.Context(), operator, maintenance.Closure{From: from, To: from.Add(time.Hour)})
		require.NoError(t, err)
		const node = "test takes no new work from 2000-01-01T01:03:00.000Z until 2000-01-01T02:03:00.000Z"
		_, slow = w.Digest()
		assert.Equal(t, node, slow.Maintenance)
		assert.Equal(t, []string{"executor lt-1 of test takes no new work from 2000-01-01T01:03:00.000Z: new disks", node}, w.Maintenance().Planned())
		assert.Equal(t, warned, w.Warnings())
		executors, err := w.Dispatch.Executors(t.Context(), operator)
		require.NoError(t, err)
		closures := map[string]int{}
		for _, e := range executors {
			closures[e.Name] = len(e.Closures)
		}
		assert.Equal(t, map[string]int{"process": 1, "lt-1": 2, "lt-2": 1}, closures)
		time.Sleep(time.Hour)
		assert.Empty(t, w.Maintenance().Planned())
		_, slow = w.Digest()
		assert.Equal(t, "test takes no new work until 2000-01-01T02:03:00.000Z", slow.Maintenance)
	})
}

// Maintenance that is planned lets begin what ends before, and what can begin after.
func TestPlannedMaintenanceIsWorkedAround(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		from := w.site.Now().Time().Add(20 * time.Minute)
		_, err := w.Maintenance().Drain(t.Context(), operator, maintenance.Closure{From: from, To: from.Add(time.Hour)})
		require.NoError(t, err)
		assert.True(t, w.startsNow(w.offer(alice, request(1))))
		long := w.offer(alice, request(1, func(r *ivoa.ExecutionRequest) { r.Schedule.Requested.Duration = "PT30M" }))
		at, err := ivoa.ParseInterval(long.Schedule.Available.Start)
		require.NoError(t, err)
		assert.False(t, at.Start.Before(from.Add(time.Hour)))
		time.Sleep(time.Until(from.Add(time.Hour)))
		w.register()
		assert.True(t, w.startsNow(w.offer(bob, request(8))))
	})
}

// The node's own executors get another capacity while it runs, and keep it when they renew.
func TestANodeIsResizedWhileItRuns(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		cores := func(n int64) maintenance.Resize { return maintenance.Resize{Cores: &n} }
		_, err := w.Maintenance().Resize(t.Context(), alice, cores(2))
		assert.Equal(t, problem.CodeForbidden, codeOf(err))
		s := w.accepted(alice, request(6))
		now, err := w.Maintenance().Resize(t.Context(), operator, cores(2))
		require.NoError(t, err)
		assert.Equal(t, maintenance.Resized{Capacity: despatch.Capacity{Cores: 2, Memory: 16, Storage: 100}}, now)
		w.register()
		assert.Contains(t, w.lastMessage(s), "no executor of test has 6 cores")
		assert.Equal(t, ivoa.No, w.ask(bob, request(4)).Result)
		_, err = w.Maintenance().Resize(t.Context(), operator, cores(12))
		require.NoError(t, err)
		assert.Equal(t, s.UUID(), w.takeWork().Session.UUID)
		assert.True(t, w.startsNow(w.offer(bob, request(6))))
		_, err = w.Maintenance().Resize(t.Context(), operator, cores(-1))
		assert.Equal(t, problem.CodeInvalid, codeOf(err))
	})
}

// Without executors of its own, a node says what to do for the others.
func TestANodeWithoutExecutorsOfItsOwnSaysThatItIsResizedInVain(t *testing.T) {
	w := newWorld(t)
	w.options.BuiltIn = []string{}
	w.crash()
	cores := int64(2)
	now, err := w.Maintenance().Resize(t.Context(), operator, maintenance.Resize{Cores: &cores})
	require.NoError(t, err)
	assert.Equal(t, cores, now.Cores, "it is kept for those to come")
	require.Len(t, now.Messages, 1)
	assert.Contains(t, now.Messages[0], "no executors of its own")
	assert.Contains(t, now.Messages[0], "--capacity")
}

// What an operator has said lasts over restarts, until the configuration says something else.
func TestAResizedNodeStaysSoUntilItIsConfiguredOtherwise(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		capacity := func() int64 {
			w.register()
			fast, _ := w.Digest()
			return fast.Capacity.Cores
		}
		cores := int64(12)
		_, err := w.Maintenance().Resize(t.Context(), operator, maintenance.Resize{Cores: &cores})
		require.NoError(t, err)
		s := w.accepted(alice, request(12))
		w.crash()
		w.register()
		assert.Equal(t, s.UUID(), w.takeWork().Session.UUID)
		assert.Equal(t, int64(12), capacity())
		w.options.Capacity.Cores = 10
		w.crash()
		assert.Equal(t, int64(10), capacity())
		w.options.Capacity.Cores = 8
		w.crash()
		assert.Equal(t, int64(8), capacity(), "forgotten for good")
	})
}

func messagesOf(set *ivoa.OfferSet) (all string) {
	for _, m := range set.Meta.Messages {
		all += m.Text + "\n"
	}
	return all
}
