package executortest

import (
	"bytes"
	"context"
	"encoding/json/jsontext"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor"
)

// Suite is what the tests need to know of a backend.
type Suite struct {
	// Backend makes a backend that keeps its things in dir; a second call with
	// the same dir is the executor's next life. It is closed by the test.
	Backend func(t testing.TB, dir string) executor.Backend
	// Program is an executable that takes so many seconds and then exits so.
	Program func(seconds float64, exit int) jsontext.Value
	// Does is an executable with members of its own that does one step after the other:
	// copy (its standard input to its output), read:FILE, write:FILE:TEXT, link:FILE:TARGET, environment,
	// spare:memory:MIB (a child uses as much, and may fail), saves:FILE (takes a second to
	// write it when it is asked to end). Nil: a backend that runs no programs.
	Does func(own map[string]any, steps ...string) jsontext.Value
	// Holds are the steps of Does that take 64 MiB of memory, and then wait. Nil: the backend measures no usage.
	Holds []string
	// Apart says that programs run on machines that don't see all directories of this one.
	Apart bool
	// InPlace says that it mounts inputs where they lie. Its stager has Directories.
	InPlace bool
	// NoCheckpoints says that programs get no $STARLING_CHECKPOINT.
	NoCheckpoints bool
	// Outlives says that work goes on when the executor ends.
	Outlives bool
	// Many is how many attempts run at once where many do: 50, unless each is
	// dear.
	Many int
	// BackendOnly leaves out what package executor does for every backend: that it registers,
	// and that what it reports arrives once, however quick the steps, and whether its node
	// answers or not. The backends that need nothing but this machine hold that.
	BackendOnly bool
	// AtOnce says that tests may run at the same time, since each waits more than it works.
	// Backend is called from several goroutines then.
	AtOnce bool
}

// Lives is a Suite's Backend for what needs no more than a directory: a backend is closed
// before the next life of its directory begins.
func Lives[B interface {
	executor.Backend
	Close()
}](open func(t testing.TB, dir string) B) func(testing.TB, string) executor.Backend {
	var lives sync.Map
	return func(t testing.TB, dir string) executor.Backend {
		if last, found := lives.Load(dir); found {
			last.(B).Close()
		}
		b := open(t, dir)
		lives.Store(dir, b)
		return b
	}
}

// patience is how long a test waits for what must come; not a timing claim.
const patience = 6 * time.Minute

// Run runs the suite.
func (s Suite) Run(t *testing.T) {
	tests := map[string]func(*testing.T, *world){
		"ProgramThatEndsWellCompletes":            testHappyPath,
		"ExitStatusIsReported":                    testExitStatus,
		"ActionsAreReportedInOrder":               testOrder,
		"StopEndsTheWorkPromise7":                 testStop,
		"NodeMayChangeHowLongWorkRuns":            testWalltime,
		"StaleFenceEndsTheWork":                   testFence,
		"CompletionSurvivesARestart":              testSpooledCompletion,
		"RestartInMidRunEndsInExactlyOneOutcome":  testRestart,
		"ManyAttemptsAtOnceAreEachCompletedOnce":  testMany,
		"UnintelligibleActionFailsWithoutAHang":   testUnknownAction,
		"ExecutorThatIsClosedWhileIdleEndsAtOnce": testIdleEnd,
	}
	maps.Copy(tests, tasks())
	if s.Holds != nil {
		tests["UsageIsMeasured"] = testUsage
	}
	if !s.BackendOnly {
		maps.Copy(tests, protocol())
	}
	if s.Does != nil {
		maps.Copy(tests, volumesOfTasks())
		maps.Copy(tests, setting())
		if !s.NoCheckpoints {
			maps.Copy(tests, checkpoints())
		}
		if s.InPlace {
			maps.Copy(tests, inPlace())
		}
		if !s.Apart {
			maps.Copy(tests, live())
		}
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			if s.AtOnce {
				t.Parallel()
			}
			test(t, s.world(t))
		})
	}
}

// protocol are the claims about what an executor and its node say to each other, whatever
// runs the programs.
func protocol() map[string]func(*testing.T, *world) {
	return map[string]func(*testing.T, *world){
		"RegistrationIsRenewed":                   testRenewal,
		"LostAnswersLeadToDuplicatesOnly":         testLostAnswers,
		"NodeThatWasAwayGetsEverything":           testAway,
		"DespatchOfWhatIsRunningAlreadyIsIgnored": testDespatchedTwice,
		"ForgottenExecutorRegistersAgainByItself": testForgotten,
		"LostAnswersLoseNoStepOfATask":            testLostSteps,
		"ManyQuickStepsAreEachReportedOnce":       testManySteps,
	}
}

// world is a node and the executor that works for it.
type world struct {
	Suite
	*Node
	dir  string
	ctx  context.Context
	stop func() // ends the executor and waits for it
}

func (s Suite) world(t *testing.T) *world {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return &world{Suite: s, Node: NewNode(), dir: t.TempDir(), ctx: ctx}
}

// start begins a life of the executor.
func (w *world) start(t testing.TB) {
	e, err := executor.New(executor.Options{
		Client:       &despatch.Client{Base: "http://node", HTTP: &http.Client{Transport: Transport{w.Node}}},
		Registration: despatch.Registration{Name: "one", Kinds: []string{"k"}},
		Backend:      w.Backend(t, w.dir),
		Spool:        filepath.Join(w.dir, "spool"),
		Logger:       slog.New(slog.DiscardHandler),
		Timing: executor.Timing{
			Short: 20 * time.Millisecond, Hold: 40 * time.Millisecond, Spacing: 5 * time.Millisecond,
			MinBackoff: 5 * time.Millisecond, MaxBackoff: 50 * time.Millisecond,
			Farewell: patience, // tests stop the executor early, and it cleans up only after the node has acknowledged the completion
		},
	})
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- e.Run(ctx) }()
	var stopped atomic.Bool
	w.stop = func() {
		if stopped.CompareAndSwap(false, true) {
			cancel()
			assert.NoError(t, <-ended)
		}
	}
	t.Cleanup(w.stop)
}

// Despatch makes a despatch with one run action.
func Despatch(ref string, program jsontext.Value) *despatch.Despatch {
	return &despatch.Despatch{
		HistoryRef:      ref,
		Fence:           1,
		Attempt:         1,
		Lease:           despatch.Lease{Seconds: 60},
		Session:         despatch.SessionRef{UUID: "session-of-" + ref},
		Identification:  despatch.Identification{User: despatch.Name{ID: "u1", Name: "Ursula"}},
		Resources:       despatch.Capacity{Cores: 2, Memory: 1, Storage: 1},
		WalltimeSeconds: 600,
		Sequence: []despatch.Action{
			{ID: "run", Kind: despatch.ActionRun, Run: &despatch.Run{Executable: program}},
			{ID: "save", Kind: despatch.ActionSave},
			{ID: "release", Kind: despatch.ActionRelease},
		},
	}
}

// enqueue queues a program as attempt "a".
func (w *world) enqueue(seconds float64, exit int) {
	w.Enqueue(Despatch("a", w.Program(seconds, exit)))
}

// completed waits for the completion of an attempt.
func (w *world) completed(t testing.TB, ref string) despatch.Completion {
	t.Helper()
	ok := w.Await(w.ctx, ref, func(a *Attempt) bool { return a.Completion != nil })
	require.True(t, ok, "no completion of %s: %s", ref, describe(w.Attempt(ref)))
	return *w.Attempt(ref).Completion
}

// begun waits until an attempt has reported that its run action has begun. A short one may
// have ended by then, where the machine stood still for a moment.
func (w *world) begun(t testing.TB) {
	t.Helper()
	ok := w.Await(w.ctx, "a", func(a *Attempt) bool {
		began := slices.ContainsFunc(a.Updates, func(u despatch.Update) bool {
			return u.Type == despatch.ActionStarted && strings.HasPrefix(u.Action, "run")
		})
		return began && a.Heartbeats > 0 || a.Completion != nil
	})
	require.True(t, ok, "not begun: %s", describe(w.Attempt("a")))
}

// running waits until an attempt that goes on for long has begun.
func (w *world) running(t testing.TB) {
	t.Helper()
	w.begun(t)
	require.Nil(t, w.Attempt("a").Completion, "not running: %s", describe(w.Attempt("a")))
}

// spooled waits until the spool has a completion.
func (w *world) spooled(t testing.TB) {
	t.Helper()
	require.Eventually(t, func() bool {
		text, _ := os.ReadFile(filepath.Join(w.dir, "spool", "a.json"))
		return bytes.Contains(text, []byte(`"completion":{`))
	}, patience, time.Millisecond)
}

func describe(a Attempt) string { return fmt.Sprintf("%+v", a) }
