// Package steps lets the engines of workflows ask on behalf of their users, and ends the steps
// that they leave behind.
//
// A step is a session that an engine has asked for. It is part of the run, and doesn't outlive
// the attempt in which it was made, wherever it is: the node of the step sees in the record,
// which all nodes have, that the engine has ended. So it needs no message and no token, and
// holds for a run whose node is lost, too.
package steps

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"starling/api/feature"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/broker/admission"
	"starling/node/broker/offers"
	"starling/node/broker/sessions"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/verdict"
	"starling/node/worker"
)

// Service looks after the steps of workflows.
type Service struct {
	*site.Node
	sessions  *sessions.Service
	admission *admission.Service
	offers    *offers.Service
	memory    engine.State[map[identity.UUID][]identity.UUID] // live steps, by the attempt that they don't outlive
	worker    *worker.Worker[struct{}]
}

// New returns a service. Run does its work.
func New(node *site.Node, offers *offers.Service, sessions *sessions.Service, admission *admission.Service) *Service {
	svc := &Service{Node: node, offers: offers, sessions: sessions, admission: admission}
	svc.worker = site.NewWorker(node, svc.endOrphans, worker.Options[struct{}]{Name: "steps", Pause: readPause})
	return svc
}

// Reset forgets all steps, before they are read anew.
func (svc *Service) Reset(tx *engine.Tx) { *svc.memory.In(tx) = map[identity.UUID][]identity.UUID{} }

var errEnded = problem.New(problem.CodeForbidden, "this token is for a run that has ended")

// Caller is on whose behalf an engine asks that shows a token: its user, for the run alone.
func (svc *Service) Caller(token string) (caller identity.Caller, err error) {
	session, attempt, known := svc.Workflows.Key.Read(token)
	if !known {
		return caller, errEnded
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		s := tx.Session(session)
		if err = errEnded; s == nil || s.For == nil || s.Attempt.Ref != attempt || !store.InProgress(s) {
			return
		}
		err, caller = nil, svc.Absent(*s.For, s.ID)
		if tooEarly := svc.RequireStepTokens(); tooEarly != nil && caller.PeerToken != nil {
			caller.PeerToken = func(context.Context, identity.NodeName) (identity.Secret, error) { return identity.Secret{}, tooEarly }
		}
		caller.Confine(identity.Run{Session: session, Attempt: attempt})
	})
	return caller, err
}

// Direct makes a step of the run whose engine asks. Where the step could only begin after the time
// of the run, and nobody has said how long that may take, the run gets more time. If it can't, the
// step waits all the same: those before it may end early. It also waits for an obstacle that can pass, such as a quota.
func (svc *Service) Direct(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest, notices []ivoa.Notice, key string, how offers.Asking) (*ivoa.Session, error) {
	step, err := svc.submit(ctx, caller, request, notices, key, how)
	if err == nil {
		svc.sessions.InheritSharing(ctx, caller, caller.Run.Session, step)
	}
	return step, err
}

func (svc *Service) submit(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest, notices []ivoa.Notice, key string, how offers.Asking) (*ivoa.Session, error) {
	request.PartOf = caller.Run.Session.String()
	how, err := svc.inherit(caller, how)
	if err != nil {
		return nil, err
	}
	asked, err := ivoa.Encode(ivoa.JSON, request)
	if err != nil {
		return nil, err
	}
	asked = bytes.Clone(asked) // each try reads a copy, and changes that
	made, refusal := svc.place(ctx, caller, asked, notices, key, how)
	if !svc.mayWait(refusal, request) {
		return made, refusal
	}
	deferred, hasSite := svc.avoidDeadlock(asked, how)
	if !hasSite {
		return nil, forGood(refusal)
	}
	if err := svc.checkCores(ctx, caller, asked, how, refusal); err != nil {
		return nil, err
	}
	made, err = svc.admission.DeferStep(ctx, caller, request, notices, key, deferred)
	if problem.Is(err, problem.CodeConflict) || problem.Is(err, problem.CodeRefused) && problem.VerdictOf(err).Passes() {
		// The step couldn't move to the site that it waits for, or its user has too many jobs that wait.
		return nil, sendAgain(refusal)
	}
	return made, err
}

// resendPause is how long an engine waits before it sends a step again.
const resendPause = 15 * time.Second

// sendAgain has an engine wait in place of its step.
func sendAgain(refusal error) error {
	reason := problem.VerdictOf(refusal).Reason
	return &problem.Problem{Code: problem.CodeLimit, RetryAfter: resendPause, Detail: "the step can't start at present: " + reason}
}

// mayWait reports whether a step has certainly not been accepted, and only for an obstacle that can pass. One that names
// its own times is told at once if it can't have them.
func (svc *Service) mayWait(err error, request *ivoa.ExecutionRequest) bool {
	refused, is := errors.AsType[*problem.Problem](err)
	s := request.Schedule
	namesTimes := s != nil && (s.Timing != nil || s.Requested != nil && s.Requested.Start != "")
	return is && refused.Verdict.Passes() && !namesTimes && svc.Enabled(feature.DeferredJobs)
}

// place gives a step to the site with the best offer.
func (svc *Service) place(ctx context.Context, caller identity.Caller, asked []byte, notices []ivoa.Notice, key string, how offers.Asking) (*ivoa.Session, error) {
	for {
		request, err := decode(asked)
		if err != nil {
			return nil, err
		}
		end, err := svc.endOf(caller.Run)
		if err != nil {
			return nil, err
		}
		cut, err := beginBefore(request, svc.Now().Time(), end)
		if err != nil {
			return nil, err
		}
		made, refusal := svc.sessions.Direct(ctx, caller, request, notices, key, how)
		if !cut || problem.VerdictOf(refusal).Cause != verdict.Full {
			return made, refusal
		}
		if request, err = decode(asked); err != nil {
			return nil, err
		}
		fits := svc.fitsBeside(asked)
		if fits && svc.lengthen(ctx, caller.Run, end) {
			continue
		}
		if !fits {
			if how.Sites = svc.otherSites(how.Sites); len(how.Sites) == 0 {
				return nil, forGood(refusal)
			}
		}
		made, err = svc.sessions.Direct(ctx, caller, request, notices, key, how)
		if !fits && problem.Is(err, problem.CodeRefused) && !problem.VerdictOf(err).Passes() {
			return nil, forGood(refusal)
		}
		return made, err
	}
}

// Bounds of what is recorded of a refused step, in bytes.
const (
	maxName   = 100
	maxReason = 1000
)

// Refused records at a run why its last refused step wasn't accepted: engines show only the HTTP status.
func (svc *Service) Refused(run identity.Run, name, reason string) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		s := tx.Session(run.Session)
		if !s.In(store.Active) || s.Attempt.Ref != run.Attempt {
			return
		}
		tx.Change(s, func(s *store.Session) {
			store.Retell(s, tx.Now(), ivoa.LevelWarn, "the step {step} was refused: {reason}",
				"step", strconv.Quote(text.Line(name, maxName)), "reason", text.Line(reason, maxReason))
		})
	})
}

// inherit gives a step each option of its workflow that it doesn't set itself, and keeps it at the workflow's sites.
func (svc *Service) inherit(caller identity.Caller, how offers.Asking) (offers.Asking, error) {
	var flow *store.Session
	svc.Engine.Decide(func(tx *engine.Tx) { flow = tx.Session(caller.Run.Session) })
	if flow == nil {
		return how, errEnded
	}
	how.Purpose, how.Admitted, how.Shared = offers.ToStart, store.AdmissionOf(flow).Own(), false
	if err := svc.offers.CheckOptions(caller, how.Options); err != nil {
		return how, err
	}
	how.Options = submit.WithDefaults(how.Options, flow.Options)
	how.Shared = flow.Shared // an engine can't share what its user hasn't
	if len(flow.Sites) > 0 {
		how.Sites = slices.DeleteFunc(slices.Clone(how.Sites), func(site identity.NodeName) bool { return !slices.Contains(flow.Sites, site) })
		if len(how.Sites) == 0 {
			return how, &problem.Problem{Code: problem.CodeInvalid, Field: "site", Detail: fmt.Sprintf("the step must ask for at least one of the sites that its workflow may use: %s", flow.Sites)}
		}
	}
	return how, nil
}

// decode reads a request again as it came.
func decode(asked []byte) (*ivoa.ExecutionRequest, error) {
	request := new(ivoa.ExecutionRequest)
	_, err := ivoa.Decode(ivoa.JSON, asked, site.StoredLimits, request)
	return request, err
}

// lengthen doubles the time of a run, and reports whether it ends later now than it did.
func (svc *Service) lengthen(ctx context.Context, run identity.Run, end time.Time) bool {
	if svc.sessions.GoOnBeyond(ctx, run.Session, end) != nil {
		return false
	}
	longer, _ := svc.endOf(run)
	return longer.After(end)
}

// endOf is when the time of a run is over. One that was cancelled makes no more steps, though
// its engine may still end those that there are.
func (svc *Service) endOf(run identity.Run) (end time.Time, err error) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		s := tx.Session(run.Session)
		if err = errEnded; s.In(store.Executing) && s.Attempt.Ref == run.Attempt {
			end, err = s.Plan.RunEnd().Add(-1).Time(), nil
		}
	})
	return end, err
}

// beginBefore has a step begin within the time of its run. It reports whether the step by itself
// could have begun later.
func beginBefore(request *ivoa.ExecutionRequest, now, end time.Time) (cut bool, err error) {
	if request.Schedule == nil {
		request.Schedule = &ivoa.RequestSchedule{}
	}
	if request.Schedule.Requested == nil {
		request.Schedule.Requested = &ivoa.RequestedSchedule{}
	}
	asked := request.Schedule.Requested
	interval := ivoa.Interval{Start: now, End: end}
	if asked.Start != "" {
		read, err := ivoa.ParseInterval(asked.Start)
		if err != nil {
			return false, &problem.Problem{Code: problem.CodeInvalid, Field: "/schedule/requested/start", Detail: err.Error()}
		}
		if !read.End.IsZero() && read.End.Before(end) {
			return false, nil
		}
		interval.Start = read.Start
	}
	asked.Start = ivoa.FormatInterval(interval)
	return true, nil
}
