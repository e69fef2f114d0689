package simulation

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/client"
	"starling/api/submit"
	"starling/node/config"
)

// farTrip is the round trip between continents.
const farTrip = 300 * time.Millisecond

// simulateFar runs a test on three sites that are far apart. Sites b and c have so many cores each, and a has four.
func simulateFar(t *testing.T, cores int, test func(*testing.T, *federation), changes ...func(*config.Config)) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.latency = farTrip / 2
		f.mendLinks()
		f.settle()
		test(t, f)
	}, func(c *config.Config) {
		if c.Name != "a" {
			c.Capacity = config.Capacity{Cores: int64(cores / 2), Memory: 100_000, Storage: 100_000} // for each of two executors
			c.Uploads.Space = 100_000 * config.GiB
		}
		for _, change := range changes {
			change(c)
		}
	})
}

// tripsUntil waits for a condition, and returns how many round trips have passed since a time.
func (f *federation) tripsUntil(since time.Time, what string, holds func() bool) float64 {
	f.t.Helper()
	for ; !holds(); time.Sleep(farTrip / 2) {
		require.Less(f.t, time.Since(since), waitTimeout, "waited in vain for %s", what)
	}
	trips := float64(time.Since(since).Round(time.Millisecond)) / float64(farTrip)
	f.t.Logf("%s: %.1f round trips", what, trips)
	return trips
}

func TestPromise23AnArrayFillsAFarSiteAndLeavesIt(t *testing.T) {
	for _, c := range []struct {
		runs         int
		fill, cancel float64 // round trips
	}{{10, 12, 6}, {1000, 40, 14}} {
		t.Run(fmt.Sprint(c.runs), func(t *testing.T) {
			simulateFar(t, c.runs, func(t *testing.T, f *federation) {
				began := time.Now()
				id := f.a.submit(alice, "--site b --array 1-%d -- sim wide 50m", c.runs)
				assert.LessOrEqual(t, f.tripsUntil(began, "all run", func() bool { return f.running("wide") == c.runs }), c.fill)

				began = time.Now()
				f.a.do(alice, "cancel %s", id)
				assert.LessOrEqual(t, f.tripsUntil(began, "none runs", func() bool { return f.running("wide") == 0 }), c.cancel)
				assert.Len(t, f.starts("wide"), c.runs)
			})
		})
	}
}

func TestPromise23ShortRunsKeepAFarSiteBusy(t *testing.T) {
	const runs, cores, each = 400, 32, 2 * time.Second
	simulateFar(t, cores, func(t *testing.T, f *federation) {
		took := map[*site]float64{}
		for _, at := range []*site{f.b, f.a} {
			began, tag := time.Now(), "from-"+at.name
			id := at.submit(alice, "--site b --array 1-%d -- sim %s %s", runs, tag, each)
			took[at] = f.tripsUntil(began, tag, func() bool { return len(f.starts(tag)) == runs && f.running(tag) == 0 })
			at.await(alice, id, "COMPLETED")
		}
		assert.GreaterOrEqual(t, took[f.b]/took[f.a], 2.0/3)
	})
}

// An offer begins with the time that staging is expected to take, in which a run has its cores already.
func TestPromise23ShortRunsWithInputsCostNoRoundTripEach(t *testing.T) {
	const runs = 400
	simulateFar(t, 64, func(t *testing.T, f *federation) {
		began := time.Now()
		id := f.c.submit(alice, "--site b --array 1-%d --data %s -- sim each 10ms", runs, f.file("sky", "M33"))
		assert.LessOrEqual(t, f.tripsUntil(began, "all have run", func() bool { return len(f.starts("each")) == runs }), runs/5.0)
		f.c.await(alice, id, "COMPLETED")
	})
}

func TestPromise23SmallResultsGoToAFarStoreManyAtATime(t *testing.T) {
	const runs = 400
	simulateFar(t, 64, func(t *testing.T, f *federation) {
		began := time.Now()
		id := f.c.submit(alice, "--site b --array 1-%d --output /output=starling://c/home/{index}/ -- sim each 10ms", runs)
		assert.LessOrEqual(t, f.tripsUntil(began, "all are sent", func() bool { return f.c.phase(alice, id) == "COMPLETED" }), runs/2.0) // 12 for each, 32 at a time
		assert.Len(t, strings.Fields(f.c.do(alice, "ls home:")), runs)
	}, func(c *config.Config) { c.Results.SmallAtOnce = 96 })
}

func TestResultsAtOnceCountsSmallResultsUnlessTheyHaveALimitOfTheirOwn(t *testing.T) {
	const runs = 20
	simulateFar(t, 64, func(t *testing.T, f *federation) {
		began := time.Now()
		id := f.c.submit(alice, "--site b --array 1-%d --output /output=starling://c/home/{index}/ -- sim each 10ms", runs)
		assert.Greater(t, f.tripsUntil(began, "all are sent", func() bool { return f.c.phase(alice, id) == "COMPLETED" }), 4.0*runs, "one after another")
	}, func(c *config.Config) { c.Results.AtOnce = 1 })
}

func TestPromise23AFarArrayKeepsItsLimitAndItsUsersOffers(t *testing.T) {
	simulateFar(t, 300, func(t *testing.T, f *federation) {
		var set struct {
			Offers []struct{ Meta struct{ UUID string } }
		}
		require.NoError(t, json.Unmarshal([]byte(f.a.do(alice, "offers -o json --site b -- sim chosen 1s")), &set))
		f.a.submit(alice, "--site b --array 1-1000%%250 -- sim wide 50m")
		f.eventually("the array's width", func() bool { return f.running("wide") >= 250 })
		f.a.do(alice, "accept %s", set.Offers[0].Meta.UUID)
		f.awaitStart("chosen")
		assert.Len(t, f.starts("wide"), 250)
	})
}

func TestPromise23JobsLeaveASiteManyAtATime(t *testing.T) {
	const runs = 200
	waiting := func(f *federation) { // at b, while c could run them all
		f.c.do(operator, "drain")
		f.a.submit(alice, "--site b,c --array 1-%d -- sim moved 50m", runs)
		f.eventually("all run at b", func() bool { return f.running("moved") == runs })
		f.c.do(operator, "resume")
		f.settle()
	}
	atC := func(f *federation) func() int {
		return func() int { return len(f.startsWhere(func(s start) bool { return s.site == "c" })) }
	}
	for name, leave := range map[string]func(*federation){
		"drained": func(f *federation) { f.b.do(operator, "drain --stop") },
		"lost":    func(f *federation) { f.b.powerOff() },
	} {
		t.Run(name, func(t *testing.T) {
			simulateFar(t, runs, func(t *testing.T, f *federation) {
				waiting(f)
				leave(f)
				f.tripsUntil(time.Now(), "the first has moved", func() bool { return atC(f)() > 0 })
				assert.LessOrEqual(t, f.tripsUntil(time.Now(), "all have moved", func() bool { return atC(f)() == runs }), 30.0)
			})
		})
	}
}

func TestPromise9ARequestWhoseSiteIsLostForGoodGetsAFinalAnswer(t *testing.T) {
	simulateFar(t, 4, func(t *testing.T, f *federation) {
		direct := func() client.Response {
			const request = `{"executable": {"kind": "urn:starling:executable:process-1.0", "command": ["sim", "unsure", "1m"]}}`
			header := http.Header{"Idempotency-Key": {"once"}, submit.SiteHeader: {"b"}}
			answer, _ := f.a.api(f.a.token(alice)).Do(t.Context(), http.MethodPost, "/direct", header, []byte(request)) // the status says it
			return answer
		}
		f.a.submit(alice, "--site b -- sim warm 1s")
		var failing sync.WaitGroup
		failing.Go(func() { time.Sleep(farTrip + farTrip/4); f.b.powerOff() }) // while the acceptance is on its way
		assert.Equal(t, http.StatusServiceUnavailable, direct().Status)
		failing.Wait()
		f.eventually("b to be removed", func() bool { return f.a.try(operator, "nodes remove b").status == 0 })
		f.settle()
		answer := direct()
		assert.Equal(t, http.StatusConflict, answer.Status)
		assert.Contains(t, string(answer.Body), "was taken out of the federation")
	})
}
