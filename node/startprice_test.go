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
	"starling/api/submit"
	"starling/node/broker/booking"
	"starling/node/broker/offers"
	"starling/node/engine"
	"starling/node/policy"
	"starling/node/site"
	"starling/node/store"
)

// dearMornings prices a minute at 0.6, but at 6 from 00:10 to 04:00. Virtual time begins at midnight.
func dearMornings(t *testing.T) accounting.CostModel {
	banded, err := costs.New(costs.Config{Tariff: accounting.TariffConfig{
		Currency: "EUR", Rates: map[string]accounting.RateConfig{"core-seconds": {Price: "0.01"}},
		Daily: []accounting.DailyConfig{{Hours: accounting.Hours{From: "00:10", To: "04:00"}, Factor: "10"}},
	}})
	require.NoError(t, err)
	return banded
}

func onlyCredits(t *testing.T) accounting.CostModel {
	tariff, err := costs.New(costs.Config{
		Tariff: accounting.TariffConfig{Currency: "EUR"},
		Models: []costs.ModelConfig{{Name: "flat", Resource: "credits", Unit: "cr", Cost: "0.1"}},
	})
	require.NoError(t, err)
	return tariff
}

func (w *world) reloadPriceRule(tariff accounting.CostModel, denied string) {
	w.t.Helper()
	rules, err := policy.New(policy.Config{Prices: []string{"monetary", "credits"}, Rules: []policy.RuleConfig{rule("cheap", denied)}})
	require.NoError(w.t, err)
	require.NoError(w.t, w.Reload(w.t.Context(), site.Terms{Policy: rules, Costs: tariff, Capacity: w.site.Capacity(), Scheduling: w.site.Scheduling()}))
}

func TestRulesSeeAllPricesOfASeriesByTheNewTariff(t *testing.T) {
	for _, resource := range []string{"monetary", "credits"} {
		t.Run(resource, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := newWorld(t, func(o *site.Options) { o.Costs = dearMornings(t) })
				series := w.accepted(alice, request(1, timed(spaced("PT1M", 2))))
				w.reloadPriceRule(onlyCredits(t), `offer.price["`+resource+`"] > 0.5`)
				w.execute(despatch.Completed)
				assert.Contains(t, w.lastMessage(series), "next at")
			})
		})
	}
}

func TestARunThatKeepsItsTariffCostsNothingOfANewResource(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, func(o *site.Options) { o.Costs = dearMornings(t) })
		w.accepted(alice, request(1, timed(spaced("PT1M", 2))))
		w.execute(despatch.Completed)
		time.Sleep(time.Second)
		w.reloadPriceRule(onlyCredits(t), `offer.price["credits"] > 0.5`)
		w.execute(despatch.Completed)
	})
}

func TestASeriesOutlastsTheHoursInWhichARuleDeniesItsPrice(t *testing.T) {
	for limit, want := range map[string]ivoa.SessionPhase{"1.0": ivoa.SessionWaiting, "0.1": ivoa.SessionCompleted} {
		t.Run(limit, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				w := newWorld(t, func(o *site.Options) { o.Costs = dearMornings(t) })
				series := w.accepted(alice, request(1, timed(spaced("PT20M", 2))))
				w.reloadPriceRule(dearMornings(t), `offer.price["monetary"] > `+limit)
				w.execute(despatch.Completed)
				time.Sleep(4*time.Hour + time.Minute)
				require.Equal(t, want, w.session(series).Phase)
				if want == ivoa.SessionWaiting {
					w.execute(despatch.Completed)
				}
			})
		})
	}
}

func TestADelayedRunOfASeriesKeepsItsCostLimit(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, func(o *site.Options) { o.Costs = dearMornings(t) })
		asked := request(1, timed(spaced("PT2M", 2)))
		asked.Costs = []ivoa.CostItem{ivoa.NewFloatCost("monetary", 1)}
		series := w.accepted(alice, asked)
		w.execute(despatch.Completed)
		time.Sleep(time.Minute)
		w.changedQueue(alice, series, ivoa.QueueHold)
		time.Sleep(3 * time.Hour)
		w.changedQueue(alice, series, ivoa.QueueRelease)
		d, _, err := w.Dispatch.Despatch(t.Context(), builtIn, w.executor, time.Second)
		require.NoError(t, err)
		require.Nil(t, d)
		assert.Contains(t, w.lastMessage(series), "would be 6, more than 1")

		time.Sleep(time.Hour)
		w.execute(despatch.Completed)
		w.audit()
	})
}

func TestARequeueCountsThePriceOfItsOwnTime(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, func(o *site.Options) { o.Costs = dearMornings(t) })
		asked := request(1, timed(spaced("PT20M", 2)))
		asked.Costs = []ivoa.CostItem{ivoa.NewFloatCost("monetary", 6.5)}
		series := w.submittedWith(alice, asked, offers.Asking{Options: submit.Options{Requeue: true}})
		w.execute(despatch.Completed)
		w.requeueAfter(10 * time.Second)
		assert.Contains(t, w.allMessages(series), "could cost 9, but its maximum is 6.5", "3 for the 30 s that are charged, and 6")
	})
}

func TestARequeueDoesNotCountTheDearHoursThatAnAttemptNeverReached(t *testing.T) {
	inTime(t, func(t *testing.T) {
		time.Sleep(9*time.Minute + 30*time.Second)
		w := newWorld(t, func(o *site.Options) { o.Costs = dearMornings(t) })
		asked := request(1)
		asked.Costs = []ivoa.CostItem{ivoa.NewFloatCost("monetary", 5)}
		job := w.submittedWith(alice, asked, offers.Asking{Options: submit.Options{Requeue: true}})
		w.requeueAfter(30 * time.Second)
		assert.Contains(t, w.allMessages(job), "could cost 6.3, but its maximum is 5")
	})
}

func (w *world) requeueAfter(ran time.Duration) {
	d := w.await()
	_, err := w.report(d, despatch.ActionStarted, "run")
	require.NoError(w.t, err)
	time.Sleep(ran)
	again := completion(d, despatch.Failed)
	again.ExitCode, again.Failure = new(despatch.ExitRequeue), &despatch.Failure{Code: 1, Message: "requeue"}
	_, err = w.complete(d, again)
	require.NoError(w.t, err)
}

func TestAJobThatWasExtendedBeyondItsCostLimitWaitsForThePriceOfItsExtension(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, func(o *site.Options) { o.Costs = dearMornings(t) })
		asked := request(1)
		asked.Costs = []ivoa.CostItem{ivoa.NewFloatCost("monetary", 1)}
		job := w.accepted(alice, asked)
		_, err := w.extend(alice, job, 2*time.Minute)
		require.NoError(t, err)
		w.changedQueue(alice, job, ivoa.QueueHold)
		time.Sleep(time.Hour)
		w.changedQueue(alice, job, ivoa.QueueRelease)
		d, _, err := w.Dispatch.Despatch(t.Context(), builtIn, w.executor, time.Second)
		require.NoError(t, err)
		require.True(t, d == nil, "the job has started")
		assert.Contains(t, w.lastMessage(job), "would be 12, more than 1.2")

		time.Sleep(3 * time.Hour)
		assert.Equal(t, job.UUID(), w.takeWork().Session.UUID)
	})
}

func TestAJobAcrossTwoBandsStartsBeforeItsRequestIsStored(t *testing.T) {
	inTime(t, func(t *testing.T) {
		time.Sleep(9*time.Minute + 30*time.Second)
		w := newWorld(t, func(o *site.Options) { o.Costs = dearMornings(t) })
		job := w.accepted(alice, request(1))
		w.reloadPriceRule(dearMornings(t), `offer.price["monetary"] > 100.0`)
		time.Sleep(time.Second)
		started := false
		w.site.Engine.Decide(func(tx *engine.Tx) {
			// The store doesn't know this offer set, as between a submission and its commit.
			set := &store.OfferSet{ID: w.site.Mint.New(tx.Now())}
			tx.PutOfferSet(set)
			tx.Change(tx.Session(id(t, job)), func(s *store.Session) { s.OfferSet, s.TimeBound, s.Plan.Unreserved = set.ID, true, true })
			polls := []*booking.Executor{w.booking.Executors(tx)[w.executor]}
			w.booking.Assign(tx, polls, func(int, *store.Session) { started = true })
		})
		assert.True(t, started)
	})
}

func TestADelayedRequeueCountsEarlierAttemptsTowardsItsCostLimit(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t, func(o *site.Options) { o.Costs = dearMornings(t) })
		asked := request(1)
		asked.Costs = []ivoa.CostItem{ivoa.NewFloatCost("monetary", 6.2)}
		job := w.submittedWith(alice, asked, offers.Asking{Options: submit.Options{Requeue: true}})
		w.requeueAfter(30 * time.Second)
		w.changedQueue(alice, job, ivoa.QueueHold)
		time.Sleep(3 * time.Hour)
		w.changedQueue(alice, job, ivoa.QueueRelease)
		d, _, err := w.Dispatch.Despatch(t.Context(), builtIn, w.executor, time.Second)
		require.NoError(t, err)
		require.True(t, d == nil, "the job has started")
		assert.Contains(t, w.lastMessage(job), "would be 6.3, more than 6.2")

		time.Sleep(time.Hour)
		w.execute(despatch.Completed)
		w.audit()
	})
}

func TestAnOfferIsNotPostponedIntoHoursThatAnExpressionMakesDearer(t *testing.T) {
	for dearFrom, want := range map[string]ivoa.SessionPhase{"00:01": ivoa.SessionExpired, "12:00": ivoa.SessionOffered} {
		t.Run(dearFrom, func(t *testing.T) {
			inTime(t, func(t *testing.T) {
				tariff, err := costs.New(costs.Config{
					Tariff: accounting.TariffConfig{Currency: "EUR"},
					Models: []costs.ModelConfig{{Name: "day", Cost: `timeOfDay >= "` + dearFrom + `" ? 10.0 : 1.0`}},
				})
				require.NoError(t, err)
				w := newWorld(t, func(o *site.Options) { o.Costs = tariff })
				first, second := w.offer(alice, request(7)), w.offer(alice, request(7))
				_, err = w.update(alice, first, ivoa.SessionAccepted)
				require.NoError(t, err)
				assert.Equal(t, want, w.session(second).Phase)
			})
		})
	}
}

func TestARequeueInCheapHoursDoesNotReturnToThePriceOfItsOffer(t *testing.T) {
	inTime(t, func(t *testing.T) {
		time.Sleep(3*time.Hour + 59*time.Minute)
		w := newWorld(t, func(o *site.Options) { o.Costs = dearMornings(t) })
		asked := request(1)
		asked.Costs = []ivoa.CostItem{ivoa.NewFloatCost("monetary", 7)}
		asked.Schedule.Requested.Start = "2000-01-01T03:59:00Z/PT1S"
		job := w.submittedWith(alice, asked, offers.Asking{Options: submit.Options{Requeue: true}})
		w.requeueAfter(50 * time.Second)
		w.changedQueue(alice, job, ivoa.QueueHold)
		time.Sleep(23 * time.Hour)
		w.changedQueue(alice, job, ivoa.QueueRelease)
		d, _, err := w.Dispatch.Despatch(t.Context(), builtIn, w.executor, time.Second)
		require.NoError(t, err)
		require.True(t, d == nil, "the job has started")
		assert.Contains(t, w.lastMessage(job), "would be 9, more than 7", "3 for the 30 s that are charged, and 6")

		time.Sleep(time.Hour + time.Minute)
		w.execute(despatch.Completed)
		w.audit()
	})
}

func TestAJobThatMissesAnExpressionsCheapHoursBySecondsKeepsItsCostLimit(t *testing.T) {
	inTime(t, func(t *testing.T) {
		tariff, err := costs.New(costs.Config{
			Tariff: accounting.TariffConfig{Currency: "EUR"},
			Models: []costs.ModelConfig{{Name: "day", Cost: `timeOfDay >= "00:01" ? 10.0 : 1.0`}},
		})
		require.NoError(t, err)
		w := newWorld(t, func(o *site.Options) { o.Costs = tariff })
		asked := request(1)
		asked.Costs = []ivoa.CostItem{ivoa.NewFloatCost("monetary", 2)}
		asked.Schedule.Requested.Start = "2000-01-01T00:00:55Z/P2D"
		job := w.accepted(alice, asked)
		time.Sleep(65 * time.Second)
		d, _, err := w.Dispatch.Despatch(t.Context(), builtIn, w.executor, time.Second)
		require.NoError(t, err)
		require.True(t, d == nil, "the job has started")
		assert.Contains(t, w.lastMessage(job), "would be 10, more than 2")
	})
}
