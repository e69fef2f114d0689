package executor

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
)

type fakeProber struct {
	Backend
	takes    time.Duration
	complete bool
	err      error
	calls    int
}

func (p *fakeProber) Probe(ctx context.Context) (bool, error) {
	p.calls++
	select {
	case <-time.After(p.takes):
		return p.complete, p.err
	case <-ctx.Done():
		return false, ctx.Err()
	}
}

func TestFailuresThatComeTogetherShareAProbe(t *testing.T) {
	for name, c := range map[string]struct {
		prober fakeProber
		want   string
	}{
		"passes":     {fakeProber{takes: time.Second, complete: true}, despatch.ProbePassed},
		"fails":      {fakeProber{takes: time.Second, err: errors.New("read-only")}, despatch.ProbeFailed},
		"incomplete": {fakeProber{takes: time.Second}, ""},
		"too slow":   {fakeProber{takes: time.Hour, complete: true}, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			e, err := New(Options{Backend: &c.prober, Logger: slog.New(slog.DiscardHandler)})
			require.NoError(t, err)
			e.diagnose(t.Context(), &despatch.Failure{Code: 1})
			assert.Zero(t, c.prober.calls, "a program's own failure needs no probe")
			e.diagnose(t.Context(), &despatch.Failure{Code: CodeInternal, Retry: true, VetoSeconds: 60})
			assert.Zero(t, c.prober.calls, "nor does a veto")
			var attempts sync.WaitGroup
			for range 100 {
				attempts.Go(func() {
					f := Failure(CodeInternal, "unclassified", true).Failure
					e.diagnose(t.Context(), f)
					assert.Equal(t, c.want, f.Probe, name)
					assert.Equal(t, c.want != despatch.ProbeFailed, f.Doubtful, "%s: for older nodes", name)
				})
			}
			attempts.Wait()
			assert.LessOrEqual(t, c.prober.calls, 2, name)
		})
	}
}

func TestALaterFailureGetsAProbeOfItsOwn(t *testing.T) {
	prober := &fakeProber{complete: true}
	e, err := New(Options{Backend: prober, Logger: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	assert.Equal(t, despatch.ProbePassed, e.probe(t.Context()))
	prober.err = errors.New("read-only")
	assert.Equal(t, despatch.ProbeFailed, e.probe(t.Context()))
	prober.complete, prober.err = false, nil
	assert.Empty(t, e.probe(t.Context()))
}
