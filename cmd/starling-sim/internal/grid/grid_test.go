package grid

import (
	"context"
	"encoding/xml"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/scheduling"
	"starling/scheduling/workload"
)

// line is a job of a log. Times are in seconds.
func line(submit, run, booked, user, site int) string {
	return fmt.Sprintf("1 %d -1 %d 1 -1 -1 -1 %d -1 -1 %d 1 -1 -1 %d -1 -1\n", submit, run, booked, user, site)
}

// bursts generates a log in which users submit 20 jobs at a time to one site after the other, and book far too long.
func bursts(sites int, seed uint64) string {
	random := rand.New(rand.NewPCG(seed, 1))
	var log strings.Builder
	for burst := range 16 {
		for n := range 20 {
			log.WriteString(line(900*burst+7*n, 20+random.IntN(1200), 1800+random.IntN(20000), random.IntN(4), burst%sites))
		}
	}
	return log.String()
}

func read(t *testing.T, log string) *workload.Trace {
	t.Helper()
	trace, err := workload.Read(strings.NewReader(log))
	require.NoError(t, err)
	return trace
}

func replay(t *testing.T, log string, strategy Strategy, refresh scheduling.Span, sizes ...int64) *simulation {
	t.Helper()
	in, err := newInput(read(t, log), 0)
	require.NoError(t, err)
	sim, err := newSimulation(in, setup{strategy: strategy, sizes: sizes, refresh: refresh, retry: scheduling.Minute, seed: 1})
	require.NoError(t, err)
	require.NoError(t, sim.run(t.Context()))
	return sim
}

func options() Options {
	return Options{Loads: []float64{0.8}, Strategies: Strategies(), Refresh: []time.Duration{time.Second}, Retry: time.Minute, Seed: 1}
}

func TestOffersAndMovesEachHelpAnUnbalancedFederation(t *testing.T) {
	slowdown := func(s Strategy) float64 {
		return replay(t, bursts(8, 1), s, scheduling.Second, 2, 2, 2, 2, 2, 2, 2, 2).result().Slowdown
	}
	alone, offers, moves, central := slowdown(Alone), slowdown(Offers), slowdown(Moves), slowdown(Central)
	assert.Less(t, offers, alone)
	assert.Less(t, moves, offers)
	assert.InEpsilon(t, central, moves, 0.25)
}

// Both sites are busy when the third job comes. The one that has booked less time runs for longer.
func TestAWaitingJobMovesOnceGossipShowsAFreeCore(t *testing.T) {
	log := line(0, 3000, 3000, 1, 1) + line(0, 100, 9000, 2, 2) + line(10, 50, 50, 3, 1)
	wait := func(s Strategy, refresh scheduling.Span) float64 {
		sim := replay(t, log, s, refresh, 1, 1)
		return inSeconds(sim.tasks[2].start.Sub(sim.jobs[2].submit))
	}
	assert.Equal(t, 2990.0, wait(Offers, scheduling.Second))
	assert.Equal(t, 90.0, wait(Central, 0))
	assert.InDelta(t, 92, wait(Moves, scheduling.Second), 1, "a digest, a tick and the handover")
	assert.Greater(t, wait(Moves, 10*scheduling.Minute), 93.0)
	assert.Less(t, wait(Moves, 10*scheduling.Minute), 603.0)
}

// Every job runs once, after its submission and never at a site that it has left, and no site runs more jobs than it
// has cores. (A second start would fail the replay.)
func TestEveryJobRunsOnceWithinCapacity(t *testing.T) {
	for n, strategy := range append(Strategies(), Moves, Moves) {
		refresh := []scheduling.Span{scheduling.Second, scheduling.Minute, 10 * scheduling.Minute}[n%3]
		sim := replay(t, bursts(5, uint64(n)), strategy, refresh, 1, 2, 3, 4, 5)
		assert.Equal(t, strategy == Moves, sim.moves > 0, strategy)
		for i, task := range sim.tasks {
			require.GreaterOrEqual(t, task.start, sim.jobs[i].submit)
			visited := slices.Sorted(slices.Values(append(task.left, task.site)))
			require.Len(t, slices.Compact(visited), len(task.left)+1, "job %d returned to a site", i)
			busy := int64(0)
			for k, other := range sim.tasks {
				if other.site == task.site && other.start <= task.start && task.start < other.start.Add(sim.jobs[k].run) {
					busy++
				}
			}
			require.LessOrEqual(t, busy, sim.sizes[task.site], "%s: at the start of job %d", strategy, i)
		}
		for _, s := range sim.sites {
			assert.Zero(t, s.QueueLength()+len(s.pool.Booked.Members), "%s left a copy of a job at site %d", strategy, s.index)
		}
	}
}

func TestOneSiteAgreesWithTheReplayOfOneMachine(t *testing.T) {
	log := bursts(1, 1)
	want, err := workload.Replay(read(t, log), workload.Options{Policy: workload.Fair, CPUs: workload.Allocated, Procs: 15})
	require.NoError(t, err)
	got := replay(t, log, Alone, 0, 15).result()
	assert.InEpsilon(t, want.MeanWait, got.MeanWait, 0.02)
	assert.InEpsilon(t, want.MeanBoundedSlowdown, got.Slowdown, 0.02)
}

func TestFiguresOfASmallLog(t *testing.T) {
	got := replay(t, line(0, 100, 100, 1, 1)+line(0, 5, 100, 1, 1)+line(200, 50, 100, 1, 1), Alone, 0, 1).result()
	assert.InDelta(t, 100.0/3, got.MeanWait, 1e-9)
	assert.Equal(t, 100.0, got.P95Wait)
	assert.InDelta(t, (1+10.5+1)/3, got.Slowdown, 1e-9)
	assert.InDelta(t, 105.0/200, got.Utilisation, 1e-9)
	assert.InDelta(t, 155.0/200, got.Load, 1e-9)
}

func TestCoresAreDividedByWork(t *testing.T) {
	sizes, err := (&input{work: []float64{600, 1, 300, 1}}).divide(11)
	require.NoError(t, err)
	assert.Equal(t, []int64{6, 1, 3, 1}, sizes)
}

func TestTheSameOptionsGiveTheSameReportAndAWellFormedChart(t *testing.T) {
	trace := read(t, bursts(8, 1))
	first, err := Run(t.Context(), trace, options())
	require.NoError(t, err)
	second, err := Run(t.Context(), trace, options())
	require.NoError(t, err)
	assert.Equal(t, first, second)
	assert.InDelta(t, 0.8, first.Results[0].Load, 0.03)

	var svg strings.Builder
	require.NoError(t, first.WriteChart(&svg))
	var chart struct {
		Dots []struct{} `xml:"g>circle"`
	}
	require.NoError(t, xml.Unmarshal([]byte(svg.String()), &chart))
	assert.Len(t, chart.Dots, len(first.Results))
}

func TestUnsuitableLogsAreRefused(t *testing.T) {
	for log, want := range map[string]string{
		"1 0 -1 10 4\n":       "line 1: the job takes 4 processors",
		"1 0 -1 10 1\n":       "line 1: the job has no site",
		line(0, 10, 10, 1, 1): "submitted at different times",
		line(0, 10, 10, 1, 1) + line(20, 10, 10, 1, 2): "1 cores are too few for 2 sites",
	} {
		_, err := Run(t.Context(), read(t, log), options())
		assert.ErrorContains(t, err, want)
	}
}

func TestAReplayStopsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := Run(ctx, read(t, bursts(8, 1)), options())
	assert.ErrorIs(t, err, context.Canceled)
}
