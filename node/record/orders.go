package record

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/feature"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/billing"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
)

// What operators and accountants order of the ledger: allocations, corrections,
// discounts and refunds. The answer is given when the record has decided, and is
// durable. With a key, the same caller's same order again changes nothing and
// says so; another order under that key is a conflict.

// AllocationAnswer is an allocation as it was made, and where its budget stands
// with it.
type AllocationAnswer struct {
	accounting.Allocate
	Budget    accounting.Budget `json:"budget"`
	Duplicate bool              `json:"duplicate,omitempty"`
	// Unconfirmed are the sites where it may not bind yet.
	Unconfirmed []accounting.NodeName `json:"unconfirmed,omitempty"`
	// Messages say why it may not do what was meant.
	Messages []string `json:"messages,omitempty"`
}

// Allocate grants, raises or lowers what an owner may be charged. Of the order
// the broker fills in who, where, when and the id; where the start and end of
// the period are left out, they are those that the budget has, or those of the
// semester that the period is named for. It answers when every site that can be reached has the limit.
func (svc *Service) Allocate(ctx context.Context, caller identity.Caller, order accounting.Allocate, key string) (AllocationAnswer, error) {
	var answer AllocationAnswer
	var invalid error
	order.Amount, invalid = svc.limited(ctx, order)
	did, err := svc.mayAllocate(ctx, caller, order)
	if err = firstProblem(err, cmp.Or(svc.requireFor(order), invalid)); err != nil {
		return answer, err
	}
	order.ID, order.Node = svc.orderID(caller, key), accounting.NodeName(svc.Name)
	order.By, order.Time = accounting.OwnerID(caller.User), accounting.Instant(svc.Now())
	asked := order
	if order.Start == 0 || order.End == 0 {
		start, end, err := svc.spanOf(ctx, order.Budget().Allocation())
		if err != nil {
			return answer, err
		}
		order.Start, order.End = cmp.Or(order.Start, start), cmp.Or(order.End, end)
	}
	var warnings []string
	if err := svc.onRecord(ctx, func(view accounting.View) (err error) {
		order.State, err = svc.stateFor(view, order)
		if err != nil || order.Owner.Kind == accounting.KindMember { // her limit has the period, the dates and the unit of an allocation
			return err
		}
		warnings, err = svc.warnings(view, audit.Asker(caller), order)
		return cmp.Or(err, ledger.CheckAllocation(view, order))
	}); err != nil {
		return answer, err
	}
	duplicate, err := svc.order(ctx, did, order, order.ID, adviceFor(key))
	if problem.Is(err, problem.CodeConflict) { // another site may have granted first, just now
		order.Start, order.End, order.State = asked.Start, asked.End, asked.State
		err = cmp.Or(svc.route(ctx, order), err)
	}
	if err != nil {
		return answer, err
	}
	answer = AllocationAnswer{Allocate: order, Duplicate: duplicate, Messages: warnings, Unconfirmed: svc.Record.Spread(ctx)}
	answer.Messages = append(answer.Messages, warnOfUnconfirmed(answer.Unconfirmed)...)
	err = svc.Record.View(ctx, func(view accounting.View) (err error) {
		answer.Budget, err = ledger.FindBudget(view, order.Budget())
		ledger.Label(view, &answer.Budget)
		return err
	})
	if _, user, _ := order.Owner.SplitMember(); answer.Budget.Unseen {
		answer.Messages = append(answer.Messages, accounting.UnseenWarning(user, order.By))
	}
	answer.Messages = append(answer.Messages, warnOfHolds(answer.Budget)...)
	return answer, err
}

func warnOfUnconfirmed(sites []accounting.NodeName) []string {
	if len(sites) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("not confirmed by %s (unreachable, or of an older release): the limit binds there once the record arrives", accounting.JoinNames(sites))}
}

// requireFor refuses an allocation that the log can't take yet.
func (svc *Service) requireFor(order accounting.Allocate) error {
	switch {
	case order.Owner.Kind == accounting.KindMember:
		return svc.Require(feature.MemberLimits, "a member's limit")
	case order.Total:
		return svc.Require(feature.AllocationTables, "an allocation that states a total")
	}
	return nil
}

// limited is the amount of an allocation as it is charged. What was allocated in any other way can
// still be taken back.
func (svc *Service) limited(ctx context.Context, order accounting.Allocate) (accounting.Quantity, error) {
	err := svc.onRecord(ctx, func(view accounting.View) (err error) {
		order.Amount, err = svc.limitedIn(view, order)
		return err
	})
	return order.Amount, err
}

func (svc *Service) limitedIn(view accounting.View, order accounting.Allocate) (accounting.Quantity, error) {
	var err error
	if order.Amount, err = svc.withUnit(order.Amount); err != nil {
		return order.Amount, err
	}
	var rates []accounting.RecordedRate
	there, err := ledger.FindBudget(view, order.Budget().Allocation())
	if err == nil && order.Amount.Name == accounting.Monetary {
		rates, err = ledger.Rates(view)
	}
	if err != nil || order.Amount.Amount <= 0 && there.Limit != accounting.Unlimited {
		return order.Amount, err
	}
	var rated []accounting.Unit
	if there.Limit != accounting.Unlimited && there.Resource == accounting.Monetary && accounting.IsCurrency(there.Unit) {
		rated = append(rated, there.Unit) // accepted jobs keep their currency when their site changes to another
	}
	for _, rate := range rates {
		rated = append(rated, rate.Base, rate.Quote)
	}
	return svc.billing.Limited(order.Amount, rated)
}

// spanOf is when a budget's period starts and ends.
func (svc *Service) spanOf(ctx context.Context, id accounting.BudgetID) (start, end accounting.Instant, err error) {
	err = svc.onRecord(ctx, func(view accounting.View) error {
		budget, err := ledger.FindBudget(view, id)
		start, end = budget.Start, budget.End
		return err
	})
	if err != nil || end != 0 {
		return start, end, err
	}
	from, until, known := id.Period.Semester()
	if !known {
		return 0, 0, &problem.Problem{Code: problem.CodeInvalid, Field: "/start", Detail: fmt.Sprintf(
			"period %q is no semester such as 2026B, and new: say when it starts and ends", id.Period)}
	}
	return accounting.At(from), accounting.At(until), nil
}

// Correct replaces what a completed attempt is said to have used. The broker
// evaluates what that costs, at the attempt's times and by its tariff and exchange rate,
// and fills in the rest. The order may name another tariff.
func (svc *Service) Correct(ctx context.Context, caller identity.Caller, order accounting.Correct, key string) (CompletionAnswer, error) {
	ref, invalid := parseRef(&order.Ref)
	did, err := svc.mayJudge(ctx, caller, audit.ActionCorrect, "attempt:"+string(order.Ref), order)
	if err = firstProblem(err, invalid); err != nil {
		return CompletionAnswer{}, err
	}
	entry, err := svc.entryOnRecord(ctx, ref)
	if err != nil {
		return CompletionAnswer{}, err
	}
	order.ID, order.By, order.Time = svc.orderID(caller, key), accounting.OwnerID(caller.User), accounting.Instant(svc.Now())
	if err := svc.price(ctx, &order, entry); err != nil {
		return CompletionAnswer{}, err
	}
	return svc.adjust(ctx, did, order, order.ID, ref, key)
}

// Credit gives back, as a discount or a refund, what an attempt was charged.
func (svc *Service) Credit(ctx context.Context, caller identity.Caller, order accounting.Credit, key string) (CompletionAnswer, error) {
	ref, invalid := parseRef(&order.Ref)
	did, err := svc.mayJudge(ctx, caller, audit.ActionCredit, "attempt:"+string(order.Ref), order)
	if err = firstProblem(err, invalid); err != nil {
		return CompletionAnswer{}, err
	}
	entry, err := svc.entryOnRecord(ctx, ref)
	if err != nil {
		return CompletionAnswer{}, err
	}
	for i, q := range order.Amounts {
		if order.Amounts[i], err = svc.withUnit(inCurrencyOf(entry, q)); err != nil {
			return CompletionAnswer{}, err
		}
	}
	order.ID, order.By, order.Time = svc.orderID(caller, key), accounting.OwnerID(caller.User), accounting.Instant(svc.Now())
	return svc.adjust(ctx, did, order, order.ID, ref, key)
}

// Enrol gives an owner a name or a place in the tree, and keeps what the order doesn't name. An order that names neither
// takes the owner out of its parent.
func (svc *Service) Enrol(ctx context.Context, caller identity.Caller, order accounting.EnrolOwner) (accounting.OwnerRecord, error) {
	var none, known accounting.OwnerRecord
	svc.refresh(ctx)
	if err := svc.onRecord(ctx, func(view accounting.View) (err error) {
		known, err = ledger.FindOwner(view, order.Owner)
		return err
	}); err != nil && !problem.Is(err, problem.CodeNotFound) {
		return none, err
	}
	if order.Name != "" || !order.Parent.IsZero() || order.Investigator != nil { // before it is passed on, since a site of an older release keeps nothing
		order.Name, order.Parent = cmp.Or(order.Name, known.Name), cmp.Or(order.Parent, known.Parent)
	}
	order.By, order.Time = accounting.OwnerID(caller.User), accounting.Instant(svc.Now())
	did, err := svc.mayJudge(ctx, caller, audit.ActionEnrol, order.Owner.String(), order)
	if err == nil && order.Investigator != nil {
		err = svc.Require(feature.Investigators, "a proposal's investigator")
	}
	if err != nil {
		return none, err
	}
	if err := svc.onRecord(ctx, func(view accounting.View) error { return ledger.CheckEnrolment(view, order) }); err != nil {
		return none, err
	}
	order.Name = cmp.Or(order.Name, known.Name)
	if err := svc.record(ctx, did, order, "give it again to learn what came of it"); err != nil {
		return none, err
	}
	svc.Record.Spread(ctx) // the limits of its new parent bind from now on
	return accounting.OwnerRecord{Owner: order.Owner, Name: order.Name, Parent: order.Parent, Investigator: *cmp.Or(order.Investigator, &known.Investigator)}, nil
}

// Revoke records that a node's certificate is good for nothing any more. The nodes'
// cluster enforces it. It is for when TakesApprovals is false.
func (svc *Service) Revoke(ctx context.Context, caller identity.Caller, order accounting.RevokeCertificate) error {
	did, err := svc.mayOperate(caller, audit.ActionRevoke, "certificate:"+string(order.Fingerprint))
	if err != nil {
		return err
	}
	order.By, order.Time = accounting.OwnerID(caller.User), accounting.Instant(svc.Now())
	return svc.record(ctx, did, order, "nothing more need be done for that")
}

// withUnit fills in what may be left out of an amount: money is meant, and what
// this site charges in. Core-hours and GPU-hours become seconds.
func (svc *Service) withUnit(q accounting.Quantity) (accounting.Quantity, error) {
	q, err := accounting.ReadHours(q)
	if err != nil {
		return q, &problem.Problem{Code: problem.CodeInvalid, Field: "/amount/unit", Detail: err.Error()}
	}
	if q.Name == "" {
		q.Name = accounting.Monetary
	}
	if q.Unit == "" {
		q.Unit = accounting.Unit(billing.UnitOf(svc.Costs(), store.CostType(q.Name)))
	}
	return q, nil
}

// inCurrencyOf reads money without a unit as that of an attempt's charge.
func inCurrencyOf(entry accounting.HistoryEntry, q accounting.Quantity) accounting.Quantity {
	for _, billed := range entry.Billed() {
		if billed.Name == accounting.Monetary && cmp.Or(q.Name, billed.Name) == billed.Name && (q.Unit == "" || strings.EqualFold(string(q.Unit), string(billed.Unit))) {
			q.Unit = billed.Unit
		}
	}
	return q
}

// parseRef reads the attempt that an order names, and spells it canonically.
func parseRef(text *accounting.Ref) (identity.UUID, error) {
	ref, err := identity.ParseUUID(string(*text))
	if err != nil {
		return ref, &problem.Problem{Code: problem.CodeInvalid, Field: "/historyRef", Detail: err.Error()}
	}
	*text = accounting.Ref(ref.String())
	return ref, nil
}

// firstProblem prefers a refusal to what is invalid, and that to any other error.
func firstProblem(err, invalid error) error {
	if problem.Is(err, problem.CodeForbidden) {
		return err
	}
	return cmp.Or(invalid, err)
}

// orderID names an order: by the caller's key, so that the same again has the
// same name, or else anew.
func (svc *Service) orderID(caller identity.Caller, key string) accounting.AdjustmentID {
	if key == "" {
		return accounting.AdjustmentID(svc.Mint.New(svc.Now()).String())
	}
	return accounting.DeriveID("order\x00" + caller.User + "\x00" + key)
}

// adjust makes an adjustment and answers with the history entry that it is of.
func (svc *Service) adjust(ctx context.Context, did audit.Event, order accounting.Command, id accounting.AdjustmentID, ref identity.UUID, key string) (CompletionAnswer, error) {
	duplicate, err := svc.order(ctx, did, order, id, adviceFor(key))
	if err != nil {
		return CompletionAnswer{}, err
	}
	entry, err := svc.entryOnRecord(ctx, ref)
	return CompletionAnswer{HistoryEntry: entry, Duplicate: duplicate}, err
}

// adviceFor says what to do if it isn't known yet what came of an order with some key.
func adviceFor(key string) string {
	if key == "" {
		return "do not give it again: without an Idempotency-Key it would be done twice"
	}
	return "ask again, at any node, with the same Idempotency-Key to learn what came of it"
}

// order records an adjustment. That it would be refused is found out before it
// is written; that another has come before it, afterwards.
func (svc *Service) order(ctx context.Context, did audit.Event, c accounting.Command, id accounting.AdjustmentID, advice string) (duplicate bool, err error) {
	var result accounting.Result
	try := func(view accounting.View) (err error) {
		result, err = ledger.Try(view, c)
		return err
	}
	if err := svc.onRecord(ctx, try); err != nil || result.Duplicate {
		return result.Duplicate, err
	}
	if err := svc.record(ctx, did, c, advice); err != nil {
		return false, err
	}
	made := false
	if err := svc.Record.View(ctx, func(view accounting.View) error {
		made = ledger.Adjusted(view, id)
		return nil
	}); err != nil || made {
		return false, err
	}
	if err := svc.onRecord(ctx, try); err != nil {
		return false, err
	}
	return false, problem.New(problem.CodeConflict, "another order came first; try again")
}

// record writes a command, and who gave it, and waits until it is applied. Where that takes too
// long, the caller is advised what to do.
func (svc *Service) record(ctx context.Context, did audit.Event, c accounting.Command, advice string) error {
	if err := c.Validate(); err != nil {
		return &problem.Problem{Code: problem.CodeInvalid, Detail: err.Error()}
	}
	if err := svc.Engine.Writable(); err != nil {
		return err
	}
	if err := svc.requireSecondSite(ctx, did, c); err != nil {
		return err
	}
	if err := svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		tx.Record(c, svc.audit.Allowed(did))
		return nil
	}); err != nil {
		return err
	}
	if err := svc.billing.CatchUp(ctx, site.RecordPatience); err != nil {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		return &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: 5 * time.Second, Detail: fmt.Sprintf(
			"the order is written and will be carried out once the record gets on, unless something else forbids it by then; for now, %s; %s", svc.billing.WhyBehind(err), advice)}
	}
	return nil
}

// CompletionAnswer is the history entry of a completed attempt. Duplicate says
// that this very completion had been taken before.
type CompletionAnswer struct {
	accounting.HistoryEntry
	Duplicate bool `json:"duplicate,omitempty"`
	// Messages say what of the report comes to nothing, and why.
	Messages []string `json:"messages,omitempty"`
}
