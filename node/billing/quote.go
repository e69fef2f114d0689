package billing

import (
	"math/big"
	"time"

	"starling/accounting"
	"starling/node/store"
)

// costsOf is what prices a session: the site's tariff, or the quote of the broker that runs it.
func (svc *Service) costsOf(s *store.Session) accounting.CostModel {
	if s.Remote == nil {
		return svc.TariffOf(s)
	}
	return quote{CostModel: svc.Costs(), remote: s.Remote, offered: s.Plan.Duration.Duration()}
}

// currencyOf is the one in which a session is priced.
func (svc *Service) currencyOf(s *store.Session) accounting.Unit {
	if price := store.Price(s.Costs); s.Remote != nil && price.Unit != "" {
		return accounting.Unit(price.Unit)
	}
	return tariffCurrency(svc.TariffOf(s))
}

// quote prices a session of another broker.
type quote struct {
	accounting.CostModel // the site's, for the names and units of usage
	remote               *store.Remote
	offered              time.Duration
}

// Charge is the share of the quote for the time that the work took, as a node charges its own.
// It is never more than the quote, whatever the broker reports.
func (q quote) Charge(work accounting.Work) (bill accounting.Bill, err error) {
	share := big.NewRat(int64(min(work.End.Sub(work.Start), q.offered)), int64(q.offered))
	for _, cost := range q.remote.Quote {
		if cost.Amount, err = cost.Times(share); err != nil {
			return accounting.Bill{}, err
		}
		bill.Charges = append(bill.Charges, cost)
	}
	return bill, nil
}

// Hash names the broker in the ledger.
func (q quote) Hash() accounting.TariffHash { return accounting.TariffHash(q.remote.Reporter()) }
