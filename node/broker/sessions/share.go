package sessions

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/broker/documents"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
)

// Each session says for itself whether it is shared, so that its node decides who reads it without asking
// another. The runs of an array and the steps of a workflow inherit that, and a change is passed on to them.

func changesSharing(update ivoa.Update) bool {
	return "/"+strings.TrimPrefix(update.UpdatePath(), "/") == ivoa.PathSharing
}

// changeSharing applies such an update. The same update again reaches the parts that the first has missed.
func (svc *Service) changeSharing(ctx context.Context, caller identity.Caller, id identity.UUID, update ivoa.Update) (*ivoa.Session, error) {
	u, ok := update.(*ivoa.EnumValueUpdate)
	if !ok {
		return nil, &problem.Problem{Code: problem.CodeInvalid, Field: "/kind", Detail: ivoa.PathSharing + " is changed by a " + ivoa.KindEnumValueUpdate}
	}
	if u.Value != ivoa.SharingProposal && u.Value != ivoa.SharingNone {
		return nil, &problem.Problem{Code: problem.CodeInvalid, Field: "/value", Detail: fmt.Sprintf("%.40q can't be requested; use PROPOSAL or NONE", u.Value)}
	}
	if err := svc.Engine.Writable(); err != nil {
		return nil, err
	}
	shared, p := u.Value == ivoa.SharingProposal, toUnshare
	if shared {
		p = toShare
	}
	var s *store.Session
	err := svc.decided(ctx, caller, p, id, func(tx *engine.Tx, found *store.Session) error {
		if s = found; shared && s.Owners.Proposal.ID == "" {
			return problem.New(problem.CodeConflict, "no proposal pays for this job, so there is nobody to share it with; submit jobs with --proposal NAME to share them")
		}
		svc.setShared(tx, caller, p, s, shared)
		return nil
	})
	if err == nil && (s.Array != nil || s.Kind == ivoa.KindWorkflow) {
		err = svc.shareParts(ctx, caller, s, shared)
	}
	if err != nil {
		return nil, svc.withSession(ctx, caller, id, err)
	}
	return svc.Session(ctx, caller, id)
}

func (svc *Service) setShared(tx *engine.Tx, caller identity.Caller, p permission, s *store.Session, shared bool) {
	if s.Shared != shared {
		tx.Record(svc.audit.Allowed(audit.Event{Caller: caller, Action: p.action, Object: audit.Object("session", s.ID), Rule: audit.RuleOwner}))
	}
	changed := *s
	changed.Shared = shared
	svc.UpdateOutcome(tx, &changed)
	if ownLive(tx, s.ID) == nil {
		setSharedOnDisk(tx, s.ID, shared)
		return
	}
	if s.Shared == shared {
		tx.Ticket() // the answer is read from the disk
		return
	}
	tx.Change(s, func(s *store.Session) {
		news := "no longer shared"
		if s.Shared = shared; shared {
			news = "shared with proposal " + store.SharedWith(s)
		}
		if !store.Terminal(s.Phase) {
			store.Note(s, store.Step{At: tx.Now(), Message: news})
		}
	})
}

// setSharedOnDisk changes a session that isn't live. It reads the session again, behind the writes that are queued.
func setSharedOnDisk(tx *engine.Tx, id identity.UUID, shared bool) {
	tx.Store(func(disk *store.Tx) error {
		ended, _ := disk.Session(id) // an error here would fail everybody's writes
		if ended == nil || ended.Shared == shared {
			return nil
		}
		ended.Shared = shared
		return disk.PutSession(ended)
	})
}

// Unshare repeats a change that a restored store lacks.
func (svc *Service) Unshare(tx *engine.Tx, id identity.UUID) {
	if s := ownLive(tx, id); s != nil {
		tx.Change(s, func(s *store.Session) { s.Shared = false })
		return
	}
	setSharedOnDisk(tx, id, false)
}

// shareTimeout is how long one request changes parts, well within the timeouts of clients and of other nodes.
const shareTimeout = 15 * time.Second

// shareParts passes a change on to the runs or steps that exist, at all sites.
func (svc *Service) shareParts(ctx context.Context, caller identity.Caller, whole *store.Session, shared bool) error {
	caller.Via = nil // these requests are this node's own, and may go to the node through which the caller came
	filter := SessionFilter{Owner: caller.User, PartOf: whole.ID, Rows: true}
	until := svc.Now().Time().Add(shareTimeout)
	var changed atomic.Int64
	var failure error
	for cursor, more := "", true; more; more = cursor != "" {
		if changed.Load() > 0 && svc.Now().Time().After(until) {
			return problem.New(problem.CodePending, "more runs still have to be changed")
		}
		page, err := svc.Sessions(ctx, caller, filter, cursor, 4*defaultPage)
		if err != nil {
			return err
		}
		var changing worker.Group
		changing.SetLimit(fanout.CallsAtOnce)
		for _, part := range page.Sessions {
			if (part.SharedWith != "") == shared || part.Phase == ivoa.SessionRejected || part.Phase == ivoa.SessionExpired {
				continue
			}
			changing.Try(func() error {
				err := svc.sharePart(ctx, caller, part, shared)
				if err == nil {
					changed.Add(1)
				}
				return err
			})
		}
		if err := changing.Wait(); err != nil {
			failure = err
		}
		for _, m := range page.Messages {
			if m.Level == ivoa.LevelWarn {
				failure = fmt.Errorf("%s", m.Text)
			}
		}
		cursor = page.Cursor
	}
	if failure != nil {
		return problem.New(problem.CodeConflict, "the job was changed, but perhaps not all of its runs or steps; try again later (%v)", failure)
	}
	return nil
}

func (svc *Service) sharePart(ctx context.Context, caller identity.Caller, part *ivoa.Session, shared bool) error {
	id, err := identity.ParseUUID(part.UUID())
	if err != nil {
		return err
	}
	return svc.UpdateAnywhere(ctx, caller, id, ivoa.SetShared(shared))
}

// InheritSharing corrects a new run or step whose array or workflow was shared or made private while it was submitted.
func (svc *Service) InheritSharing(ctx context.Context, caller identity.Caller, whole identity.UUID, part *ivoa.Session) {
	shared := part.SharedWith != ""
	svc.Engine.Decide(func(tx *engine.Tx) {
		if s := tx.Session(whole); s != nil {
			shared = s.Shared
		}
	})
	if shared == (part.SharedWith != "") {
		return
	}
	if err := svc.sharePart(ctx, caller, part, shared); err != nil {
		svc.Log.WarnContext(ctx, "a run or step is not shared as its job is", "session", part.UUID(), "error", err)
	}
}

// scopeToWhole makes a list of the parts of a colleague's session a list of that colleague's shared sessions.
// Anybody can submit a session that claims to be a part, so such a list never mixes owners. A node that
// asks this one has done so already.
func (svc *Service) scopeToWhole(ctx context.Context, caller identity.Caller, filter SessionFilter) SessionFilter {
	if filter.PartOf.IsZero() || filter.Owner != "" || caller.Manages(filter.Proposal) || !mayHaveColleagues(caller) || len(caller.Via) > 0 {
		return filter
	}
	filter.Owner = caller.User
	if whole, err := svc.Anywhere(ctx, caller, filter.PartOf); err == nil && whole.SharedWith != "" && whole.Row().User != "" {
		filter.Owner, filter.Proposal = whole.Row().User, whole.SharedWith
	}
	return filter
}

// sharedEvents passes a session's events on to a colleague without secrets, and ends when she may no longer read it.
func (svc *Service) sharedEvents(ctx context.Context, caller identity.Caller, s *store.Session, redactor documents.Redactor, in <-chan engine.Event, stop func()) <-chan engine.Event {
	out := make(chan engine.Event, len(in)+1)
	svc.RelayEvents(func() {
		defer close(out)
		defer stop()
		for e := range in {
			if e.Seq != 0 { // making it private is such an event
				if _, err := svc.Stored(caller, ToRead, s.ID); err != nil {
					return
				}
			}
			e.Message = redactor.Text(e.Message)
			select {
			case out <- e:
			case <-ctx.Done():
				return
			case <-svc.Hub.Closed:
				return
			}
		}
	})
	return out
}

// workflowOutputs is where a workflow's declared outputs are among its results.
const workflowOutputs = "workflow/outputs"

// resultsFor is listedFor, unless the results were deleted.
func (svc *Service) resultsFor(caller identity.Caller, s *store.Session, attempt ...identity.UUID) (*Results, error) {
	if err := resultsDeleted(s); err != nil {
		return nil, err
	}
	return svc.listedFor(caller, s, attempt...)
}

// listedFor opens the results that a caller may read.
func (svc *Service) listedFor(caller identity.Caller, s *store.Session, attempt ...identity.UUID) (*Results, error) {
	r, err := ResultsOf(svc, s, attempt...)
	if err != nil || !isColleague(caller, s) {
		return r, err
	}
	if err := r.withholdInputs(); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return r, nil
}

// withholdInputs keeps the owner's uploads and home files from a colleague. A workflow that hasn't succeeded leaves its
// engine's whole directory, to be resumed, with the uploads and parameters in it: colleagues get only its outputs.
func (r *Results) withholdInputs() error {
	s := r.session
	if s.Kind == ivoa.KindWorkflow {
		if tidy := r.last && s.Phase == ivoa.SessionCompleted && s.Attempt.RemovesUploads; !tidy {
			r.only = workflowOutputs
		}
		return nil
	}
	if r.ref.IsZero() || len(s.Staging) == 0 || !site.HasRequest(s) {
		return nil
	}
	asked, err := r.svc.RequestOf(s)
	if err == nil {
		r.withheld = request.OnlyReadBy(s, asked, r.by.Provenance)
	}
	return err
}
