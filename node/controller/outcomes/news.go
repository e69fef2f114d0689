package outcomes

import (
	"context"

	"starling/accounting"
	"starling/federation/identity"
)

// Awaited is a session whose end is waited for, or its start too.
type Awaited struct {
	ID    identity.UUID
	Run   string // of that array; "": the session itself
	Start bool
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
		if news = phase != "" || !known; news || !a.Start || err != nil {
			return err
		}
		news, err = hasBegun(view, a.ID)
		return err
	})
	return news || err != nil
}
