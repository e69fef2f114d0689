package sessions

import (
	"context"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/documents"
	"starling/node/store"
)

// Usage returns what a session has booked, and what it has used over time in its last attempt.
func (svc *Service) Usage(_ context.Context, caller identity.Caller, id identity.UUID) (*ivoa.SessionUsage, error) {
	s, err := svc.Stored(caller, ToRead, id)
	if err != nil {
		return nil, err
	}
	s = svc.Current(s)
	if s.Attempt.Usage == nil {
		return documents.ViewSessionUsage(s, nil), nil
	}
	if !s.Attempt.Ended {
		return documents.ViewSessionUsage(s, s.Attempt.Usage.Samples), nil
	}
	var kept store.AttemptRef
	if err := svc.Store.View(func(tx *store.Tx) (err error) {
		kept, _, err = tx.Attempt(s.Attempt.Ref)
		return err
	}); err != nil {
		return nil, err
	}
	return documents.ViewSessionUsage(s, kept.Samples), nil
}
