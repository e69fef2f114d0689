//go:build linux

package slurm

import (
	"log/slog"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/executor/batch"
	"starling/node/executor/process"
	"starling/node/executor/work"
)

func TestAnAttemptIsUnstartedOnlyIfThatIsCertain(t *testing.T) {
	s := &System{}
	s.Logger = slog.New(slog.DiscardHandler)
	attempt := func() *work.Attempt {
		return &work.Attempt{Dir: work.Dir(t.TempDir()), State: &work.State{Action: "run"}}
	}
	isUnstarted := func(a *work.Attempt) bool {
		return s.lost(&batch.Job{Attempt: a}, listed{state: "FAILED"}).Failure.Unstarted
	}
	fresh, begun, secondStep, unmounted := attempt(), attempt(), attempt(), attempt()
	require.NoError(t, process.ClaimStart(begun.Dir, "run"))
	secondStep.Steps = make(work.Steps, 1)
	require.NoError(t, os.Remove(string(unmounted.Dir)))

	assert.True(t, isUnstarted(fresh))
	assert.Error(t, process.ClaimStart(fresh.Dir, "run"), "it mustn't start later")
	assert.False(t, isUnstarted(begun))
	assert.False(t, isUnstarted(secondStep))
	assert.False(t, isUnstarted(unmounted))
}
