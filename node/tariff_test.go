package node

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/accounting/costs"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/policy"
	"starling/node/site"
)

func (w *world) reloadTariff(price, currency string) {
	w.t.Helper()
	w.options.Costs = perCoreSecond(w.t, price, currency)
	terms := site.Terms{Policy: w.site.Policy(), Costs: w.options.Costs, Capacity: w.site.Capacity(), Scheduling: w.site.Scheduling()}
	require.NoError(w.t, w.Reload(w.t.Context(), terms))
}

func TestAnAttemptThatNeedsANewHoldKeepsTheTariffOfItsOffer(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, func(o *site.Options) { o.Costs = perCoreSecond(t, "0.01", "EUR") })
		w.allocateIn(accounting.User("alice"), accounting.Hard, "0.7", "EUR") // the hold is 0.6, and an attempt costs 0.3
		w.accepted(alice, request(1))
		d := w.runNext()
		w.reloadTariff("1", "EUR")
		failed := completion(d, despatch.Failed)
		failed.Failure = &despatch.Failure{Code: 1, Message: "try again", Retry: true}
		_, err := w.complete(d, failed)
		require.NoError(t, err)
		w.allocateIn(accounting.User("alice"), accounting.Hard, "100", "EUR")
		time.Sleep(time.Minute)
		assert.Equal(t, []accounting.Quantity{quantity(t, accounting.Monetary, "0.15", "EUR")}, w.correctTo(w.completeNext(), "15"))
		w.audit()
	})
}

func TestUsageIsCountedInTheUnitsOfItsJobsTariff(t *testing.T) {
	rates := map[string]accounting.RateConfig{"dark-time": {Unit: "h", Price: "1"}}
	hourly, err := costs.New(costs.Config{Tariff: accounting.TariffConfig{Currency: "EUR", Rates: rates}})
	require.NoError(t, err)
	w := newWorld(t, func(o *site.Options) { o.Costs = hourly })
	w.accepted(alice, request(1))
	d := w.takeWork()
	w.reloadTariff("1", "EUR")
	done := completion(d, despatch.Completed)
	done.Resources = []despatch.Resource{{Name: "dark-time", Amount: "7200", Unit: "s"}}
	answer, err := w.complete(d, done)
	require.NoError(t, err)
	assert.Equal(t, []accounting.Quantity{quantity(t, accounting.Monetary, "2", "EUR")}, answer.Charges)

	answer, err = w.complete(d, done)
	require.NoError(t, err)
	assert.True(t, answer.Duplicate)
	w.audit()
}

func TestALaterRunOfASeriesHasTheTariffOfItsBooking(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, func(o *site.Options) { o.Costs = perCoreSecond(t, "0.01", "EUR") })
		w.accepted(alice, request(1, timed(spaced("PT1M", 2))))
		w.reloadTariff("1", "EUR")
		w.execute(despatch.Completed)
		time.Sleep(time.Minute)
		w.reloadTariff("2", "EUR")
		assert.Equal(t, []accounting.Quantity{quantity(t, accounting.Monetary, "15", "EUR")}, w.correctTo(w.completeNext(), "15"))
		w.audit()
	})
}

func TestAnOfferIsConvertedAfterItsSiteHasChangedItsCurrency(t *testing.T) {
	w := newWorld(t, func(o *site.Options) { o.Costs = perCoreSecond(t, "0.01", "GBP") })
	w.setRate("GBP", "2", "EUR")
	w.allocateIn(accounting.User("alice"), accounting.Hard, "100", "EUR")
	offer := w.offer(alice, request(1))
	w.reloadTariff("1", "EUR")
	_, err := w.update(alice, offer, ivoa.SessionAccepted)
	require.NoError(t, err)
	assert.Equal(t, []accounting.Quantity{quantity(t, accounting.Monetary, "0.3", "EUR")}, w.correctTo(w.completeNext(), "15"))
	w.audit()
}

func TestLimitsOnThePriceBindEachRunOfASeries(t *testing.T) {
	for name, c := range map[string]struct {
		user, site float64
		reason     string
	}{
		"the user's limit": {0.6, 100, "would be 60, more than 0.6"},
		"the site's cap":   {100, 0.6, "rule cheap"},
	} {
		t.Run(name, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := under(t, policy.Config{Rules: []policy.RuleConfig{{Name: "cheap", When: "true", Then: policy.Limit, Cap: policy.Cap{Price: &c.site}}}})
				w.reloadTariff("0.01", "EUR")
				asked := request(1, timed(spaced("PT1M", 2)))
				asked.Costs = []ivoa.CostItem{ivoa.NewFloatCost("monetary", c.user)}
				series := w.accepted(alice, asked)
				w.reloadTariff("1", "EUR")
				w.execute(despatch.Completed)
				time.Sleep(10 * time.Minute)
				require.Contains(t, w.lastMessage(series), c.reason)

				w.reloadTariff("0.01", "EUR")
				time.Sleep(2 * time.Minute)
				assert.Equal(t, []accounting.Quantity{quantity(t, accounting.Monetary, "0.15", "EUR")}, w.correctTo(w.completeNext(), "15"))
				w.audit()
			})
		})
	}
}

func TestAnOfferIsNotPostponedIntoTheDearerHoursOfItsTariff(t *testing.T) {
	inTime(t, func(t *testing.T) { // it is midnight
		banded, err := costs.New(costs.Config{Tariff: accounting.TariffConfig{
			Currency: "EUR", Rates: map[string]accounting.RateConfig{"core-seconds": {Price: "0.01"}},
			Daily: []accounting.DailyConfig{{Hours: accounting.Hours{From: "00:01", To: "12:00"}, Factor: "10"}},
		}})
		require.NoError(t, err)
		w := newWorld(t, func(o *site.Options) { o.Costs = banded })
		older, newer := w.offer(alice, request(8)), w.offer(alice, request(8))
		w.reloadTariff("0.01", "EUR")
		_, err = w.update(alice, newer, ivoa.SessionAccepted)
		require.NoError(t, err)
		assert.Contains(t, w.lastMessage(older), "there is no room for both")
	})
}

func TestALimitInASitesFormerCurrencyCanBeRaised(t *testing.T) {
	w := newWorld(t, func(o *site.Options) { o.Costs = perCoreSecond(t, "0.01", "EUR") })
	w.allocateIn(accounting.User("alice"), accounting.Hard, "1", "EUR")
	w.reloadTariff("0.01", "GBP")
	raised := w.allocateIn(accounting.User("alice"), accounting.Hard, "2", "EUR")
	assert.Equal(t, accounting.TotalOf(quantity(t, accounting.Monetary, "3", "EUR").Amount), raised.Budget.Allocated)
}

func TestASoftLimitCountsAnOfferFromBeforeARestartWithAnotherCurrency(t *testing.T) {
	w := newWorld(t, func(o *site.Options) { o.Costs = perCoreSecond(t, "0.01", "GBP") })
	w.setRate("GBP", "2", "EUR")
	w.allocateIn(accounting.User("alice"), accounting.Soft, "100", "EUR")
	offer := w.offer(alice, request(1))
	w.stop()
	w.options.Costs = perCoreSecond(t, "1", "USD")
	w.start()
	_, err := w.update(alice, offer, ivoa.SessionAccepted)
	require.NoError(t, err)
	assert.Equal(t, []accounting.Quantity{quantity(t, accounting.Monetary, "0.3", "EUR")}, w.correctTo(w.completeNext(), "15"))
	w.audit()
}
