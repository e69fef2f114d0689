package billing

import (
	"fmt"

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

// Charge prices what an attempt used by its basis, and puts it into the
// command that completes it. What can't be priced is not charged: the record of
// what was used is worth more than the money, and an operator can correct it.
// It returns the commands that go before it, to say so, and those after it,
// which give discounts.
func (svc *Service) Charge(tx *engine.Tx, s *store.Session, c *accounting.CompleteAttempt) (before, after []accounting.Command) {
	bill, err := c.Basis.Bill(svc.costsOf(s), accounting.NodeName(svc.Name), s.Owners, c.Resources)
	c.Charges, c.Estimate, c.Tariff, c.Exchange = bill.Charges, svc.payable(tx, s, s.Billing), svc.costsOf(s).Hash(), s.Billing.Rate
	svc.recordTariff(tx, s)
	if err != nil {
		svc.Log.Error("an attempt can't be charged", "attempt", string(c.Ref), "error", err)
		svc.Counts.Unpriced.Inc()
		before = append(before, accounting.AddNote{
			Ref: c.Ref, Key: "costs", Time: c.Recorded, Text: text.Line(fmt.Sprintf("not charged: %v; an operator can correct it", err), accounting.MaxText),
		})
	}
	for _, d := range bill.Discounts {
		after = append(after, accounting.Credit{
			ID: accounting.AdjustmentID(svc.Mint.New(tx.Now()).String()), Ref: c.Ref, Kind: accounting.EntryDiscount,
			Amounts: []accounting.Quantity{d.Off}, Reason: d.Name, By: TariffAuthor, Time: c.Recorded,
		})
	}
	return before, after
}

// TariffAuthor is by whose word the discounts of a tariff are given.
const TariffAuthor accounting.OwnerID = "tariff"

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
