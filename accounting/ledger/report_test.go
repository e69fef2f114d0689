package ledger_test

import (
	"fmt"
	"iter"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	. "starling/accounting"
	"starling/accounting/export"
	"starling/accounting/ledger"
)

// work is an attempt, in commands of the first release.
type work struct {
	site           NodeName
	user, proposal OwnerID
	cores, hours   int
	ended          Instant
}

func (w work) used(t require.TestingT) []Quantity {
	return []Quantity{
		quantity(t, TotalTime, fmt.Sprint(3600*w.hours), "s"), quantity(t, CoreSeconds, fmt.Sprint(w.cores*w.hours), "h"),
		quantity(t, CPUSeconds, fmt.Sprint(1800*w.hours), "s"), quantity(t, GPUSeconds, fmt.Sprint(3600*w.hours), "s"),
		quantity(t, StorageGiBSeconds, fmt.Sprint(3600*w.hours), GiBSeconds),
	}
}

func (l *books) deliver(n int, w work) {
	opened, done := open(n, w.user), complete(l.t, n, "1")
	opened.Node, opened.Owners, done.Resources = w.site, ownersOf(w.user, w.proposal), w.used(l.t)
	if w.ended != 0 {
		done.Time = w.ended
	}
	l.apply(opened)
	l.apply(done)
}

func (l *books) report(filter ReportFilter) Report {
	if filter.Caller.User == "" {
		filter.Caller = Everyone()
	}
	if filter.Period == "" {
		filter.Period = "2026B"
	}
	r, err := ledger.MakeReport(l.tx, filter)
	require.NoError(l.t, err)
	return r
}

func pledge(t require.TestingT, site NodeName, period Period, resource Resource, amount string) Pledge {
	return Pledge{Node: site, Period: period, Amounts: []Quantity{quantity(t, resource, amount, PledgeUnit(resource))}, Time: noon}
}

func TestAReportComparesPledgesWithWhatWasDelivered(t *testing.T) {
	l := newLedger(t)
	l.deliver(1, work{site: "a", user: "alice", proposal: "P-7", cores: 10, hours: 5})
	fast := pledge(t, "a", "2026B", CoreSeconds, "200")
	fast.Speed = 20
	l.apply(fast)
	l.deliver(2, work{site: "b", user: "alice", cores: 4, hours: 10})
	l.deliver(3, work{site: "c", user: "bob", proposal: "P-7", cores: 1, hours: 184 * 24})
	l.deliver(4, work{site: "a", user: "bob", cores: 9, hours: 9, ended: At(time.Date(2027, 2, 1, 0, 0, 0, 0, time.UTC))})
	l.apply(pledge(t, "c", "2026B", Storage, fmt.Sprint(4<<30)))

	r := l.report(ReportFilter{Speeds: map[NodeName]float64{"a": 99, "b": 5, "idle": 0}})
	require.Len(t, r.Sites, 4)
	a, b, c := r.Sites[0], r.Sites[1], r.Sites[2]
	assert.Equal(t, Capacity{CoreHours: 200, NormalisedCoreHours: 400}, a.Pledged)
	assert.Equal(t, 100.0, a.Delivered.NormalisedCoreHours, "the speed in the pledge counts, whatever the site states now")
	assert.Equal(t, 0.25, *a.Utilisation.Cores)
	assert.Equal(t, 20.0, b.Delivered.NormalisedCoreHours)
	assert.Equal(t, Utilisation{}, b.Utilisation, "it has pledged nothing")
	assert.Equal(t, c.Delivered.CoreHours, c.Delivered.NormalisedCoreHours, "it states no speed")
	assert.Equal(t, 0.25, *c.Utilisation.Storage, "1 GiB throughout the semester")

	summary := func(owners []OwnerReport) (list []string) {
		for _, o := range owners {
			list = append(list, fmt.Sprint(o.ID, " ", o.Attempts, " ", o.Used.NormalisedCoreHours))
		}
		return list
	}
	assert.Equal(t, []string{"P-7 2 4516", " 1 20"}, summary(r.Proposals))
	assert.Equal(t, []string{"bob 1 4416", "alice 2 120"}, summary(r.Users))
	assert.Equal(t, []string{"alice 1 50"}, summary(l.report(ReportFilter{Site: "a", By: ByUser, Reference: 20}).Users))

	own := l.report(ReportFilter{Caller: Caller{User: "alice"}})
	assert.Equal(t, []string{"alice 2 140"}, summary(own.Users), "promise 8")
	assert.Empty(t, own.Proposals)
	assert.Len(t, own.Sites, 3)
	assert.Len(t, l.report(ReportFilter{Caller: Caller{User: "alice", Proposals: []OwnerID{"P-7"}}}).Proposals, 1)
}

func TestAPledgeIsChangedWithdrawnAndCountsInPart(t *testing.T) {
	l := newLedger(t)
	l.apply(pledge(t, "a", "2026", CoreSeconds, "1"))
	l.apply(pledge(t, "a", "2026", GPUSeconds, "730"))
	l.apply(pledge(t, "a", "2026", CoreSeconds, "365"))
	assert.Equal(t, Capacity{CoreHours: 30, NormalisedCoreHours: 30, GPUHours: 60}, l.report(ReportFilter{Period: "2026-11"}).Sites[0].Pledged)
	assert.Empty(t, l.report(ReportFilter{Period: "2027"}).Sites)

	l.refused(pledge(t, "a", "2026B", CoreSeconds, "1"), ErrConflict)
	l.refused(pledge(t, "a", "autumn", CoreSeconds, "1"), ErrInvalid)
	l.refused(pledge(t, "a", "2030", Monetary, "1"), ErrInvalid)
	l.apply(pledge(t, "a", "2026", CoreSeconds, "0"))
	l.apply(pledge(t, "a", "2026", GPUSeconds, "0"))
	l.apply(pledge(t, "a", "2026B", CoreSeconds, "1"))
}

// Whenever an upgrade is finalised, before or after attempts and their corrections or never, the report is the same.
func TestUsageTotalsCoverWhatEarlierReleasesRecorded(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		upgraded, never := newLedger(t), newLedger(t)
		draw := func() work {
			return work{
				site: rapid.SampledFrom([]NodeName{"a", "b"}).Draw(t, "site"), user: rapid.SampledFrom([]OwnerID{"alice", "bob"}).Draw(t, "user"),
				proposal: rapid.SampledFrom([]OwnerID{"", "P-7"}).Draw(t, "proposal"), cores: rapid.IntRange(0, 3).Draw(t, "cores"), hours: rapid.IntRange(0, 3).Draw(t, "hours"),
			}
		}
		steps := rapid.IntRange(1, 8).Draw(t, "steps")
		finalised := rapid.IntRange(0, steps-1).Draw(t, "finalised")
		for n := range steps {
			if n == finalised {
				upgraded.apply(FinaliseUpgrade{Node: "a", Time: noon})
			}
			w, correction := draw(), correct(t, n, rapid.IntRange(0, n).Draw(t, "corrected"), "1", "1")
			correction.Resources = draw().used(t)
			for _, l := range []*books{upgraded, never} {
				l.deliver(n, w)
				l.apply(correction)
			}
		}
		for _, by := range []Breakdown{"", ByMonth} {
			require.Equal(t, never.report(ReportFilter{By: by}), upgraded.report(ReportFilter{By: by}))
		}
	})
}

// rowCounter counts the rows that are read.
type rowCounter struct {
	View
	rows *int
}

func (c rowCounter) Get(key []byte) []byte { *c.rows++; return c.View.Get(key) }

func (c rowCounter) Scan(r Range) iter.Seq2[[]byte, []byte] {
	return func(yield func(k, v []byte) bool) {
		for k, v := range c.View.Scan(r) {
			if *c.rows++; !yield(k, v) {
				return
			}
		}
	}
}

func TestAReportReadsNoMoreRowsAfterMoreAttempts(t *testing.T) {
	l := newLedger(t)
	l.apply(FinaliseUpgrade{Node: "a", Time: noon})
	read := func() (rows int) {
		_, err := ledger.MakeReport(rowCounter{l.tx, &rows}, ReportFilter{Caller: Everyone(), Period: "2026B"})
		require.NoError(t, err)
		return rows
	}
	w := work{site: "a", user: "alice", proposal: "P-7", cores: 2, hours: 1}
	l.deliver(0, w)
	first := read()
	for n := range 50 {
		l.deliver(1+n, w)
	}
	assert.Equal(t, first, read())
}

func TestAReportAsCSVAndForAPEL(t *testing.T) {
	l := newLedger(t)
	l.deliver(1, work{site: "a", user: "=alice", proposal: "P%%7", cores: 4, hours: 2})
	l.deliver(2, work{site: "a", user: "=alice", proposal: "P%%7", cores: 4, hours: 1, ended: noon + 120_000})
	l.apply(pledge(t, "a", "2026B", CoreSeconds, "48"))

	noService := strings.Repeat(",", 16)
	var out strings.Builder
	require.NoError(t, export.WriteReportCSV(&out, l.report(ReportFilter{})))
	assert.Equal(t, []string{
		"site,2026B,a,,2,12,12,3,729444,48,48,0,0,0.25,,," + noService,
		"proposal,2026B,P%%7,,2,12,12,3,729444,,,,,,,," + noService,
		"user,2026B,'=alice,'=alice,2,12,12,3,729444,,,,,,,," + noService, "",
	}, strings.Split(out.String(), "\r\n")[1:])

	out.Reset()
	require.NoError(t, export.WriteAPEL(&out, l.report(ReportFilter{By: ByMonth}).Months, export.APELOptions{VO: "ska", SiteName: "UK-A", HEPScore: 15.2}))
	assert.Equal(t, `APEL-summary-job-message: v0.2
Site: UK-A
Month: 11
Year: 2026
VO: ska
VOGroup: /ska/P%25%257
SubmitHost: starling/a
InfrastructureType: grid
ServiceLevelType: HEPscore23
ServiceLevel: 15.2
NodeCount: 1
Processors: 4
EarliestEndTime: 1795003260
LatestEndTime: 1795003320
WallDuration: 10800
CpuDuration: 5400
NumberOfJobs: 2
%%
`, out.String())
}

func TestWhatAnotherBrokerRanIsNotDeliveredByTheNodeThatAskedIt(t *testing.T) {
	l := newLedger(t)
	opened, done := open(1, "alice"), complete(t, 1, "1")
	opened.Node, opened.Executor, done.Resources = "a", BrokerPrefix+"abroad", work{cores: 2, hours: 3}.used(t)
	l.apply(opened)
	l.apply(done)
	sites := l.report(ReportFilter{}).Sites
	require.Len(t, sites, 1)
	assert.EqualValues(t, "broker:abroad", sites[0].Site)
	var apel strings.Builder
	require.NoError(t, export.WriteAPEL(&apel, l.report(ReportFilter{By: ByMonth}).Months, export.APELOptions{}))
	assert.NotContains(t, apel.String(), "Site:")
}
