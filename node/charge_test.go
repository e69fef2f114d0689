package node

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	pricing "starling/accounting/costs"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/site"
)

// priced gives a world's broker cost models.
func priced(t *testing.T, c pricing.Config) func(*site.Options) {
	c.Tariff.Currency = "EUR"
	models, err := pricing.New(c)
	require.NoError(t, err)
	return func(o *site.Options) { o.Costs = models }
}

func textsOf(s *ivoa.Session) (texts []string) {
	for _, m := range s.Meta.Messages {
		texts = append(texts, m.Text)
	}
	return texts
}

// Promise 3, where the price is unknown: the record of work done is kept, with a
// note, and charged nothing.
func TestPromise3WhatCannotBePricedIsRecordedAndNoted(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, priced(t, pricing.Config{Models: []pricing.ModelConfig{
			{Name: "broken", Cost: `usage["core-seconds"] / session.gpus`},
			{Name: "water", Resource: "water", Unit: "l", Cost: `hours * 60.0`},
		}}))
		offered := w.offer(alice, request(2))
		assert.Contains(t, textsOf(offered)[2], "test can't give the full price")
		_, err := w.update(alice, offered, ivoa.SessionAccepted)
		require.NoError(t, err)
		d := w.takeWork()
		_, err = w.report(d, despatch.ActionStarted, "run")
		require.NoError(t, err)
		time.Sleep(30 * time.Second)
		answer, err := w.complete(d, completion(d, despatch.Completed))
		require.NoError(t, err)
		entry, err := w.Record.HistoryEntry(context.Background(), alice, nil, ref(t, d))
		require.NoError(t, err)
		require.Len(t, entry.Notes, 1)
		assert.Contains(t, entry.Notes[0].Text, "not charged: monetary can't be charged: model broken: the result is +Inf")
		assert.Equal(t, answer.Resources, entry.Resources)
		assert.Equal(t, []accounting.Quantity{{Name: "water", Amount: 500_000, Unit: "l"}}, entry.Charges)
		w.audit()
	})
}

func TestADiscountIsSaidWithTheOfferAndALineOfItsOwnInTheEnd(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, priced(t, pricing.Config{
			Models:    []pricing.ModelConfig{{Name: "flat", Cost: `session.user == "alice" ? 4.0 : 8.0`}},
			Discounts: []pricing.DiscountConfig{{Name: "friends", Owner: accounting.User("alice"), Percent: "25"}},
		}))
		cost := w.offer(bob, request(1)).Costs[0].(*ivoa.FloatCost)
		assert.InDelta(t, 8, *cost.Max, 0)
		offered := w.offer(alice, request(1))
		cost = offered.Costs[0].(*ivoa.FloatCost)
		assert.InDelta(t, 3, *cost.Max, 0)
		assert.Contains(t, textsOf(offered), "discount friends: 1 EUR off, already included in the price")

		_, err := w.update(alice, offered, ivoa.SessionAccepted)
		require.NoError(t, err)
		d := w.takeWork()
		_, err = w.complete(d, completion(d, despatch.Completed))
		require.NoError(t, err)
		entry, err := w.Record.HistoryEntry(context.Background(), alice, nil, ref(t, d))
		require.NoError(t, err)
		euros := func(n accounting.Amount) []accounting.Quantity {
			return []accounting.Quantity{{Name: accounting.Monetary, Amount: n * 1_000_000, Unit: "EUR"}}
		}
		assert.Equal(t, euros(4), entry.Charges)
		require.Len(t, entry.Adjustments, 1)
		assert.Equal(t, accounting.EntryDiscount, entry.Adjustments[0].Kind)
		assert.Equal(t, "friends", entry.Adjustments[0].Reason)
		assert.Equal(t, euros(1), entry.Adjustments[0].Amounts)
		statement, err := w.Record.Statement(context.Background(), alice, nil, accounting.StatementFilter{Owner: accounting.User("alice"), Period: entry.Period}, "", 0)
		require.NoError(t, err)
		assert.Equal(t, accounting.Decimal("3"), statement.Totals[1].Charged)
		assert.Equal(t, accounting.Decimal("3"), statement.Totals[1].Estimated)
		w.audit()
	})
}

// A user reads what is too dear in words, with its unit.
func TestANoForTheCostSaysItInWords(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, priced(t, pricing.Config{Models: []pricing.ModelConfig{{Name: "flat", Cost: `4.0`}}}))
		for kind, want := range map[string]string{
			ivoa.CostMonetary:  "test: the cost (EUR) would be 4, more than 1 (what --max-cost leaves)",
			"urn:example:gold": "test: this site quotes no gold, which the request limits to 1",
		} {
			set := w.ask(alice, request(1, func(r *ivoa.ExecutionRequest) {
				limit := ivoa.NewFloatCost(kind, 1)
				limit.Min = nil
				r.Costs = append(r.Costs, limit)
			}))
			require.Equal(t, ivoa.No, set.Result)
			require.Len(t, set.Meta.Messages, 1)
			assert.Equal(t, want, set.Meta.Messages[0].Text)
			assert.Equal(t, kind, set.Meta.Messages[0].Values["urn"])
		}
	})
}

// The times of bands are told to the scheduler, so that it looks there.
func TestBandsOfAModelMakeCheaperOffers(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, priced(t, pricing.Config{Models: []pricing.ModelConfig{{
			Name: "daily", Cost: `session.cores * 2.0`,
			Bands: []pricing.BandConfig{{Hours: accounting.Hours{From: "06:00", To: "08:00"}, Cost: `session.cores * 1.0`}},
		}}}))
		set := w.ask(alice, request(2))
		require.Equal(t, ivoa.Yes, set.Result)
		require.Len(t, set.Offers, 2)
		assert.Contains(t, textsOf(set.Offers[1])[0], "T06:00:00.000Z, at a lower price")
		assert.InDelta(t, 2, *set.Offers[1].Costs[0].(*ivoa.FloatCost).Max, 0)

		assert.NotContains(t, strings.Join(textsOf(set.Offers[1]), "\n"), "if accepted now")
		accepted, err := w.update(alice, set.Offers[1], ivoa.SessionAccepted)
		require.NoError(t, err)
		assert.Equal(t, set.Offers[1].Schedule, accepted.Schedule, "it waits for what it was promised, though nothing else runs")
	})
}

// Where the price falls while a session runs, each hour that it begins sooner would be a dearer one.
func TestNobodyPaysMoreForBeginningSooner(t *testing.T) {
	for _, tt := range []struct {
		name          string
		before, after string        // the price by the hour, until 06:00 and from then on
		sooner        time.Duration // than it was to begin, when there is room earlier
		asked         time.Duration // after midnight, when the price changes, too
	}{
		{"it would cost more", `hours * 2.0`, `hours * 1.0`, 0, 0},
		{"it would cost more, and it is past midnight", `hours * 2.0`, `hours * 1.0`, 0, time.Minute},
		{"it costs less", `hours * 1.0`, `hours * 2.0`, 4 * time.Hour, 0},
		{"it costs less, and it is past midnight", `hours * 1.0`, `hours * 2.0`, 4 * time.Hour, time.Minute},
		{"it costs the same", `hours * 1.0`, `hours * 1.0`, 4 * time.Hour, time.Minute},
	} {
		t.Run(tt.name, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := newWorld(t, priced(t, pricing.Config{Models: []pricing.ModelConfig{{
					Name: "daily", Cost: tt.before, Bands: []pricing.BandConfig{{Hours: accounting.Hours{From: "06:00", To: "00:00"}, Cost: tt.after}},
				}}}))
				lasting := func(duration string) *ivoa.ExecutionRequest {
					return request(8, func(r *ivoa.ExecutionRequest) { r.Schedule.Requested.Duration = duration })
				}
				time.Sleep(tt.asked)
				w.accepted(bob, lasting("PT4H"))
				waits := w.accepted(alice, lasting("PT6H"))
				planned := startOf(t, waits)
				offered := *waits.Costs[0].(*ivoa.FloatCost).Max

				first := w.takeWork()
				time.Sleep(10 * time.Second)
				_, err := w.complete(first, completion(first, despatch.Completed))
				require.NoError(t, err)
				time.Sleep(time.Second)
				waits = w.session(waits)
				assert.Equal(t, tt.sooner, planned.Sub(startOf(t, waits)).Round(time.Minute))
				assert.LessOrEqual(t, *waits.Costs[0].(*ivoa.FloatCost).Max, offered+1e-6)
			})
		})
	}
}

func TestAnExplanationDoesNotCountASuspensionAsRunTime(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		job := w.submitted(alice, request(2))
		d := w.takeWork()
		time.Sleep(10 * time.Second)
		done := completion(d, despatch.Completed)
		done.Resources = []despatch.Resource{{Name: "core-seconds", Amount: "6", Unit: "s"}}
		_, err := w.complete(d, done)
		require.NoError(t, err)
		told, err := w.Explain.Explanation(t.Context(), alice, id(t, job))
		require.NoError(t, err)
		var reasons []string
		for _, chapter := range told.Chapters {
			for _, reason := range chapter.Reasons {
				reasons = append(reasons, reason.Text)
			}
		}
		assert.Contains(t, reasons, "it ran for 3s, as measured by its executor")
	})
}

func TestPromise4AHardLimitBindsWhereCPUTimeIsPriced(t *testing.T) {
	w := newWorld(t, priced(t, pricing.Config{Tariff: accounting.TariffConfig{Rates: map[string]accounting.RateConfig{"cpu-seconds": {Price: "0.01"}}}}))
	assert.InDelta(t, 1.2, *w.offer(bob, request(2)).Costs[0].(*ivoa.FloatCost).Max, 1e-9)
	w.allocateIn(accounting.User("alice"), accounting.Hard, "1", "EUR")
	w.refusesFunds(alice, 2, "can't pay 1.2 EUR")
}
