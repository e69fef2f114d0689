package billing

import (
	"errors"
	"fmt"
	"slices"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// Basis returns that of a session's attempt, which is charged for some time.
func (svc *Service) Basis(tx *engine.Tx, s *store.Session, from, until scheduling.Instant) *accounting.Basis {
	work := svc.Work(tx, s)
	return &accounting.Basis{
		Start: accounting.Instant(from), End: accounting.Instant(until),
		Size: accounting.Size{Cores: work.Size.Cores, Memory: work.Size.Memory, GPUs: work.Size.GPUs}, Storage: work.Size.Storage,
		Kind: work.Kind, Pool: work.Pool, Priority: work.Priority, Terms: s.Billing,
	}
}

// A Charge is what follows from an attempt's usage, beside the command that completes it.
type Charge struct {
	Spent store.Spent
	// Borne is what the site gives back to keep the cost limit.
	Borne accounting.Quantity
	// Notes go before that command, and Discounts after it.
	Notes, Discounts []accounting.Command
}

// Estimated returns a usage without the kinds that are a site's own, and that no offer estimates.
func Estimated(usage []accounting.Quantity) []accounting.Quantity {
	return slices.DeleteFunc(slices.Clone(usage), func(q accounting.Quantity) bool { return accounting.StandardUnit(q.Name) == "" })
}

// Bounded returns the part of an attempt's price that a cost limit binds: all that offers price. A low limit would
// otherwise buy any amount of a site's own usage.
func (svc *Service) Bounded(s *store.Session, c accounting.CompleteAttempt) []accounting.Quantity {
	if len(s.Terms.MaxCost) == 0 {
		return nil
	}
	whole, _ := c.Basis.Price(svc.costsOf(s), accounting.NodeName(svc.Name), s.Owners, c.Resources) // Charge reports the error
	part, _ := c.Basis.Price(svc.costsOf(s), accounting.NodeName(svc.Name), s.Owners, Estimated(c.Resources))
	limited := part.Net()
	for i, q := range limited {
		limited[i].Amount = min(q.Amount, amountOf(whole.Net(), accounting.BudgetID{Resource: q.Name, Unit: q.Unit}))
	}
	return limited
}

// Charge prices what an attempt used by its basis, and puts it into the command that completes it. Money beyond the job's
// cost limit is given back (promise 29). reserved is what must be left of that limit for a retry.
//
// What can't be priced is not charged: the record of what was used is worth more than the money, and an operator can correct it.
func (svc *Service) Charge(tx *engine.Tx, s *store.Session, c *accounting.CompleteAttempt, reserved []accounting.Quantity) (charge Charge) {
	priced, unpriced := c.Basis.Price(svc.costsOf(s), accounting.NodeName(svc.Name), s.Owners, c.Resources)
	var excess []accounting.Quantity
	charge.Spent, excess = s.Terms.Charge(s.Spent, svc.Bounded(s, *c), reserved)
	for _, q := range excess {
		if q.Name == accounting.Monetary { // energy and carbon are facts
			q.Unit = svc.currencyOf(s)
			priced.Discounts = append(priced.Discounts, accounting.Discount{Name: costLimit, Off: q})
		}
	}
	bill, unconverted := c.Basis.Terms.Apply(priced, c.Resources)
	c.Charges, c.Estimate, c.Tariff, c.Exchange = bill.Charges, svc.payable(tx, s, s.Billing), svc.costsOf(s).Hash(), s.Billing.Rate
	svc.recordTariff(tx, s)
	if err := errors.Join(unpriced, unconverted); err != nil {
		svc.Log.Error("an attempt can't be charged", "attempt", string(c.Ref), "error", err)
		svc.Counts.Unpriced.Inc()
		charge.Notes = append(charge.Notes, accounting.AddNote{
			Ref: c.Ref, Key: "costs", Time: c.Recorded, Text: text.Line(fmt.Sprintf("not charged: %v; an operator can correct it", err), accounting.MaxText),
		})
	}
	for _, d := range bill.Discounts {
		author := TariffAuthor
		if d.Name == costLimit {
			author, charge.Borne = CostLimitAuthor, d.Off
		}
		charge.Discounts = append(charge.Discounts, accounting.Credit{
			ID: accounting.AdjustmentID(svc.Mint.New(tx.Now()).String()), Ref: c.Ref, Kind: accounting.EntryDiscount,
			Amounts: []accounting.Quantity{d.Off}, Reason: d.Name, By: author, Time: c.Recorded,
		})
	}
	return charge
}

// The authors of a tariff's discounts, and of the one that keeps a job within its cost limit.
const (
	TariffAuthor    accounting.OwnerID = "tariff"
	CostLimitAuthor accounting.OwnerID = "cost-limit"
)

// costLimit is the name of the latter.
const costLimit = "cost limit"

// PriceMessages say what there is to say of the price of an offer beside the
// price itself: what was taken off it, and what could not be priced.
func (svc *Service) PriceMessages(tx *engine.Tx, s *store.Session) []ivoa.Message {
	now := tx.Now()
	bill, err := svc.bill(tx, s)
	var said []ivoa.Message
	for _, d := range bill.Discounts {
		said = append(said, ivoa.NewMessage(now.Time(), ivoa.LevelInfo, store.MessagePrice, "discount {discount}: {amount} {unit} off, already included in the price",
			"discount", d.Name, "amount", string(d.Off.Amount.Format(d.Off.Unit)), "unit", string(d.Off.Unit)))
	}
	if err != nil {
		svc.Log.ErrorContext(site.ThreadOf(s), "an offer can't be priced", "session", s.ID.String(), "error", err)
		said = append(said, ivoa.NewMessage(now.Time(), ivoa.LevelWarn, store.MessagePrice, "{site} can't give the full price: its tariff has an error, and its operator has been alerted",
			"site", string(svc.Name)))
	}
	return said
}
