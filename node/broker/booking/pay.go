package booking

import (
	"cmp"
	"slices"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/billing"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// A Payment is a hold that the funds allow. Nothing has changed until it is applied to its job and recorded: a transaction
// that has written can't refuse any more, and its caller may yet find no slot.
type Payment struct {
	svc      *Service
	occasion Occasion
	funds    billing.Funds
	verdict  billing.Verdict
	tariff   accounting.TariffHash
	hold     identity.UUID        // zero: the one that the job names already
	voids    []accounting.Command // of the holds that it replaces
	draws    []accounting.Draw
	left     []store.Allowance
}

// Pay works out the hold for the plan that a job is to have: a new one, or for an extension one more. A job that is
// amended while it has none is only weighed. The error is a *billing.Lacking, or says which limit forbids the hold.
func (svc *Service) Pay(tx *engine.Tx, s, planned *store.Session, f billing.Funds, o Occasion) (p Payment, err error) {
	p = Payment{svc: svc, occasion: o, funds: f, tariff: planned.Tariff}
	if o == Extension {
		p.verdict = svc.billing.WeighAdded(tx, f, s, planned)
	} else {
		p.verdict = svc.billing.Weigh(tx, f, planned)
	}
	if (o == Change || o == Extension) && s.Times.Unpaid && p.verdict.Short == nil {
		return Payment{}, nil
	}
	if o == Change {
		p.voids = svc.billing.VoidHold(s, tx.Now())
	}
	if o != Acceptance {
		p.hold = svc.Mint.New(tx.Now())
	}
	p.draws, p.left, err = svc.billing.Draw(tx, f, p.verdict)
	return p, err
}

// Apply notes the hold in the caller's own copy of its job.
func (p Payment) Apply(s *store.Session, now scheduling.Instant) {
	switch {
	case p.svc == nil:
	case p.occasion == Extension:
		s.Added = append(slices.Clone(s.Added), p.hold)
	default:
		s.Times.Unpaid, s.Times.Hold = false, cmp.Or(p.hold, s.Times.Hold)
		s.Period, s.Billing, s.Tariff = p.verdict.Period, p.verdict.Terms, p.tariff
		s.Owners.Programme = p.funds.Owners.Programme
		s.Owners.TAG = p.funds.Owners.TAG
		s.Owners.CountsMember = p.funds.Owners.CountsMember
	}
	if p.verdict.Overdrawn != nil {
		s.Messages = store.RestateMessage(s.Messages, p.verdict.Overdrawn.Message(now, ivoa.LevelWarn))
	}
}

// Record places the hold of a job to which it has been applied, and spends the allowances.
func (p Payment) Record(tx *engine.Tx, s *store.Session) {
	if p.svc == nil {
		return
	}
	hold := p.svc.billing.PlaceHold(s, p.verdict.Estimate, p.draws, p.funds, tx.Now())
	if p.occasion == Extension {
		hold.Hold = accounting.HoldID(p.hold.String())
	}
	p.svc.billing.KeepAllowances(tx, p.left...)
	p.svc.billing.KeepTariff(tx)
	tx.Record(append(p.voids, hold)...)
}

// DropHold gives back the holds of a job that goes on, so that its next start needs a new one. paid is what that is less
// by. The holds are voided and not posted, since the record takes a job whose hold is posted for ended.
func (svc *Service) DropHold(tx *engine.Tx, s *store.Session, paid []accounting.Quantity) *store.Session {
	tx.Record(svc.billing.VoidHold(s, tx.Now())...)
	return tx.Change(s, func(s *store.Session) {
		s.Times.Unpaid, s.Times.Unweighed = true, false
		s.Times.Paid, s.Added = paid, nil
	})
}
