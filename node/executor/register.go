package executor

import (
	"context"
	"maps"
	"slices"
	"time"

	"starling/api/despatch"
)

// keepRegistered registers, and again when the node has answered no poll for half
// as long again as it allows, when a poll finds that it has forgotten us, or when there is
// something else to register. It closes e.registered after the first.
func (e *Executor) keepRegistered(ctx context.Context) {
	retry := e.Timing.retries()
	told := false
	for {
		registration := e.registration()
		if !told {
			registration.Holding = e.holding()
		}
		answer, err := e.register(ctx, registration)
		if err != nil {
			if ctx.Err() == nil {
				logRetry(e.Logger, retry, "not registered; retrying", err)
			}
			if !retry.Wait(ctx) {
				return
			}
			continue
		}
		retry.Reset()
		e.id.Store(&answer.UUID)
		if !told {
			told = true
			e.Logger.Info("registered", "uuid", answer.UUID)
			for _, message := range answer.Messages {
				e.Logger.Warn("the node doesn't take all of the registration", "message", message)
			}
			close(e.registered)
		}
		if !e.renewal(ctx, time.Duration(answer.RenewSeconds)*time.Second) {
			return
		}
	}
}

// registration is what is registered now.
func (e *Executor) registration() despatch.Registration {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.Registration
}

// amend changes what is registered, and has it registered again.
func (e *Executor) amend(change func(*despatch.Registration)) {
	e.mu.Lock()
	change(&e.Registration)
	e.mu.Unlock()
	select {
	case e.changed <- struct{}{}:
	default:
	}
}

// holding lists the attempts that were taken up; it is never nil.
func (e *Executor) holding() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.AppendSeq([]string{}, maps.Keys(e.attempts))
}

func (e *Executor) register(ctx context.Context, r despatch.Registration) (despatch.Registered, error) {
	ctx, cancel := context.WithTimeout(ctx, e.Timing.Answer)
	defer cancel()
	answer, err := e.Client.Register(ctx, r)
	if err == nil {
		e.speaks.Store(int64(max(answer.Protocol, 1)))
		e.estimating.Store(answer.Estimates)
	}
	return answer, err
}

// signOff tells the node that no more work is taken. A node that doesn't hear of it finds
// out by itself, later.
func (e *Executor) signOff() {
	id := e.id.Load()
	if id == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), e.Timing.Farewell)
	defer cancel()
	if err := e.Client.SignOff(ctx, *id); err != nil {
		e.Logger.Warn("the node wasn't told that no more work is taken", "error", err)
	}
}

// renewal waits until it is time to register again; false means the end. A poll
// is as good as a registration, but may be held for all of the time that a node
// allows; nodes bear with three times of it.
func (e *Executor) renewal(ctx context.Context, allowed time.Duration) bool {
	silence := max(allowed+allowed/2, time.Second/10)
	for began := time.Now(); ; {
		heard := time.Unix(0, e.heard.Load())
		if heard.Before(began) {
			heard = began
		}
		left := silence - time.Since(heard)
		if left <= 0 {
			return true
		}
		timer := time.NewTimer(left)
		select {
		case <-timer.C:
		case <-e.lost:
			timer.Stop()
			return true
		case <-e.changed:
			timer.Stop()
			return true
		case <-ctx.Done():
			timer.Stop()
			return false
		}
	}
}
