package scheduling

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func drawWeights(t *rapid.T, least int) (owners []string, weights map[string]float64) {
	weights = map[string]float64{}
	for i, w := range rapid.SliceOfN(rapid.IntRange(1, 4), least, 4).Draw(t, "weights") {
		owners = append(owners, fmt.Sprint("owner", i))
		weights[owners[i]] = float64(w)
	}
	return owners, weights
}

// With any owners, weights, sizes, priorities and arrivals: no pool is overbooked, no reserved start is missed, no core
// idles while a job fits, and every job runs in the end.
func TestPromise15TheQueueKeepsItsPromises(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		owners, weights := drawWeights(t, 1)
		pools := rapid.SliceOfN(rapid.Int64Range(4, 12), 1, 3).Draw(t, "pools")
		v := newVirtual(t, Policy{Weights: weights, Grace: Minute, PreemptNormal: rapid.Bool().Draw(t, "preempt")}, pools...)
		v.check = v.checkNothingIdles
		for range rapid.IntRange(1, 25).Draw(t, "arrivals") {
			length := Span(rapid.IntRange(2, 120).Draw(t, "minutes")) * Minute
			edits := []func(*task){
				runsFor(length / Span(rapid.IntRange(1, 4).Draw(t, "overbooked"))),
				with(rapid.SampledFrom([]Priority{Normal, Normal, Normal, Low, Urgent}).Draw(t, "priority")),
			}
			if later := rapid.SampledFrom([]Span{0, 0, 0, 0, Hour, Day}).Draw(t, "later"); later > 0 {
				edits = append(edits, notBefore(v.now.Add(later)))
			}
			v.flood(rapid.SampledFrom([]int{1, 1, 1, 3, 8, 40}).Draw(t, "jobs"), rapid.SampledFrom(owners).Draw(t, "owner"),
				rapid.Int64Range(1, pools[0]).Draw(t, "cores"), length, edits...)
			v.run(Span(rapid.IntRange(0, 60).Draw(t, "pause")) * Minute)
		}
		for range 100 {
			if v.site.QueueLength()+len(v.live) > 0 {
				v.run(Day)
			}
		}
		for _, k := range v.tasks {
			require.True(t, k.done, "job %s starves", k.ID)
			require.GreaterOrEqual(t, k.firstStart, k.NotBefore)
			if k.offered.Commitment == Reservation {
				require.LessOrEqual(t, k.firstStart, k.offered.Slot.Start, "job %s misses its reserved start", k.ID)
				require.Zero(t, k.preempted)
			}
		}
		require.Equal(t, Usage{}, v.site.root.committed)
		require.Empty(t, v.site.root.active)
	})
}

// checkNothingIdles fails if a queued job fits now and would end before anything else could start, even if padded. Such
// a job delays nobody, wherever it is in the order.
func (v *virtual) checkNothingIdles() {
	quiet := Forever
	for _, p := range v.site.pools {
		require.True(v.t, p.Running.Fits(p.Timeline.capacity))
		quiet = min(quiet, p.Timeline.nextChange(v.now))
	}
	for _, j := range v.site.queued {
		if j.NotBefore > v.now {
			quiet = min(quiet, j.NotBefore)
		}
	}
	for _, j := range v.site.queued {
		for _, p := range v.site.pools {
			if j.NotBefore <= v.now && v.now.Add(v.site.padded(j)) <= quiet && j.Need.Fits(p.Timeline.Free(v.now)) {
				require.Fail(v.t, "a core idles", "job %s fits into pool %v at %s", j.ID, p.ID, v.now)
			}
		}
	}
}

// flooder is an owner who always has work waiting.
type flooder struct {
	weight            float64
	narrowest, widest int64
	overbooks         Span
}

// checkShares floods 16 cores, and compares what each owner gets after the first day with her share.
func checkShares(t require.TestingT, owners []flooder, seed uint64, measured Span, tolerance float64) {
	weights, sum := map[string]float64{}, 0.0
	for i, o := range owners {
		weights[fmt.Sprint("owner", i)] = o.weight
		sum += o.weight
	}
	v := newVirtual(t, Policy{Weights: weights, HalfLife: Day}, 16)
	random := rand.New(rand.NewPCG(seed, 0))
	for v.now < noon.Add(Day+measured) {
		for i, o := range owners {
			for name := fmt.Sprint("owner", i); v.site.Account(name).queued() < 10; {
				runs := Span(60+random.IntN(90)) * Minute
				v.submit(name, o.narrowest+random.Int64N(o.widest-o.narrowest+1), runs*o.overbooks, runsFor(runs))
			}
		}
		v.run(Hour)
	}
	used, total := v.used(noon.Add(Day))
	for name, weight := range weights {
		require.InDelta(t, weight/sum, used[name]/total, tolerance, name)
	}
	require.Greater(t, total/Resources{Cores: 16}.For(measured).Cores, 0.85)
}

// Owners who always have work waiting get the site in proportion to their weights, whatever they send and book.
func TestPromise15SharesConverge(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		names, weights := drawWeights(t, 2)
		seed := rapid.Uint64().Draw(t, "seed")
		var owners []flooder
		for _, name := range names {
			owners = append(owners, flooder{weights[name], 1, rapid.Int64Range(2, 4).Draw(t, "widest"), Span(rapid.IntRange(1, 10).Draw(t, "overbooks"))})
		}
		checkShares(t, owners, seed, 3*Day, 0.03)
	})
}

func TestPromise15TheShapeOfJobsGainsNoShare(t *testing.T) {
	t.Run("narrow jobs that are booked exactly", func(t *testing.T) {
		checkShares(t, []flooder{{4, 1, 4, 5}, {1, 1, 2, 1}, {4, 1, 4, 3}, {4, 1, 3, 6}}, 5, 30*Day, 0.01)
	})
	t.Run("jobs that need most of the site", func(t *testing.T) {
		checkShares(t, []flooder{{4, 1, 4, 5}, {1, 12, 12, 5}, {4, 1, 4, 5}, {4, 1, 4, 5}}, 5, 10*Day, 0.02)
	})
}
