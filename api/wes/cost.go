package wes

import (
	"maps"
	"slices"

	"starling/accounting"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/sessions"
	"starling/node/record"
)

// TotalCost is the money that was charged for a run's engine and all its steps.
type TotalCost struct {
	Charged []Money `json:"charged"`
	// Final is false while the steps of a site, or their charges, are missing.
	Final bool `json:"final"`
}

// Money is a decimal amount of a currency.
type Money struct {
	Amount string `json:"amount"`
	Unit   string `json:"unit"`
}

// totalCost adds up the charges that the caller may see. It is nil before the run has ended, since clients poll until then.
func (h *Handlers) totalCost(v *web.Context, run *ivoa.Session) *TotalCost {
	id, err := identity.ParseUUID(run.UUID())
	if err != nil || run.Ended.IsZero() {
		return nil
	}
	sums := map[accounting.Unit]accounting.Amount{}
	total := &TotalCost{Charged: []Money{}, Final: h.addCharges(v, run, sums)}
	for cursor, more := "", true; more; {
		page, err := h.Broker.Sessions(v.Request().Context(), v.Caller, sessions.SessionFilter{PartOf: id, Phases: accepted}, cursor, mostPage)
		total.Final = total.Final && err == nil && len(page.Messages) == 0
		for _, step := range page.Sessions {
			total.Final = h.addCharges(v, step, sums) && total.Final
		}
		cursor, more = page.Cursor, page.Cursor != "" && page.Cursor != cursor
	}
	for _, unit := range slices.Sorted(maps.Keys(sums)) {
		total.Charged = append(total.Charged, Money{string(sums[unit].Format(unit)), string(unit)})
	}
	return total
}

// addCharges adds those of a session's attempts, and reports whether all are on record.
func (h *Handlers) addCharges(v *web.Context, s *ivoa.Session, sums map[accounting.Unit]accounting.Amount) bool {
	filter := accounting.HistoryFilter{Session: accounting.SessionID(s.UUID())}
	attempts, _, err := h.Broker.History(v.Request().Context(), v.Caller, new(record.Look), filter, "", mostPage)
	final := err == nil && (len(attempts) > 0 || s.Started.IsZero())
	for _, a := range attempts {
		final = final && !(a.Ended.IsZero() && a.Stalled.IsZero())
		for _, q := range a.Billed() {
			if q.Name == accounting.Monetary {
				sums[q.Unit] += q.Amount
			}
		}
	}
	return final
}
