package outcomes

import (
	"context"

	"starling/accounting"
	"starling/federation/identity"
	"starling/node/store"
)

// Awaited is a session whose end is waited for, or its progress too.
type Awaited struct {
	ID  identity.UUID
	Run string // of that array; "": the session itself
	// Seen is the progress that is known already; zero: only the end is news.
	Seen store.Progress
}

// HasNews is false only if the record says that the wait goes on. What it doesn't know is therefore polled: each
// reconciliation asks for another look.
func (svc *Service) HasNews(ctx context.Context, a Awaited) (news bool) {
	if a.Run != "" {
		_, phase := svc.RecordedRun(ctx, identity.JobID{Session: a.ID, Run: a.Run})
		return phase != "" || svc.Network == nil // which records no runs
	}
	if own, err := svc.SessionOf(a.ID); err == nil && !own.Custody.Gone { // it has ended here, whether or not the record knows
		return true
	}
	err := svc.Record.View(ctx, func(view accounting.View) error {
		phase, known, err := recorded(view, a.ID)
		if news = phase != "" || !known; news || a.Seen == 0 || err != nil {
			return err
		}
		progress, err := newProgress(view, a.ID, a.Seen)
		news = progress != 0
		return err
	})
	return news || err != nil
}
