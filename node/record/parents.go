package record

import (
	"cmp"
	"context"
	"encoding/json/v2"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/federation/identity"
	"starling/node/store"
)

// hideNames removes the names of other users' jobs from a proposal's statement, unless they are shared (promise 8).
// The ledger doesn't know which jobs are shared.
func (svc *Service) hideNames(ctx context.Context, caller accounting.Caller, jobs []accounting.SessionStatement) error {
	for i, job := range jobs {
		if job.Name == "" || caller.All || job.User == caller.User {
			continue
		}
		id, err := identity.ParseUUID(string(job.Session))
		if err != nil {
			return err
		}
		s, err := svc.findJob(ctx, id)
		if err != nil {
			return err
		}
		if s == nil || !s.Shared {
			jobs[i].Name = ""
		}
	}
	return nil
}

// describeJobs adds what the ledger doesn't know of a statement's jobs: the array or workflow that each is a part of,
// and the names of unfinished jobs. A job that neither the record nor this node describes any more stays as it is.
func (svc *Service) describeJobs(ctx context.Context, caller accounting.Caller, jobs []accounting.SessionStatement) error {
	parents := map[identity.UUID]*store.Session{}
	for i := range jobs {
		job := &jobs[i]
		id, err := identity.ParseUUID(string(job.Session))
		if err != nil {
			return err
		}
		s, err := svc.findJob(ctx, id)
		if err != nil {
			return err
		}
		if s == nil {
			continue
		}
		job.Name = cmp.Or(job.Name, nameFor(caller, s))
		if s.Part.Of.IsZero() {
			continue
		}
		parent, known := parents[s.Part.Of]
		if !known {
			parent, err = svc.findJob(ctx, s.Part.Of)
			if err != nil {
				return err
			}
			parents[s.Part.Of] = parent
		}
		if parent != nil && parent.Owners.User.ID == job.User { // any user can name any array
			job.Parent, job.ParentName = accounting.SessionID(s.Part.Of.String()), nameFor(caller, parent)
		}
	}
	return nil
}

// nameFor returns a job's name to its owner and to staff. Only the owner gets the command of a job without a name, since the job
// may be another site's.
func nameFor(caller accounting.Caller, s *store.Session) string {
	switch {
	case !caller.SeesSession(s.Owners):
		return ""
	case s.Owners.User.ID != caller.User:
		return s.Name
	}
	return cmp.Or(s.Name, s.Summary)
}

// findJob returns a job as the record describes it, or as this node stores it; nil if neither has the job.
func (svc *Service) findJob(ctx context.Context, id identity.UUID) (*store.Session, error) {
	var custody *accounting.Custody
	err := svc.Record.View(ctx, func(view accounting.View) error {
		outcome, err := ledger.FindOutcome(view, id)
		if outcome != nil {
			custody = &outcome.Custody
		} else if err == nil {
			custody, err = ledger.FindCustody(view, id)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	s := new(store.Session)
	if custody != nil && json.Unmarshal(custody.State, s) == nil { // a peer's bad description mustn't fail the statement
		s.Owners = custody.Owners
		return s, nil
	}
	err = svc.Store.View(func(disk *store.Tx) (err error) {
		s, err = disk.Session(id)
		return err
	})
	return s, err
}
