package record

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/accounting"
)

const day = accounting.Instant(24 * time.Hour / time.Millisecond)

var december = accounting.At(time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC))

func coreHours(n float64) accounting.Total {
	q, _ := accounting.NewQuantity(accounting.CoreSeconds, "3600", accounting.Seconds)
	return accounting.TotalOf(accounting.Amount(n * float64(q.Amount)))
}

// budgetOf is 2,000 core-hours of P-7 until the end of January.
func budgetOf(used float64, edits ...func(*accounting.Budget)) accounting.Budget {
	b := accounting.Budget{
		BudgetID: accounting.BudgetID{Owner: accounting.Proposal("P-7"), Period: "2026B", Resource: accounting.CoreSeconds, Unit: accounting.Seconds},
		Limit:    accounting.Hard, Start: december - 100*day, End: december + 62*day, Allocated: coreHours(2000), Charged: coreHours(used), Entrusted: coreHours(243),
	}
	for _, edit := range edits {
		edit(&b)
	}
	return b
}

func endingIn(days accounting.Instant) func(*accounting.Budget) {
	return func(b *accounting.Budget) { b.End = december + days*day }
}

func ofBen(b *accounting.Budget) {
	b.Owner, b.Allocated = accounting.Member("P-7", "ben"), coreHours(100)
}

func TestTheAnswerSaysWhatIsUsedAndUntilWhen(t *testing.T) {
	const first = "P-7 has used 412 of 2,000 core-hours (21 %), until 31 January."
	fresh, ended := budgetOf(412.3), budgetOf(1999.9, endingIn(0))
	for want, budgets := range map[string][]accounting.Budget{
		first: {ended, fresh},
		first + " Unfinished jobs hold another 0.123.":             {budgetOf(412, func(b *accounting.Budget) { b.Held = coreHours(0.12345) })},
		first + " At the present rate it runs out on 21 December.": {budgetOf(412, func(b *accounting.Budget) { b.RunsOut = december + 20*day })},
		first + " At the present rate it lasts.":                   {budgetOf(412, func(b *accounting.Budget) { b.RunsOut = b.End })},
		first + " That is the most used of 4 allocations.":         {budgetOf(1), budgetOf(2), fresh, budgetOf(3)},

		"ben in P-7 has used 100 of 100 core-hours (100 %), until 31 January. Jobs that need it are refused; ask a manager for more. " + first: {fresh, budgetOf(100, ofBen)},
		"P-7 has used 2,100 of 2,000 core-hours (105 %), until 31 January. The limit is soft, so jobs still run.": {
			budgetOf(2100, func(b *accounting.Budget) { b.Limit = accounting.Soft }),
		},
		"P-7 has used 2,000 of 2,000 core-hours (99 %), which ended on 30 November. Jobs that need it are refused; ask an accountant for a new allocation.": {ended},
		"P-7 has used 0 of 2,000 core-hours (0 %), from 1 February until 31 July 2027.": {
			budgetOf(0, endingIn(243), func(b *accounting.Budget) { b.Start = december + 62*day }),
		},
		"No allocation was found. You need an allocation only if a site asks for it; an accountant can then grant it.": {
			budgetOf(9, func(b *accounting.Budget) { b.Limit = accounting.Unlimited }),
		},
	} {
		assert.Equal(t, want, WhatIsLeft(BalancesOf(budgets, december), december))
	}
}

func TestAnAllocationWarnsWhenItIsNearlyUsedOrOver(t *testing.T) {
	next := budgetOf(0, func(b *accounting.Budget) { b.Period, b.Start = "next", december+14*day })
	for want, budgets := range map[string][]accounting.Budget{
		"": {budgetOf(1580, endingIn(15)), budgetOf(2000, endingIn(0))},
		"P-7 has used 1,600 of 2,000 core-hours (80 %), until 14 December":  {budgetOf(1600, endingIn(14)), next},
		"ben in P-7 has used 90 of 100 core-hours (90 %), until 31 January": {budgetOf(90), budgetOf(90, ofBen)},
		"the allocation of P-7 in core-hours ends on 14 December":           {budgetOf(0, endingIn(14)), budgetOf(0, endingIn(14), ofBen)},
	} {
		got := ""
		for _, a := range alertsOf(budgets, december) {
			got += a.text
		}
		assert.Equal(t, want, got)
	}
}
