package simulation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The node can't ask for the file until the record has the job, and its executor gives up waiting for an answer.
func TestPromise6AnInputThatNeedsTheRecordCostsNoAttempt(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		leader, behind, _ := f.roles()
		fit := leader.submit(alice, "--site %s -- sim fit 1s", leader.name)
		leader.await(alice, fit, "COMPLETED")
		fillers := behind.occupy(time.Hour)
		plot := behind.submit(alice, "--site %s --no-restart --data session:%s -- sim plot 1s", behind.name, fit)
		behind.holdOutbox(true)
		behind.do(operator, "cancel %s", fillers[1]) // on the other machine
		time.Sleep(20 * time.Minute)
		behind.holdOutbox(false)
		behind.await(alice, plot, "COMPLETED")
	})
}

func TestPromise9ASiteThatNeverHadAJobSaysWhereItsResultsAre(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		fit := f.c.submit(alice, "--site c -- sim fit 1s")
		f.c.await(alice, fit, "COMPLETED")
		f.settle()
		o := f.b.try(alice, "run --data starling://b/sessions/%s/ -- sim plot 1s", fit)
		require.NotZero(t, o.status)
		require.Contains(t, o.text(), "are at c, not at b")
	})
}
