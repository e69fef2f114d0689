package dispatch

import (
	"context"
	"time"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// A batch system may refuse to give a job more time. So its executor is asked before the user is told yes.

// consentTimeout allows for a few of the batch system's commands.
const consentTimeout = 20 * time.Second

// proposal is a time limit that an executor is asked about.
type proposal struct {
	seconds   float64
	announced bool
	reply     *despatch.Update
	replied   chan struct{}
}

func (p *proposal) isOpen() bool { return p != nil && p.reply == nil }

func (p *proposal) isNew() bool { return p.isOpen() && !p.announced }

// announce returns what an answer to the executor proposes; 0: nothing.
func (p *proposal) announce() float64 {
	if !p.isOpen() {
		return 0
	}
	p.announced = true
	return p.seconds
}

// take keeps an update if it is the reply.
func (p *proposal) take(u despatch.Update) {
	if p.isOpen() && u.Consent != nil && u.Consent.Seconds == p.seconds {
		p.reply = &u
		close(p.replied)
	}
}

// NeedsConsent reports whether a time limit must be proposed first. A job that is still staging its data will be
// submitted with the new limit. A nil attempt needs none.
func (a *Attempt) NeedsConsent(tx *engine.Tx, s *store.Session, limit time.Duration) bool {
	if a == nil || s.Stages > 0 && store.Precedes(s.Phase, ivoa.SessionAvailable) {
		return false
	}
	e, p := a.svc.booking.Executors(tx)[a.Executor], a.proposal
	given := p != nil && p.reply != nil && p.reply.Consent.Given && p.seconds == limit.Seconds()
	return e != nil && e.Registration.ConfirmsWalltime && !given
}

// AskConsent proposes a time limit for a session's attempt, and returns nil if its executor agrees.
func (a *Attempt) AskConsent(ctx context.Context, present scheduling.Span, limit time.Duration) error {
	var p *proposal
	a.svc.Engine.Decide(func(*engine.Tx) {
		if !a.proposal.isOpen() || a.proposal.seconds != limit.Seconds() {
			a.proposal = &proposal{seconds: limit.Seconds(), replied: make(chan struct{})}
			a.wake()
		}
		p = a.proposal
	})
	ctx, cancel := context.WithTimeout(ctx, consentTimeout)
	defer cancel()
	select {
	case <-p.replied:
	case <-a.Stopped:
		return problem.New(problem.CodeConflict, "the job is ending, and can't be given more time")
	case <-ctx.Done():
		a.svc.Engine.Decide(func(*engine.Tx) {
			if a.proposal == p { // an executor replies once to what is proposed without a break
				a.proposal = nil
				a.wake()
			}
		})
		return problem.New(problem.CodeConflict, "the batch system hasn't answered, so the job's time limit is still %s; try again", text.Duration(present.Duration()))
	}
	if p.reply.Consent.Given {
		return nil
	}
	return problem.New(problem.CodeConflict, "the job's time limit stays %s: %s", text.Duration(present.Duration()), text.Line(p.reply.Message, mostReason))
}
