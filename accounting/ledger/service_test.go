package ledger_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	. "starling/accounting"
	"starling/accounting/export"
)

func TestAReportHasWaitsFailuresAndCarbon(t *testing.T) {
	l := newLedger(t)
	attempt := func(n int, waitedSeconds Instant, outcome Phase, failure *Failure) {
		opened, done := open(n, "alice"), complete(t, n, "1")
		if waitedSeconds > 0 {
			opened.Eligible = opened.Time - 1000*waitedSeconds
		}
		done.Started, done.Outcome, done.Failure = opened.Time, outcome, failure
		done.Charges = append(done.Charges, quantity(t, Carbon, "0.5", Kilograms), quantity(t, Energy, "2", KilowattHours))
		l.apply(opened)
		l.apply(StallAttempt{Ref: ref(n), Time: opened.Time})
		l.apply(done)
	}
	service := func() *ServiceReport { return l.report(ReportFilter{}).Sites[0].Service }
	attempt(1, 0, Failed, &Failure{Code: 3})
	require.Nil(t, service(), "older programs keep no such rows")

	attempt(2, 2, Completed, nil)
	attempt(3, 10, Failed, &Failure{Code: 602})
	attempt(4, 900, Abandoned, &Failure{Code: 601})
	l.apply(open(5, "alice"))
	l.apply(StallAttempt{Ref: ref(5), Time: noon})
	assert.Equal(t, &ServiceReport{
		Attempts: 5, Waits: &Waits{Jobs: 3, MeanSeconds: 304, MedianSeconds: 10, P95Seconds: 1024},
		Failures: map[Cause]int64{CauseProgram: 1, CauseTime: 1, CauseLost: 1}, EnergyKWh: 8, CarbonKg: 2,
	}, service())
	var out strings.Builder
	require.NoError(t, export.WriteReportCSV(&out, l.report(ReportFilter{})))
	assert.Contains(t, out.String(), ",,304,10,1024,8,2,1,0,1,0,0,0,0,1,0,\r\n")

	l.apply(updates(5, Update{Key: "back", Type: Heartbeat}))
	assert.NotContains(t, service().Failures, CauseLost)
	l.apply(correct(t, 1, 2, "1", "1"))
	assert.Equal(t, 1.5, service().CarbonKg)
}

func TestASiteIsUnavailableWhileTwoOthersFindItSilent(t *testing.T) {
	l := newLedger(t)
	day := func(n int) Instant { return At(time.Date(2026, 11, 1+n, 0, 0, 0, 0, time.UTC)) }
	available := func(period Period, now int) *float64 {
		return l.report(ReportFilter{Period: period, Now: day(now), Speeds: map[NodeName]float64{"a": 0, "b": 0, "c": 0}}).Sites[0].Service.Availability
	}
	l.apply(ReportSilence{Node: "b", Silent: []NodeName{"a"}, Time: day(0)})
	assert.Equal(t, new(1.0), available("2026-11", 20), "one site's word")
	l.apply(ReportSilence{Node: "c", Silent: []NodeName{"a"}, Time: day(27)})
	assert.Equal(t, new(0.0), available("2026-12", 31))
	l.apply(ReportSilence{Node: "a", Time: day(32)})
	assert.Equal(t, new(0.9), available("2026-11", 40))
	assert.Equal(t, new(0.8), available("2026-12", 40))
	assert.Equal(t, new(0.875), available("2026Q4", 40))
	assert.Nil(t, available("2026-10", 40))
}

func TestAReportTakesQuartersAndRanges(t *testing.T) {
	for period, want := range map[Period]string{
		"2026Q1": "2026-01 2026-04", "2026-Q4": "2026-10 2027-01", "2026-04..2027-03": "2026-04 2027-04", "2025..2026Q2": "2025-01 2026-07",
	} {
		start, end, err := period.ReportDates()
		require.NoError(t, err)
		assert.Equal(t, want, start.Format(MonthLayout)+" "+end.Format(MonthLayout))
		assert.Error(t, pledge(t, "a", period, CoreSeconds, "1").Validate(), "older programs refuse it")
	}
	for _, period := range []Period{"2026Q5", "2026Q", "2026BQ1", "2026-04..", "..", "2026-05..2026-04", "1970..9000", "2026..2027..2028"} {
		_, _, err := period.ReportDates()
		assert.ErrorIs(t, err, ErrInvalid, period)
	}
}
