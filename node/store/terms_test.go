package store

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"starling/accounting"
)

func eur(value float64) []accounting.Quantity {
	if value == 0 {
		return nil
	}
	return []accounting.Quantity{NewQuantity(accounting.Monetary, value, "EUR")}
}

func TestRoomIsTheLimitAndTheExtraLessTheSum(t *testing.T) {
	for _, c := range []struct{ limit, extra, spent, room float64 }{
		{60, 0, 0, 60}, {60, 0, 55, 5}, {60, 30, 55, 35}, {0.3, 0, 0.1, 0.2}, {60, 0, 61, 0},
	} {
		room := Terms{MaxCost: eur(c.limit), Extra: eur(c.extra)}.Room(Spent{Costs: eur(c.spent)})
		require.Len(t, room, 1)
		assert.Equal(t, c.room, room[0].Value(), c)
	}
	assert.Empty(t, Terms{}.Room(Spent{Costs: eur(5)}), "without a limit")
}

func TestPromise29AChargeCountsOnlyAsFarAsThereIsRoom(t *testing.T) {
	for name, c := range map[string]struct{ limit, spent, charge, reserved, sum, excess float64 }{
		"it fits":                      {limit: 60, charge: 55, sum: 55},
		"it takes all":                 {limit: 60, charge: 60, sum: 60},
		"it passes the limit":          {limit: 5, charge: 15, sum: 5, excess: 10},
		"after earlier attempts":       {limit: 60, spent: 50, charge: 15, sum: 60, excess: 5},
		"a failure, and room for both": {limit: 200, charge: 55, reserved: 60, sum: 55},
		"a failure leaves the retry":   {limit: 70, charge: 55, reserved: 60, sum: 10, excess: 45},
		"a retry that is too dear":     {limit: 60, spent: 10, charge: 5, reserved: 90, sum: 10, excess: 5},
		"no limit":                     {charge: 55},
	} {
		spent, excess := Terms{MaxCost: eur(c.limit)}.Charge(Spent{Costs: eur(c.spent)}, eur(c.charge), eur(c.reserved))
		assert.Equal(t, eur(c.sum), spent.Costs, name)
		assert.Equal(t, eur(c.excess), excess, name)
	}
}

func TestARetryKeepsRoomForTheHigherOfItsPrices(t *testing.T) {
	agreed := Terms{Price: eur(60)[0]}
	assert.Equal(t, eur(60), agreed.RetryPrice(eur(20)))
	assert.Equal(t, eur(90), agreed.RetryPrice(eur(90)))
	assert.Equal(t, eur(60), agreed.RetryPrice(nil))
}

func TestPromise29AnExtensionAddsOnlyItsOwnPrice(t *testing.T) {
	for name, c := range map[string]struct{ limit, spent, was, is, extra float64 }{
		"within the limit":       {limit: 200, was: 60, is: 120},
		"beyond it":              {limit: 70, was: 60, is: 120, extra: 50},
		"after earlier attempts": {limit: 130, spent: 60, was: 60, is: 120, extra: 50},
		"in dearer hours":        {limit: 70, was: 600, is: 660, extra: 60},
		"no limit":               {was: 60, is: 120},
	} {
		terms := Terms{MaxCost: eur(c.limit)}.RaiseLimit(Spent{Costs: eur(c.spent)}, eur(c.was), eur(c.is))
		assert.Equal(t, eur(c.extra), terms.Extra, name)
	}
}

func TestTermsTakeTheCurrencyOfASite(t *testing.T) {
	yen := func(value float64) []accounting.Quantity {
		return []accounting.Quantity{NewQuantity(accounting.Monetary, value, "JPY")}
	}
	rates := []accounting.ExchangeRate{{Base: "EUR", Quote: "USD", Price: "2"}, {Base: "JPY", Quote: "EUR", Price: "0.01"}}
	for name, c := range map[string]struct {
		limit, room []accounting.Quantity
		rates       []accounting.ExchangeRate
		converted   bool
	}{
		"by a rate":        {limit: eur(60), rates: rates, room: yen(5000), converted: true},
		"without a rate":   {limit: eur(60), rates: rates[:1], room: yen(50)},
		"its own currency": {limit: yen(60), rates: rates, room: yen(50), converted: true},
		"its first site":   {limit: []accounting.Quantity{NewQuantity(accounting.Monetary, 60, "")}, rates: rates, room: yen(50), converted: true},
	} {
		used := c.limit[0]
		used.Amount /= 6
		terms, spent, converted := Terms{MaxCost: c.limit}.In(Spent{Costs: []accounting.Quantity{used}}, yen(1), c.rates)
		assert.Equal(t, c.room, terms.Room(spent), name)
		assert.Equal(t, c.converted, converted, name)
	}
}

// Whatever happens to a job, what it is billed stays within its limit and its extensions.
func TestPromise29TheSumNeverPassesTheLimit(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		amount := rapid.Map(rapid.Float64Range(0.01, 100), eur)
		terms, spent := Terms{MaxCost: amount.Draw(t, "limit")}, Spent{}
		var billed accounting.Amount
		allowed := terms.MaxCost[0].Amount
		for range rapid.IntRange(1, 10).Draw(t, "steps") {
			price := amount.Draw(t, "price")
			if rapid.Bool().Draw(t, "is extended") {
				added := amount.Draw(t, "extension")
				terms, allowed = terms.RaiseLimit(spent, price, plus(price, added[0])), allowed+added[0].Amount
			}
			var excess []accounting.Quantity
			spent, excess = terms.Charge(spent, price, rapid.OneOf(amount, rapid.Just(eur(0))).Draw(t, "reserved"))
			billed += price[0].Amount - money(excess).Amount
			require.Equal(t, billed, money(spent.Costs).Amount)
			require.LessOrEqual(t, billed, allowed)
		}
	})
}

func TestALimitIsRoundedDown(t *testing.T) {
	for value, want := range map[float64]accounting.Amount{0.29: 290_000, 0.0000019: 1, 1e300: maxAmount, -1: 0} {
		assert.Equal(t, want, NewQuantity(accounting.Monetary, value, "EUR").Amount, value)
	}
}
