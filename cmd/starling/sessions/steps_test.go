package sessions

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

// A user must see which step a workflow is waiting for: it may hang, and costs as long as it runs.
func TestAStepThatHangsIsNamed(t *testing.T) {
	began := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	now := began
	said := &bytes.Buffer{}
	s := newSteps(&cli.App{Now: func() time.Time { return now }}, nil, "run", display.NewProgress(said, false, 0))
	step := func(id string, phase ivoa.SessionPhase, started, ended time.Duration) *ivoa.Session {
		made := &ivoa.Session{Phase: phase, Started: ivoa.At(began.Add(started))}
		meta := made.NeedMeta()
		meta.UUID, meta.Name, meta.Created = id, "fit-"+id, ivoa.At(began)
		if ended > 0 {
			made.Ended = ivoa.At(began.Add(ended))
		}
		return made
	}
	after := func(d time.Duration, steps ...*ivoa.Session) string {
		now = began.Add(d)
		said.Reset()
		s.remind(steps)
		return said.String()
	}
	hangs := step("1", ivoa.SessionRunning, time.Minute, 0)
	ended := step("2", ivoa.SessionCompleted, 0, 8*time.Minute)
	assert.Empty(t, after(17*time.Minute, hangs, ended), "a step ended nine minutes ago")
	assert.Equal(t, "the workflow is waiting for:\n  fit-1: RUNNING for 17m, job 1\n", after(18*time.Minute, hangs, ended))
	assert.Empty(t, after(27*time.Minute, hangs, ended))
	assert.Contains(t, after(28*time.Minute, hangs, ended), "fit-1: RUNNING for 27m")

	next := step("3", ivoa.SessionRunning, 30*time.Minute, 0)
	assert.Empty(t, after(31*time.Minute, hangs, ended, next))
	assert.Contains(t, after(40*time.Minute, next, hangs, ended), "fit-1: RUNNING for 39m, job 1\n  fit-3: RUNNING for 10m, job 3\n")
	many := []*ivoa.Session{hangs, next, next, next, next, next, next}
	assert.Contains(t, after(2*time.Hour, many...), "and 2 more: `starling jobs --part-of run --phase accepted,waiting,running` lists them")
	assert.Empty(t, after(9*time.Hour, ended), "the engine may compute by itself")
}

func TestStepsThatHaveEndedAreReadOnce(t *testing.T) {
	began := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	step := func(phase ivoa.SessionPhase, made time.Duration) *ivoa.Session {
		s := &ivoa.Session{Phase: phase}
		s.NeedMeta().Created = ivoa.At(began.Add(made))
		return s
	}
	s := &steps{}
	s.settle(nil)
	assert.Zero(t, s.since)
	s.settle([]*ivoa.Session{step(ivoa.SessionCompleted, 0), step(ivoa.SessionRunning, time.Hour), step(ivoa.SessionWaiting, 2*time.Hour), step(ivoa.SessionFailed, 3*time.Hour)})
	assert.Equal(t, began.Add(time.Hour-skew), s.since, "one still runs")
	s.settle([]*ivoa.Session{step(ivoa.SessionCompleted, time.Hour), step(ivoa.SessionFailed, 3*time.Hour)})
	assert.Equal(t, began.Add(3*time.Hour-skew), s.since)
	s.settle(nil)
	assert.Equal(t, began.Add(3*time.Hour-skew), s.since)
}
