package arrays

import (
	"context"
	"encoding/json/v2"

	"starling/api/ivoa"
	"starling/node/broker/admission"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/node/verdict"
)

// requestWithItems returns the request of an array. Its items are shared, and must not be changed.
func (svc *Service) requestWithItems(ctx context.Context, s *store.Session) (*ivoa.ExecutionRequest, error) {
	request, err := svc.RequestOf(s)
	if err != nil || admission.Wanted(request) == nil {
		return request, err
	}
	timing := admission.Wanted(request)
	if store.HasItemList(s) {
		defer svc.submitting.Claim("", "items of "+s.ID.String())() // so that they are read once
		items, err := svc.itemsOf(ctx, s)
		if err == nil {
			err = timing.SetItems(items)
		}
		if err != nil {
			return nil, err
		}
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		if arrayOf(tx, s.ID) != nil && !s.Array.Unlisted {
			t := svc.stateOf(tx, s)
			t.timing, t.hasOwnData = timing, admission.HasOwnData(request, timing)
		}
	})
	return request, nil
}

func (svc *Service) itemsOf(ctx context.Context, s *store.Session) (ivoa.ItemList, error) {
	var known *ivoa.ArrayTiming
	svc.Engine.Decide(func(tx *engine.Tx) {
		if t := (*svc.memory.In(tx))[s.ID]; t != nil {
			known = t.timing
		}
	})
	if known != nil {
		return known.Items(), nil
	}
	items, err := svc.ItemsOf(s)
	if problem.Is(err, problem.CodeGone) { // the array was taken over
		list, _ := s.Array.ItemList.Upload()
		if err = svc.FetchUpload(ctx, s, list); err == nil {
			items, err = svc.ItemsOf(s)
		}
	}
	if err == nil && s.Custody.Epoch > 0 { // a rerun may come after the upload has expired
		err = svc.storeItems(s, items)
	}
	if err != nil {
		return ivoa.ItemList{}, err
	}
	return items.ItemList, nil
}

func (svc *Service) storeItems(s *store.Session, items *store.Items) error {
	encoded, err := json.Marshal(items)
	if err == nil {
		svc.Engine.Decide(func(tx *engine.Tx) {
			tx.Store(func(disk *store.Tx) error { return disk.PutItems(s.OfferSet, encoded) })
		})
	}
	return err
}

// listLate finds the files of an array whose predecessors have now ended, and so how many runs it has. It reports
// whether the first can be asked for.
func (svc *Service) listLate(ctx context.Context, s *store.Session) bool {
	var apply func(*engine.Tx, *store.Session)
	request, err := svc.requestWithItems(ctx, s)
	if err == nil {
		apply, err = svc.admission.ListFiles(ctx, s, request)
	}
	if ctx.Err() != nil {
		return false
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		s = arrayOf(tx, s.ID)
		switch v := problem.VerdictOf(problem.OfInputs(err)); {
		case !s.In(store.StageParent):
		case v.Outcome == verdict.Never:
			change(tx, s, func(s *store.Session, _ *store.Array) {
				store.FailUnstarted(s, tx.Now(), "no run can start: {reason}", "reason", v.Reason)
			})
		case err != nil:
			svc.pause(tx, s, v)
		default:
			s = change(tx, s, func(s *store.Session, _ *store.Array) { apply(tx, s) })
			svc.stateOf(tx, s).indices, _ = ivoa.ParseIndices(s.Array.Indices)
		}
	})
	if err == nil { // runs are made of the stored request
		err = svc.Engine.Do(ctx, func(tx *engine.Tx) error { tx.Ticket(); return nil })
	}
	return err == nil
}
