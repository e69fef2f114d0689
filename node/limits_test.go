package node

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/accounting/costs"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/policy"
	"starling/node/problem"
	"starling/node/record"
	"starling/node/site"
	"starling/node/store"
)

func quantity(t testing.TB, name accounting.Resource, amount string, unit accounting.Unit) accounting.Quantity {
	t.Helper()
	q, err := accounting.NewQuantity(name, amount, unit)
	require.NoError(t, err)
	return q
}

func perCoreSecond(t testing.TB, price, currency string) accounting.CostModel {
	t.Helper()
	models, err := costs.New(costs.Config{Tariff: accounting.TariffConfig{Currency: currency, Rates: map[string]accounting.RateConfig{"core-seconds": {Price: price}}}})
	require.NoError(t, err)
	return models
}

func (w *world) allocateIn(owner accounting.Owner, limit accounting.Limit, amount string, unit accounting.Unit) record.AllocationAnswer {
	w.t.Helper()
	order := allocated(w.t, owner, limit, "0")
	order.Amount = quantity(w.t, accounting.Monetary, amount, unit)
	return w.allocate(order)
}

func (w *world) setRate(base accounting.Unit, price accounting.Decimal, quote accounting.Unit) {
	w.t.Helper()
	motion := accounting.Motion{Rate: &accounting.ExchangeRate{Base: base, Quote: quote, Price: price}}
	decision, err := w.Record.Approve(context.Background(), accountant, record.Proposal{Motion: motion})
	require.NoError(w.t, err)
	require.True(w.t, decision.InEffect, "a node by itself needs no second site")
}

// completeNext completes the next attempt, which uses 30 core-seconds.
func (w *world) completeNext() accounting.Ref {
	w.t.Helper()
	d := w.takeWork()
	_, err := w.complete(d, completion(d, despatch.Completed))
	require.NoError(w.t, err)
	return accounting.Ref(d.HistoryRef)
}

func (w *world) correctTo(ref accounting.Ref, coreSeconds string) []accounting.Quantity {
	w.t.Helper()
	order := accounting.Correct{Ref: ref, Resources: []accounting.Quantity{quantity(w.t, accounting.CoreSeconds, coreSeconds, "s")}, Reason: "a test"}
	answer, err := w.Record.Correct(context.Background(), accountant, order, "")
	require.NoError(w.t, err)
	return answer.Billed()
}

func (w *world) refusesFunds(caller identity.Caller, cores int64, why string) {
	w.t.Helper()
	set := w.ask(caller, request(cores))
	require.Empty(w.t, set.Offers)
	assert.True(w.t, says(set.Meta.Messages, store.MessageFunds, why), "%v", set.Meta.Messages)
}

func TestPromise4ALimitBindsAtASiteWithAnotherCurrency(t *testing.T) {
	w := newWorld(t, func(o *site.Options) { o.Costs = perCoreSecond(t, "2", "JPY") })
	w.setRate("eur", "100.0", "jpy")
	w.allocateIn(accounting.User("alice"), accounting.Hard, "1.5", "EUR")
	offer := w.offer(alice, request(1)) // a minute: 120 JPY
	assert.True(t, says(offer.Meta.Messages, ivoa.MessageExchange, "charged as 1.2 EUR"), "%v", offer.Meta.Messages)
	_, err := w.update(alice, offer, ivoa.SessionAccepted)
	require.NoError(t, err)
	w.refusesFunds(alice, 1, "can't pay 1.2 EUR")

	w.setRate("EUR", "", "JPY")
	w.crash()
	ref := w.completeNext()
	assert.Equal(t, "0.6", euros(w.budget(accounting.User("alice")).Charged), "at the rate of its acceptance")
	assert.Equal(t, []accounting.Quantity{quantity(t, accounting.Monetary, "0.3", "EUR")}, w.correctTo(ref, "15"))
	w.refusesFunds(alice, 1, "there is no exchange rate")
	w.audit()
}

func TestPromise4LimitsInTwoCurrenciesAreNotBypassed(t *testing.T) {
	w := newWorld(t)
	w.setRate("EUR", "2", "USD")
	programme := accounting.Owner{Kind: accounting.KindProgramme, ID: "surveys"}
	_, err := w.Record.Enrol(context.Background(), accountant, accounting.EnrolOwner{Owner: accounting.Proposal("P-7"), Parent: programme})
	require.NoError(t, err)
	w.allocateIn(accounting.Proposal("P-7"), accounting.Hard, "1000", "EUR")
	w.allocateIn(programme, accounting.Soft, "1000", "USD")
	offer := w.offer(onProposal("alice", "P-7"), request(1))
	assert.True(t, says(offer.Meta.Messages, store.MessageFunds, "only one currency"), "a soft limit warns: %v", offer.Meta.Messages)
	w.allocateIn(programme, accounting.Hard, "1", "USD")
	w.refusesFunds(onProposal("alice", "P-7"), 1, "proposal:P-7 in EUR, programme:surveys in USD")
}

func TestPromise4CoreHoursBind(t *testing.T) {
	w := newWorld(t)
	charged := func() string {
		list, _, err := w.Record.Budgets(context.Background(), operator, nil, accounting.BudgetFilter{Resource: accounting.CoreSeconds}, "", 0)
		require.NoError(t, err)
		return list[0].Describe(list[0].Charged)
	}
	w.allocateIn(accounting.User("alice"), accounting.Hard, "0.025", "core-hours")
	w.allocateIn(accounting.User("alice"), accounting.Hard, "0", "GPU-hours") // no reason to refuse work without GPUs
	w.refusesFunds(alice, 3, "can't pay 0.05 core-hours: of 0.025 core-hours allocated")
	w.accepted(alice, request(1))
	w.refusesFunds(alice, 1, "can't pay")
	ref := w.completeNext()
	assert.Equal(t, "0.008333 core-hours", charged())
	w.correctTo(ref, "36000")
	assert.NotEqual(t, "10 core-hours", charged(), "what exceeds the limit is unbilled")
	w.refusesFunds(alice, 1, "can't pay")
	w.audit()
}

func TestACorrectionIsPricedByTheTariffOfItsAttempt(t *testing.T) {
	w := newWorld(t, func(o *site.Options) { o.Costs = perCoreSecond(t, "0.01", "EUR") })
	w.accepted(alice, request(1))
	ref := w.completeNext()
	dearer := perCoreSecond(t, "1", "EUR")
	require.NoError(t, w.Reload(context.Background(), site.Terms{Policy: w.site.Policy(), Costs: dearer, Capacity: w.site.Capacity(), Scheduling: w.site.Scheduling()}))
	assert.Equal(t, []accounting.Quantity{quantity(t, accounting.Monetary, "0.15", "EUR")}, w.correctTo(ref, "15"))

	order := accounting.Correct{Ref: ref, Tariff: "unknown", Reason: "a test"}
	_, err := w.Record.Correct(context.Background(), accountant, order, "")
	assert.Equal(t, problem.CodeConflict, code(t, err))
	assert.ErrorContains(t, err, "--tariff "+string(dearer.Hash()))
	w.audit()
}

func TestASiteCanRequireAnAllocation(t *testing.T) {
	strict, err := policy.New(policy.Config{RequireAllocation: true})
	require.NoError(t, err)
	w := newWorld(t, func(o *site.Options) { o.Policy = strict })
	w.refusesFunds(alice, 1, "runs no work without an allocation, and user:alice has none")
	w.allocateIn(accounting.User("alice"), accounting.Hard, "10", "GPU-hours")
	w.refusesFunds(alice, 1, "runs no work without an allocation")
	w.allocateIn(accounting.User("alice"), accounting.Soft, "10", "core-hours")
	w.accepted(alice, request(1))
}

func TestAllocateWarnsOfWhatMayNotBeMeant(t *testing.T) {
	w := newWorld(t)
	opaque := alice
	opaque.User, opaque.Subject.FullName = "7f3a-19", "Alice Liddell"
	w.accepted(opaque, request(1))
	w.completeNext()
	assert.Equal(t, []string{"nobody has seen user:alice yet: it has had no job, and isn't enrolled. Did you mean user:7f3a-19 (Alice Liddell)?"},
		w.allocateIn(accounting.User("alice"), accounting.Hard, "5", "EUR").Messages)
	known := w.allocateIn(accounting.User("7f3a-19"), accounting.Hard, "5", "EUR")
	assert.Empty(t, known.Messages)
	assert.Equal(t, "Alice Liddell", known.Budget.OwnerName)

	order := allocated(t, accounting.User("7f3a-19"), accounting.Hard, "5")
	order.Period = accounting.PeriodAt(w.site.Now().Time())
	w.allocate(order) // her limits need a period in common
	order.Amount = quantity(t, "", "5", "core-hours")
	assert.Contains(t, w.allocate(order).Messages[0], "0.008333 core-hours were used")
}

func TestAProposalsMembersSeeAndDisputeWhatItPaid(t *testing.T) {
	w, ctx := newWorld(t), context.Background()
	w.accepted(onProposal("alice", "P-7"), request(1))
	ref, err := identity.ParseUUID(string(w.completeNext()))
	require.NoError(t, err)
	paid := func(caller identity.Caller) int {
		use, err := w.Record.Use(ctx, caller, nil, accounting.UseFilter{Owner: accounting.Proposal("P-7")})
		require.NoError(t, err)
		return len(use.Charges)
	}
	member, stranger := onProposal("bob", "P-7"), onProposal("carol", "P-8")
	assert.Equal(t, 1, paid(member))
	assert.Zero(t, paid(stranger))
	_, err = w.Record.Dispute(ctx, stranger, ref, "why not")
	assert.Equal(t, problem.CodeNotFound, code(t, err))
	_, err = w.Record.Dispute(ctx, auditor, ref, "why not")
	assert.Equal(t, problem.CodeForbidden, code(t, err))
	dispute, err := w.Record.Dispute(ctx, member, ref, "it hung")
	require.NoError(t, err)
	assert.Equal(t, accounting.Proposal("P-7"), dispute.Payer)
	_, err = w.Record.AnswerDispute(ctx, member, ref, "never mind")
	assert.Equal(t, problem.CodeForbidden, code(t, err))
}

func TestAJobIsChargedByTheTariffOfItsOffer(t *testing.T) {
	euros := func(amount string) []accounting.Quantity {
		return []accounting.Quantity{quantity(t, accounting.Monetary, amount, "EUR")}
	}
	w := newWorld(t, func(o *site.Options) { o.Costs = perCoreSecond(t, "0.01", "EUR") })
	w.accepted(alice, request(1))
	offer := w.offer(alice, request(1))
	w.reloadTariff("1", "GBP")
	assert.Equal(t, euros("0.15"), w.correctTo(w.completeNext(), "15"), "after a reload")
	_, err := w.update(alice, offer, ivoa.SessionAccepted)
	require.NoError(t, err)

	w.stop()
	w.start()
	w.register()
	assert.Equal(t, euros("0.15"), w.correctTo(w.completeNext(), "15"), "after a restart")

	w.accepted(alice, request(1))
	assert.Equal(t, []accounting.Quantity{quantity(t, accounting.Monetary, "15", "GBP")}, w.correctTo(w.completeNext(), "15"), "a new job")
	w.audit()
}
