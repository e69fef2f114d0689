package sessions

import (
	"context"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/store"
)

// A site that is cut off goes on with its jobs, while the others run them again. A job that it has started on such results
// keeps its own, but its owner must know that its input is no longer what the earlier job has (promise 14).

// A SupersededInput is one that a job has read from an attempt which no longer counts.
type SupersededInput struct {
	Job, Site      string
	Started, Ended time.Time
}

// String says so.
func (in SupersededInput) String() string {
	return "it has read the results of an attempt of job " + in.Job + " at " + in.Site + " that was superseded, so that job now has other results"
}

// Superseded returns the superseded attempt that an input's location has led to at some time, or nil. The location names
// the site, and the history has that site's attempts, as far as the caller may see them.
func (svc *Service) Superseded(ctx context.Context, caller identity.Caller, location ivoa.Location, read time.Time) (found *SupersededInput) {
	selection, isResults := location.Selection()
	if !isResults {
		return nil
	}
	filter := accounting.HistoryFilter{
		Caller: audit.Asker(caller), Session: accounting.SessionID(selection.Session), Node: accounting.NodeName(location.Site()), Until: accounting.At(read) + 1,
	}
	_ = svc.Record.View(ctx, func(view accounting.View) error { // without the record, nothing is known to be superseded
		last, _, err := ledger.Histories(view, filter, "", 1)
		if len(last) > 0 && last[0].Superseded {
			found = &SupersededInput{Job: selection.Session, Site: location.Site(), Started: last[0].Opened.Time(), Ended: max(last[0].Ended, last[0].Opened).Time()}
		}
		return err
	})
	return found
}

// SupersededInputs returns a warning for each such job whose results a session of this node has read.
func (svc *Service) SupersededInputs(ctx context.Context, caller identity.Caller, s *store.Session, request *ivoa.ExecutionRequest) (warnings []ivoa.Message) {
	if !s.StoreAccess.ReadsResults || s.Attempt.Running == 0 || !store.Terminal(s.Phase) && !store.InProgress(s) {
		return nil
	}
	told := map[string]bool{}
	for _, d := range request.Data {
		if in := svc.Superseded(ctx, caller, ivoa.LocationOf(d), s.Attempt.Running.Time()); in != nil && !told[in.Job] {
			told[in.Job] = true
			warnings = append(warnings, ivoa.NewMessage(svc.Now().Time(), ivoa.LevelWarn, ivoa.MessageSuperseded, "{reason}", "reason", in.String(), "session", in.Job))
		}
	}
	return warnings
}
