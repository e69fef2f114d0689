package scheduling

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// crowded is a full site with executors of 128 cores, and 250 queued jobs for each.
type crowded struct {
	*virtual
	random *rand.Rand
	users  *rand.Zipf
}

func newCrowded(t testing.TB, executors int) *crowded {
	c := &crowded{virtual: newVirtual(t, Policy{}, slices.Repeat([]int64{128}, executors)...), random: rand.New(rand.NewPCG(1, 0))}
	c.users = rand.NewZipf(c.random, 1.1, 1, uint64(executors*5/2-1))
	for range 250 * executors {
		c.queue()
	}
	c.settle(false)
	return c
}

// queue adds a job. Half of them have one core, and each user overbooks by her own factor.
func (c *crowded) queue() *task {
	user, cores, length := int(c.users.Uint64()), int64(1), Span(10+c.random.IntN(1430))*Minute
	if c.random.IntN(2) == 0 {
		cores = 1 + c.random.Int64N(2<<c.random.IntN(7))
	}
	k := &task{owner: strconv.Itoa(user), runs: length/Span(1+user%5) - Span(c.random.Int64N(int64(Minute)))}
	k.Job = Job{Stage: Queued, Pool: poolID(0), Need: Resources{Cores: cores}, Duration: length, Class: strconv.FormatInt(cores, 10), Account: c.site.Account(k.owner)}
	binary.BigEndian.PutUint64(k.ID[8:], uint64(len(c.tasks)+1))
	c.tasks[k.ID] = k
	c.put(k)
	return k
}

// endNext lets time pass until the next job ends, and returns its pool.
func (c *crowded) endNext() *Pool {
	var next *task
	for _, k := range c.live {
		if p := c.site.Pool(k.Pool); k.Stage == Booked && k.Start <= c.now {
			c.site.MarkDue(k.ID, c.now)
			c.cycle(State{Polls: []Poll{{p, p.executors[0]}}})
		}
		if k.Stage == Running && (next == nil || k.ends < next.ends) {
			next = k
		}
	}
	c.now = next.ends
	c.live = slices.DeleteFunc(c.live, c.end)
	return c.site.Pool(next.Pool)
}

// A search for every queued job in every pool finds no start that the cycles, which skip most of both, have missed.
func TestPromise10ACrowdedSiteLeavesNoGapUnused(t *testing.T) {
	c := newCrowded(t, 6)
	for range 150 {
		c.endNext()
		c.queue()
		c.settle(false)
		d := c.site.newDraft(c.now)
		for range planDepth {
			d.plan(d.next(lowTier))
		}
		for _, j := range c.site.queued {
			for _, p := range c.site.pools {
				fits := j.Need.Fits(p.Timeline.Free(c.now)) && p.Timeline.fits(Slot{c.now.From(c.site.padded(j)), j.Need})
				if fits && !d.hasPassed(j) {
					require.Fail(t, "a gap is unused", "job %s fits into pool %v at %s", j.ID, p.ID, c.now)
				}
			}
		}
		d.erase()
	}
}

// countingExecutor counts how often the scheduler matches a job with it.
type countingExecutor struct {
	Executor
	matches *int
}

func (e countingExecutor) CanRun(j *Job) bool {
	*e.matches++
	return e.Executor.CanRun(j)
}

func TestACycleMatchesFewMoreJobsAtTenTimesTheSite(t *testing.T) {
	matches := func(executors int) (n int) {
		c := newCrowded(t, executors)
		for _, p := range c.site.pools {
			p.executors[0] = countingExecutor{p.executors[0], &n}
		}
		for range 100 {
			c.cycle(State{Freed: []*Pool{c.endNext()}})
		}
		return n
	}
	require.Less(t, matches(80), 3*matches(8))
}
