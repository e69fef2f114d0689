package batch

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"starling/api/despatch"
	"starling/node/data/transfer"
	"starling/node/executor"
	"starling/node/executor/executortest"
)

// story is what happens to a session: what its program does, what goes wrong with the system,
// and when the executor is killed.
type story struct {
	Seconds, Queue, Late int
	Exit                 int
	Faults               map[string][]fault // of the system's calls, in their order
	Kills                []kill
	Stop                 int // seconds after the despatch; 0: never
	Memory               int // seconds for which the system knows a job after its end
	Down                 int // seconds between two lives
}

// kill ends a life of the executor at one of its calls of the system.
type kill struct {
	Call  string
	Nth   int
	After bool // the system has heard it
}

var calls = []string{"submit", "list", "collect", "end", "cancel", "remove"}

var stories = rapid.Custom(func(t *rapid.T) story {
	return story{
		Seconds: rapid.IntRange(0, 90).Draw(t, "seconds"),
		Queue:   rapid.SampledFrom([]int{0, 1, 20, 200}).Draw(t, "queue"),
		Late:    rapid.SampledFrom([]int{0, 0, 3, 9}).Draw(t, "late"),
		Exit:    rapid.IntRange(0, 1).Draw(t, "exit"),
		Faults:  rapid.MapOfN(rapid.SampledFrom(calls), rapid.SliceOfN(rapid.SampledFrom([]fault{none, unheard, unspoken, notTaken}), 1, 4), 0, 4).Draw(t, "faults"),
		Kills: rapid.SliceOfN(rapid.Custom(func(t *rapid.T) kill {
			return kill{rapid.SampledFrom(calls).Draw(t, "call"), rapid.IntRange(1, 4).Draw(t, "nth"), rapid.Bool().Draw(t, "after")}
		}), 0, 4).Draw(t, "kills"),
		Stop:   rapid.SampledFrom([]int{0, 0, 0, 1, 15, 60}).Draw(t, "stop"),
		Memory: rapid.SampledFrom([]int{300, 300, 300, 2}).Draw(t, "memory"),
		Down:   rapid.SampledFrom([]int{0, 0, 0, 10, 500}).Draw(t, "down"),
	}
})

// Whenever the executor is killed, whatever answers are lost or late: every session ends once, its
// program has run at most once, and the system is left with nothing.
func TestEverySessionEndsOnceAndRunsAtMostOnce(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		s := stories.Draw(rt, "story")
		var wrong error
		synctest.Test(t, func(t *testing.T) { wrong = s.happens(t) })
		if wrong != nil {
			rt.Fatal(wrong)
		}
	})
}

// happens tells the story, and what is wrong with its end.
func (s story) happens(t *testing.T) error {
	system, node := newFake(), executortest.NewNode()
	system.queue, system.late = time.Duration(s.Queue)*time.Second, time.Duration(s.Late)*time.Second
	system.memory = time.Duration(s.Memory) * time.Second
	for call, faults := range s.Faults {
		system.faults[call] = faults
	}
	attempts := 1
	despatched := func() *despatch.Despatch {
		d := executortest.Despatch(fmt.Sprint("a", attempts), fakeProgram(float64(s.Seconds), s.Exit))
		d.Attempt, d.Session.UUID = attempts, "s"
		return d
	}
	node.Enqueue(despatched())
	if s.Stop > 0 {
		time.AfterFunc(time.Duration(s.Stop)*time.Second, func() { node.Stop("a1", despatch.StopCancelled) })
	}
	for dir := inMemory(t); ; {
		var now kill
		if len(s.Kills) > 0 {
			now, s.Kills = s.Kills[0], s.Kills[1:]
		}
		l := begin(t, dir, system, node, now, Timing{Memory: system.memory})
		ref := fmt.Sprint("a", attempts)
		if killed := l.until(func() bool { return node.Attempt(ref).Completion != nil && len(system.names()) == 0 }); !killed {
			l.end()
			break
		}
		next := inMemory(t)
		require.NoError(t, os.CopyFS(next, os.DirFS(dir))) // what the dying do now is lost
		l.end()
		time.Sleep(time.Duration(s.Down) * time.Second)
		dir = next
		if a := node.Attempt(ref); a.Taken && a.Completion == nil && !known(dir, ref) { // the node hears that nobody has it
			attempts++
			node.Enqueue(despatched())
		}
	}
	return s.judge(system, node, attempts)
}

// inMemory makes a directory that needn't reach a disk, where there is such a place: all is synced
// here again and again.
func inMemory(t *testing.T) string {
	dir, err := os.MkdirTemp("/dev/shm", "starling-")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

// known reports whether the next life of the executor knows of an attempt.
func known(dir, ref string) bool {
	states, _ := filepath.Glob(filepath.Join(dir, "work", "*", "state.json"))
	_, err := os.Stat(filepath.Join(dir, "spool", ref+".json"))
	return len(states) > 0 || err == nil
}

func (s story) judge(system *fakeSystem, node *executortest.Node, attempts int) error {
	runs := 0
	for name, n := range system.runs {
		if runs += n; n > 1 {
			return fmt.Errorf("%s has run %d times", name, n)
		}
	}
	done := node.Attempt(fmt.Sprint("a", attempts)).Completion
	switch {
	case s.Stop > 0 && done.Outcome == despatch.Abandoned:
	case (s.Memory < 300 || s.Down >= 300) && done.Outcome == despatch.Failed && done.Failure.Code == executor.CodeLost && done.Failure.Retry:
	case done.Outcome == despatch.Completed && (s.Exit != 0 || runs != 1), done.Outcome == despatch.Failed && (s.Exit == 0 || done.Failure.Code != s.Exit):
		return fmt.Errorf("it has run %d times and is said to be %s: %+v", runs, done.Outcome, done.Failure)
	case done.Outcome != despatch.Completed && done.Outcome != despatch.Failed:
		return fmt.Errorf("it is %s: %+v", done.Outcome, done.Failure)
	}
	return nil
}

// life is one of the executor's.
type life struct {
	System
	*Backend
	kill    kill
	mu      sync.Mutex
	calls   int // of those that it dies of
	dead    atomic.Bool
	killed  chan struct{}
	release chan struct{}
	stop    context.CancelFunc
	ended   chan error
}

func begin(t *testing.T, dir string, system System, node http.Handler, kill kill, timing Timing) *life {
	l := &life{System: system, kill: kill, killed: make(chan struct{}, 1), release: make(chan struct{}), ended: make(chan error, 1)}
	stager := transfer.New(transfer.Options{})
	defer stager.Close()
	var err error
	quiet := slog.New(slog.DiscardHandler)
	l.Backend, err = New(Options{System: mortal{l}, Root: filepath.Join(dir, "work"), Stager: stager, Logger: quiet, Timing: timing})
	require.NoError(t, err)
	e, err := executor.New(executor.Options{
		Client:       &despatch.Client{Base: "http://node", HTTP: &http.Client{Transport: severed{l, executortest.Transport{Handler: node}}}},
		Registration: despatch.Registration{Name: "one", Kinds: []string{"k"}}, Backend: l.Backend, Spool: filepath.Join(dir, "spool"), Logger: quiet,
	})
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	l.stop = cancel
	go func() { l.ended <- e.Run(ctx) }()
	return l
}

// until waits for a condition, or until the life is over. Then nothing moves any more.
func (l *life) until(done func() bool) (killed bool) {
	for !done() {
		select {
		case <-l.killed:
			synctest.Wait()
			return true
		case <-time.After(time.Second):
		}
	}
	return false
}

func (l *life) end() {
	close(l.release)
	l.stop()
	<-l.ended
	l.Close()
}

// mortal is a system as a life of the executor reaches it.
type mortal struct{ *life }

var errDead = errors.New("the executor is dead")

func (m mortal) call(what string, do func() error) error {
	m.mu.Lock()
	fatal := false
	if what == m.kill.Call {
		m.calls++
		fatal = m.calls == m.kill.Nth
	}
	m.mu.Unlock()
	die := func() error {
		m.dead.Store(true)
		m.killed <- struct{}{}
		<-m.release
		return errDead
	}
	switch {
	case m.dead.Load():
		<-m.release
		return errDead
	case fatal && !m.kill.After:
		return die()
	}
	err := do()
	if fatal {
		return die()
	}
	return err
}

func (m mortal) Submit(ctx context.Context, job *Job) error {
	return m.call("submit", func() error { return m.System.Submit(ctx, job) })
}

func (m mortal) List(ctx context.Context) (all map[string]Status, err error) {
	return all, m.call("list", func() error { all, err = m.System.List(ctx); return err })
}

func (m mortal) Collect(ctx context.Context, job *Job) error {
	return m.call("collect", func() error { return m.System.Collect(ctx, job) })
}

func (m mortal) End(ctx context.Context, job *Job) (end End, err error) {
	return end, m.call("end", func() error { end, err = m.System.End(ctx, job); return err })
}

func (m mortal) Cancel(ctx context.Context, name string, grace time.Duration) error {
	return m.call("cancel", func() error { return m.System.Cancel(ctx, name, grace) })
}

func (m mortal) Remove(ctx context.Context, name string) error {
	return m.call("remove", func() error { return m.System.Remove(ctx, name) })
}

func (m mortal) Room(ctx context.Context) (Room, error) { return Room{}, nil }

// severed is the way to the node, which ends with the life.
type severed struct {
	*life
	http.RoundTripper
}

func (s severed) RoundTrip(r *http.Request) (*http.Response, error) {
	if s.dead.Load() {
		return nil, errDead
	}
	return s.RoundTripper.RoundTrip(r)
}
