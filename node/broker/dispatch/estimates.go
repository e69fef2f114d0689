package dispatch

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"sync"
	"time"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/broker/booking"
	"starling/node/engine"
	"starling/node/problem"
)

const (
	// estimateTTL is how long an estimate is used for requests of the same shape.
	estimateTTL = 15 * time.Second
	// maxShapes bounds the shapes that are pending or cached for one executor.
	maxShapes = 256
	// maxShapesAtOnce is how many shapes an executor gets with one answer.
	maxShapesAtOnce = 8
	// estimatorGap is how long after its last request an executor is still waited for. One that takes longer is
	// gone, or its batch system hangs.
	estimatorGap = 2 * time.Second
)

// estimators are the executors that estimate starts. Offers wait for them, so this is no part of the engine's state.
type estimators struct {
	mu  sync.Mutex
	all map[identity.UUID]*estimator
}

// estimator is the exchange with one executor.
type estimator struct {
	queries map[string]*query // by the ID of their shapes
	unsent  chan despatch.Shape
	polls   int       // that are open
	heard   time.Time // when the last one ended
}

// query is a shape that was asked for.
type query struct {
	asked    time.Time
	answered chan struct{}
	estimate *despatch.Estimate // nil until answered is closed
}

// expect notes that an executor is about to ask for shapes. The caller holds mu.
func (all *estimators) expect(id identity.UUID, now time.Time) *estimator {
	if all.all[id] == nil {
		const forgotten = time.Hour
		maps.DeleteFunc(all.all, func(_ identity.UUID, e *estimator) bool { return e.polls == 0 && now.Sub(e.heard) > forgotten })
		all.all[id] = &estimator{queries: map[string]*query{}, unsent: make(chan despatch.Shape, maxShapes)}
	}
	all.all[id].heard = now
	return all.all[id]
}

// expectEstimates has offers wait for an executor that has just registered.
func (svc *Service) expectEstimates(id identity.UUID) {
	svc.estimators.mu.Lock()
	defer svc.estimators.mu.Unlock()
	svc.estimators.expect(id, svc.Now().Time())
}

// AnyEstimates reports whether any executor estimates starts.
func (svc *Service) AnyEstimates() bool {
	svc.estimators.mu.Lock()
	defer svc.estimators.mu.Unlock()
	return len(svc.estimators.all) > 0
}

// Estimates takes an executor's estimates, and waits until there are more shapes for it or the time is up.
func (svc *Service) Estimates(ctx context.Context, caller identity.Caller, id identity.UUID, estimates []despatch.Estimate, wait time.Duration) (shapes []despatch.Shape, err error) {
	if len(estimates) > maxShapes {
		return nil, &problem.Problem{Code: problem.CodeInvalid, Field: "/estimates", Detail: fmt.Sprintf("%d estimates; at most %d", len(estimates), maxShapes)}
	}
	var executor *booking.Executor
	svc.Engine.Decide(func(tx *engine.Tx) { executor, err = svc.executorFor(tx, caller, id) })
	if err != nil {
		return nil, err
	}
	all := &svc.estimators
	all.mu.Lock()
	e := all.expect(executor.ID, svc.Now().Time())
	e.polls++
	for _, estimate := range estimates {
		e.take(estimate, e.heard)
	}
	all.mu.Unlock()
	defer func() {
		all.mu.Lock()
		defer all.mu.Unlock()
		e.polls, e.heard = e.polls-1, svc.Now().Time()
	}()
	return e.next(ctx, wait), nil
}

// take keeps an estimate for a shape that was asked for, within what can be believed.
func (e *estimator) take(estimate despatch.Estimate, now time.Time) {
	q := e.queries[estimate.ID]
	if q == nil || q.estimate != nil {
		return
	}
	estimate.Refusal = text.Line(estimate.Refusal, mostReason)
	switch furthest := now.Add(furthestStart.Duration()); {
	case estimate.Start.After(furthest):
		estimate.Start = furthest
	case !estimate.Start.IsZero() && estimate.Start.Before(now):
		estimate.Start = now
	}
	q.estimate = &estimate
	close(q.answered)
}

// next waits for the shapes that the executor hasn't got yet.
func (e *estimator) next(ctx context.Context, wait time.Duration) []despatch.Shape {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	shapes := []despatch.Shape{}
	for len(shapes) < maxShapesAtOnce {
		select {
		case shape := <-e.unsent:
			shapes = append(shapes, shape)
			continue
		default:
		}
		if len(shapes) > 0 {
			break
		}
		select {
		case shape := <-e.unsent:
			shapes = append(shapes, shape)
		case <-ctx.Done():
			return shapes
		}
	}
	return shapes
}

// Estimate asks an executor when a job would start. The function that it returns waits for the answer until its
// context is done; the zero estimate says that there is none.
func (svc *Service) Estimate(id identity.UUID, shape despatch.Shape) (await func(context.Context) despatch.Estimate) {
	sum := sha256.Sum256(fmt.Appendf(nil, "%#v", shape))
	shape.ID = hex.EncodeToString(sum[:12])
	q, worthWaiting := svc.estimators.ask(id, shape, svc.Now().Time())
	return func(ctx context.Context) despatch.Estimate {
		if q == nil {
			return despatch.Estimate{}
		}
		if worthWaiting {
			select {
			case <-q.answered:
			case <-ctx.Done():
			}
		}
		select {
		case <-q.answered:
			return *q.estimate
		default:
			return despatch.Estimate{}
		}
	}
}

// ask finds the query for a shape, or makes one. It is nil if the executor can't be asked.
func (all *estimators) ask(id identity.UUID, shape despatch.Shape, now time.Time) (q *query, worthWaiting bool) {
	all.mu.Lock()
	defer all.mu.Unlock()
	e := all.all[id]
	if e == nil {
		return nil, false
	}
	maps.DeleteFunc(e.queries, func(_ string, q *query) bool { return now.Sub(q.asked) > estimateTTL })
	if q := e.queries[shape.ID]; q != nil {
		return q, now.Sub(q.asked) < estimatorGap
	}
	if e.polls == 0 && now.Sub(e.heard) > estimatorGap || len(e.queries) >= maxShapes {
		return nil, false
	}
	select {
	case e.unsent <- shape:
	default:
		return nil, false
	}
	q = &query{asked: now, answered: make(chan struct{})}
	e.queries[shape.ID] = q
	return q, true
}
