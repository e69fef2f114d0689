package executor

import (
	"context"
	"sync/atomic"
	"time"

	"starling/api/despatch"
)

// Prober is a Backend that can test itself. An error alone doesn't tell whether the job or the machine has caused it.
type Prober interface {
	Backend
	// Probe returns an error if no job could start now. Complete says that it has run a whole job, so that the absence
	// of an error proves the opposite. There is one call at a time.
	Probe(ctx context.Context) (complete bool, err error)
}

// probeTimeout bounds a probe. One that takes longer proves nothing, since a job can overload a machine.
const probeTimeout = 20 * time.Second

// probes lets attempts that fail together share a probe.
type probes struct {
	backend Prober        // nil: it has none
	lock    chan struct{} // held while a probe runs
	begun   atomic.Int64
	result  string // of the last
}

// diagnose adds the result of a probe to a failure that may be the machine's.
func (e *Executor) diagnose(ctx context.Context, f *despatch.Failure) {
	if f == nil || !f.Retry || f.VetoSeconds > 0 {
		return
	}
	if e.probes.backend != nil && ctx.Err() == nil {
		f.Probe = e.probe(ctx)
	}
	f.Doubtful = f.Code == CodeInternal && f.Probe != despatch.ProbeFailed
}

// probe returns the result of a probe that began after the call.
func (e *Executor) probe(ctx context.Context) string {
	p := &e.probes
	before := p.begun.Load()
	p.lock <- struct{}{}
	defer func() { <-p.lock }()
	if !p.begun.CompareAndSwap(before, before+1) {
		return p.result
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	switch complete, err := p.backend.Probe(ctx); {
	case err != nil && ctx.Err() == nil:
		e.Logger.Warn("the probe has failed: no job can start here", "error", err)
		p.result = despatch.ProbeFailed
	case err == nil && complete:
		p.result = despatch.ProbePassed
	default:
		p.result = ""
	}
	return p.result
}
