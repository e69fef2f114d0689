package batch

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/executortest"
)

// reports are what a backend says of an attempt.
type reports struct {
	sync.Mutex
	all []despatch.Update
}

func (r *reports) take(u despatch.Update) {
	r.Lock()
	defer r.Unlock()
	r.all = append(r.all, u)
}

func (r *reports) of(kind string) (found []despatch.Update) {
	r.Lock()
	defer r.Unlock()
	for _, u := range r.all {
		if u.Type == kind {
			found = append(found, u)
		}
	}
	return found
}

// inTime runs a test in a bubble in which time passes when all wait.
func inTime(t *testing.T, test func(t *testing.T, b *Backend, system *fakeSystem)) {
	synctest.Test(t, func(t *testing.T) {
		system := newFake()
		b := open(t, system, inMemory(t), Timing{})
		defer b.Close()
		test(t, b, system)
	})
}

// used is how much of a resource a completion reports.
func used(t *testing.T, done despatch.Completion, name string) float64 {
	t.Helper()
	for _, r := range done.Resources {
		if r.Name == name {
			amount, err := strconv.ParseFloat(string(r.Amount), 64)
			require.NoError(t, err)
			return amount
		}
	}
	t.Fatalf("no %s in %v", name, done.Resources)
	return 0
}

func clientOf(node http.Handler) *despatch.Client {
	return &despatch.Client{Base: "http://node", HTTP: &http.Client{Transport: executortest.Transport{Handler: node}}}
}

func TestQueueIsToldAndCostsNothing(t *testing.T) {
	inTime(t, func(t *testing.T, b *Backend, system *fakeSystem) {
		system.change(func() { system.queue, system.reason = time.Hour, "it waits for free machines" })
		d, told := executortest.Despatch("a", fakeProgram(60, 0)), &reports{}
		due := time.Now()
		done, err := b.Run(t.Context(), d, told.take)
		require.NoError(t, err)
		assert.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
		waits := told.of(despatch.Progressed)
		require.Len(t, waits, 1, "only what has changed is told")
		assert.Equal(t, "it waits for free machines", waits[0].Message)
		assert.WithinDuration(t, due.Add(time.Hour), waits[0].Start, time.Second)
		assert.WithinDuration(t, due.Add(time.Hour), told.of(despatch.ActionStarted)[0].Time, time.Second)
		assert.InDelta(t, 120, used(t, done, "core-seconds"), 0.01)
		assert.InDelta(t, 60, used(t, done, "total-time"), 0.01)
		assert.InDelta(t, 60, used(t, done, "cpu-seconds"), 0.01)

		// The node may not have heard of it, and the system know nothing any more.
		system.change(func() { system.memory = 0 })
		time.Sleep(time.Hour)
		again, err := b.Run(t.Context(), d, told.take)
		require.NoError(t, err)
		assert.Equal(t, done, again)
		system.change(func() { assert.Equal(t, []int{1}, slices.Collect(maps.Values(system.runs))) })
	})
}

func TestStepsOfATaskAreNotChargedForWaitingBetweenThem(t *testing.T) {
	inTime(t, func(t *testing.T, b *Backend, system *fakeSystem) {
		system.change(func() { system.queue = time.Hour })
		d := executortest.Task("a", fakeProgram(60, 0), fakeProgram(60, 0))
		done, err := b.Run(t.Context(), d, (&reports{}).take)
		require.NoError(t, err)
		assert.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
		assert.InDelta(t, 240, used(t, done, "core-seconds"), 20, "the next is submitted when the end is known")
	})
}

func TestJobThatWouldWaitForEverFailsAtOnce(t *testing.T) {
	inTime(t, func(t *testing.T, b *Backend, system *fakeSystem) {
		system.change(func() {
			system.queue, system.reason, system.hopeless = 1000*time.Hour, "no machine has 2 TiB of memory", true
		})
		began := time.Now()
		done, err := b.Run(t.Context(), executortest.Despatch("a", fakeProgram(60, 0)), (&reports{}).take)
		require.NoError(t, err)
		assert.Less(t, time.Since(began), 10*time.Second)
		require.NotNil(t, done.Failure)
		assert.Equal(t, system.reason, done.Failure.Message)
		assert.False(t, done.Failure.Retry)
		assert.InDelta(t, 0, used(t, done, "core-seconds"), 0.01)
		assert.InDelta(t, 0, used(t, done, "total-time"), 0.01)
	})
}

func TestSystemThatIsAwayIsToldAndCostsNothing(t *testing.T) {
	inTime(t, func(t *testing.T, b *Backend, system *fakeSystem) {
		system.change(func() {
			system.faults["submit"], system.faults["list"] = slices.Repeat([]fault{notTaken}, 50), slices.Repeat([]fault{unheard}, 50)
		})
		told := &reports{}
		done, err := b.Run(t.Context(), executortest.Despatch("a", fakeProgram(60, 0)), told.take)
		require.NoError(t, err)
		assert.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
		assert.InDelta(t, 120, used(t, done, "core-seconds"), 0.01)
		require.NotEmpty(t, told.of(despatch.Progressed))
		assert.Contains(t, told.of(despatch.Progressed)[0].Message, "it is full")
	})
	inTime(t, func(t *testing.T, b *Backend, system *fakeSystem) {
		told := &reports{}
		time.AfterFunc(10*time.Second, func() {
			system.change(func() { system.faults["list"] = slices.Repeat([]fault{unheard}, 6) })
		})
		done, err := b.Run(t.Context(), executortest.Despatch("a", fakeProgram(60, 0)), told.take)
		require.NoError(t, err)
		assert.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
		assert.Len(t, told.of(despatch.LogLine), 1)
	})
	inTime(t, func(t *testing.T, b *Backend, system *fakeSystem) {
		system.change(func() { system.queue = time.Hour })
		told := &reports{}
		time.AfterFunc(10*time.Minute, func() {
			system.change(func() { system.faults["list"] = slices.Repeat([]fault{unheard}, 6) })
		})
		_, err := b.Run(t.Context(), executortest.Despatch("a", fakeProgram(60, 0)), told.take)
		require.NoError(t, err)
		waits := told.of(despatch.Progressed)
		require.Len(t, waits, 3)
		assert.Equal(t, "it is waiting for its turn in the batch system", waits[0].Message)
		assert.Contains(t, waits[1].Message, "isn't responding")
		assert.Equal(t, waits[0].Message, waits[2].Message)
	})
}

func TestOnlyWhatHasChangedIsRegisteredAgain(t *testing.T) {
	inTime(t, func(t *testing.T, b *Backend, system *fakeSystem) {
		b.Limit = despatch.Capacity{Cores: 100}
		set := func(cores int64) {
			system.change(func() {
				system.room = Room{Capacity: despatch.Capacity{Cores: cores, Memory: 10}, Machines: []despatch.Capacity{{Cores: 25, Memory: 10}, {Cores: 20, Memory: 10}}, Expected: []despatch.Level{{From: time.Now(), Free: despatch.Capacity{Cores: cores}}}}
			})
		}
		set(50)
		r, times := despatch.Registration{}, 0
		require.NoError(t, b.Register(t.Context(), &r))
		assert.EqualValues(t, 50, r.Capacity.Cores)
		ctx, cancel := context.WithCancel(t.Context())
		var surveying sync.WaitGroup
		surveying.Go(func() {
			b.Survey(ctx, func(change func(*despatch.Registration)) { change(&r); times++ })
		})
		time.Sleep(time.Hour)
		assert.Zero(t, times)
		set(200)
		time.Sleep(time.Hour)
		cancel()
		surveying.Wait()
		assert.Equal(t, 1, times)
		assert.Equal(t, despatch.Capacity{Cores: 100, Memory: 10}, r.Capacity)
		assert.EqualValues(t, 100, r.Expected[0].Free.Cores)
		assert.Equal(t, []despatch.Capacity{{Cores: 25, Memory: 10}}, r.Machines)
	})
}

// The node's operators hear that the system is away, and that it is back.
func TestTheSilenceOfASystemIsRegistered(t *testing.T) {
	inTime(t, func(t *testing.T, b *Backend, system *fakeSystem) {
		system.change(func() {
			system.room.Capacity.Cores = 7
			system.faults["room"] = []fault{none, none, unheard, unheard, unheard}
		})
		var r despatch.Registration
		require.NoError(t, b.Register(t.Context(), &r))
		ctx, cancel := context.WithCancel(t.Context())
		var told []string
		var surveying sync.WaitGroup
		surveying.Go(func() {
			b.Survey(ctx, func(change func(*despatch.Registration)) {
				change(&r)
				told = append(told, r.Trouble)
			})
		})
		time.Sleep(time.Hour)
		cancel()
		surveying.Wait()
		assert.Equal(t, []string{troubled, ""}, told)
		assert.EqualValues(t, 7, r.Capacity.Cores)
	})
}

// An executor registers anew what its backend has found out.
func TestExecutorRegistersWhatHasChanged(t *testing.T) {
	inTime(t, func(t *testing.T, b *Backend, system *fakeSystem) {
		system.change(func() { system.room.Capacity.Cores = 7 })
		node := executortest.NewNode()
		e, err := executor.New(executor.Options{
			Client: clientOf(node), Registration: despatch.Registration{Name: "one", Kinds: []string{"k"}}, Backend: b, SendFiles: true, Logger: b.Logger,
		})
		require.NoError(t, err)
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- e.Run(ctx) }()
		time.Sleep(10 * time.Minute)
		cancel()
		require.NoError(t, <-ended)
		all := node.Registrations()
		assert.EqualValues(t, 7, all[len(all)-1].Capacity.Cores)
	})
}
