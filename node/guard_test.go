package node

import (
	"context"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/dispatch"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

// Promise 2: a mistake of ours within a transaction doesn't freeze the node, nor
// leave it with half of a transaction: the process ends, although its server
// recovers from panics.
func TestPromise2APanicWithinATransactionEndsTheProcess(t *testing.T) {
	if os.Getenv("STARLING_TEST_PANIC") != "" {
		panicWithinATransaction(t)
		return
	}
	child := exec.Command(os.Args[0], "-test.run", "^"+t.Name()+"$", "-test.timeout", "5m")
	child.Env = append(os.Environ(), "STARLING_TEST_PANIC=1")
	out, err := child.CombinedOutput()
	var exit *exec.ExitError
	require.ErrorAs(t, err, &exit, "%s", out)
	assert.Equal(t, 2, exit.ExitCode(), "%s", out)
	assert.Contains(t, string(out), "panic: a transaction has failed: runtime error")
	assert.NotContains(t, string(out), "still there")
}

func panicWithinATransaction(t *testing.T) {
	w := newWorld(t)
	w.booking.Executors(w.tx)[w.executor].Pool = nil // as a mistake would have it
	go func() {
		defer func() { _ = recover() }() // as a server does
		_, _, _ = w.Dispatch.Despatch(context.Background(), builtIn, w.executor, 0)
	}()
	time.Sleep(4 * time.Minute)
	t.Log("still there")
}

// What can be known to be wrong before anything is decided ends nothing.
func TestBadInputEndsNothing(t *testing.T) {
	w := newWorld(t)
	w.crashed(t)
	_, err := w.Dispatch.Complete(context.Background(), builtIn, identity.UUID{}, despatch.Completion{})
	assert.Equal(t, problem.CodeInvalid, codeOf(err))
	_, err = w.Dispatch.Report(context.Background(), builtIn, identity.UUID{}, despatch.Updates{Updates: make([]despatch.Update, dispatch.MaxReport+1)}, 0)
	assert.Equal(t, problem.CodeInvalid, codeOf(err))
}

// crashed lets a test fail where a broker would end the process.
func (w *world) crashed(t *testing.T) {
	w.site.Engine.OnCrash(func(reason any, _ []byte) { t.Errorf("the process would have ended: %v", reason) })
}

// A transaction that returns an error writes nothing, even if it broke the rule and made changes first.
func TestATransactionThatReturnsAnErrorWritesNothing(t *testing.T) {
	w := newWorld(t)
	offer := w.offer(alice, request(1))
	crashed := false
	w.site.Engine.OnCrash(func(any, []byte) { crashed = true })

	assert.ErrorIs(t, w.site.Engine.Do(t.Context(), func(*engine.Tx) error { return assert.AnError }), assert.AnError)
	assert.False(t, crashed, "an error before any change is an ordinary refusal")

	err := w.site.Engine.Do(t.Context(), func(tx *engine.Tx) error {
		w.booking.ExpireOffer(tx, id(t, offer))
		return assert.AnError
	})
	assert.ErrorIs(t, err, assert.AnError)
	require.NoError(t, w.site.Engine.Settle(t.Context()))
	assert.Equal(t, ivoa.SessionOffered, w.session(offer).Phase)
	assert.True(t, crashed, "memory no longer matches the disk")
}

func TestEveryNodeUnderTestPanicsOnABrokenInvariant(t *testing.T) {
	w := newWorld(t)
	offer := w.offer(alice, request(1))
	var crashed error
	w.site.Engine.OnCrash(func(reason any, _ []byte) { crashed, _ = reason.(error) })
	w.site.Engine.Decide(func(tx *engine.Tx) { w.booking.DropOffer(tx, tx.Session(id(t, offer)), store.EventComplete) })
	assert.ErrorContains(t, crashed, `no event "complete" from offered`)
}
