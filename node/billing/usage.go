package billing

import (
	"cmp"
	"fmt"
	"math/big"

	"starling/accounting"
	"starling/federation/identity"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// CountUsage puts what an executor reports as used into the units of the tariff that prices the attempt. It reads the
// store, since a completion may be repeated after its job has ended.
func (svc *Service) CountUsage(ref identity.UUID, used []accounting.Quantity) error {
	var s *store.Session
	err := svc.Store.View(func(disk *store.Tx) error {
		attempt, known, err := disk.Attempt(ref)
		if err == nil && known {
			s, err = disk.Session(attempt.Session)
		}
		return err
	})
	if err != nil {
		return err
	}
	if s == nil {
		return CountUsage(svc.Costs(), used)
	}
	return CountUsage(svc.TariffOf(s), used)
}

// CountUsage puts usage into the units that a tariff's prices are for.
func CountUsage(costs accounting.CostModel, used []accounting.Quantity) error {
	for i, q := range used {
		unit := cmp.Or(accounting.StandardUnit(q.Name), costs.CountedIn(q.Name))
		if unit == "" {
			continue
		}
		var err error
		if used[i], err = accounting.ConvertUnit(q, unit); err != nil {
			return &problem.Problem{Code: problem.CodeInvalid, Field: fmt.Sprintf("/resources/%d/unit", i), Detail: err.Error()}
		}
	}
	return nil
}

// footprint is what a session's booking amounts to over a time.
func (svc *Service) footprint(s *store.Session, ran scheduling.Span) []accounting.Quantity {
	measured, err := accounting.Footprint{Resources: s.Plan.Resources}.Usage(max(0, ran).Duration())
	if err != nil {
		svc.Log.ErrorContext(site.ThreadOf(s), "usage can't be counted", "session", s.ID.String(), "error", err)
	}
	return measured
}

// WithFootprint adds to what an executor reports as used what it leaves out of
// that which a node measures itself: cores, memory, storage and GPUs over time.
func (svc *Service) WithFootprint(s *store.Session, reported []accounting.Quantity, ran scheduling.Span) []accounting.Quantity {
	has := map[accounting.Resource]bool{}
	for _, q := range reported {
		has[q.Name] = true
	}
	all := reported[:len(reported):len(reported)]
	for _, q := range svc.footprint(s, ran) {
		if !has[q.Name] && len(all) < accounting.MaxQuantities {
			all = append(all, q)
		}
	}
	return all
}

// UsedUntil is what of the usage that an executor reports falls into the time up to a
// cancel: of what the node measures itself at most that, and of all else the share that
// the time has, as if it had been used evenly. Data were staged before the work began.
func (svc *Service) UsedUntil(s *store.Session, reported []accounting.Quantity, began, cancelled, ended scheduling.Instant) []accounting.Quantity {
	most := map[accounting.Resource]accounting.Amount{}
	for _, q := range svc.footprint(s, cancelled.Sub(began)) {
		most[q.Name] = q.Amount
	}
	share := big.NewRat(1, 1)
	if ended > cancelled {
		share.SetFrac64(int64(cancelled.Sub(began)), int64(ended.Sub(began)))
	}
	var used []accounting.Quantity
	for _, q := range reported {
		measured, is := most[q.Name]
		switch {
		case is:
			q.Amount = min(q.Amount, measured)
		case q.Name != accounting.BytesStaged || s.Attempt.Running == 0:
			if part, err := q.Times(share); err == nil {
				q.Amount = part
			}
		}
		used = append(used, q)
	}
	return used
}
