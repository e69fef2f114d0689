package node

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/consensus/consensustest"
	"starling/federation/identity"
	"starling/node/broker/offers"
)

// gridEvent is a job or a fault, and the pause after it.
type gridEvent struct {
	What                string
	Site, Seconds, Wait int
	Cores               int64
}

func gridEvents(kinds ...string) *rapid.Generator[[]gridEvent] {
	return rapid.SliceOfN(rapid.Custom(func(t *rapid.T) gridEvent {
		return gridEvent{
			What: rapid.SampledFrom(kinds).Draw(t, "what"), Site: rapid.IntRange(0, 2).Draw(t, "site"),
			Cores: gridCores - rapid.Int64Range(0, gridCores-1).Draw(t, "cores"), Seconds: 70 - rapid.IntRange(0, 69).Draw(t, "seconds"),
			Wait: rapid.IntRange(0, 8).Draw(t, "wait"),
		}
	}), 16, 24)
}

// Whatever is lost, every session ends once and is charged once. Without faults no program runs twice, and no job
// waits beside an idle site. A case takes seconds, so there are few unless STORM_COUNT says more.
func TestPromises10And16WorkMovesAndEndsOnce(t *testing.T) {
	for _, seed := range consensustest.Seeds(t, 0, 4) {
		for _, kinds := range [][]string{{"job", "job", "job", "blocker"}, {"job", "cut", "job", "kill", "job", "blocker", "job"}} {
			faulty := slices.Contains(kinds, "cut")
			t.Run(fmt.Sprint(seed, " faults=", faulty), func(t *testing.T) {
				t.Parallel()
				events := gridEvents(kinds...).Example(int(seed))
				inTime(t, func(t *testing.T) {
					(&gridRun{grid: newGrid(t, 3), faulty: faulty, idle: map[idleBeside]int{}}).play(events)
				})
			})
		}
	}
}

type gridRun struct {
	*grid
	faulty bool
	jobs   map[identity.UUID]int64 // and their cores
	idle   map[idleBeside]int      // for how many seconds
	down   *member
	healAt time.Time
}

type idleBeside struct {
	job  identity.UUID
	site string
}

func (r *gridRun) play(events []gridEvent) {
	r.jobs = map[identity.UUID]int64{}
	for _, e := range events {
		switch at := r.sites[e.Site]; {
		case at.isStopped:
		case e.What == "job":
			r.jobs[r.submit(at, e.Cores, e.Seconds, offers.Asking{})] = e.Cores
		case e.What == "blocker": // it ends far sooner than it is booked, which upsets all estimates
			r.submit(at, gridCores, overbooked+e.Seconds/2, only(at.options.Name))
		case r.down == nil: // a majority stays
			r.down, r.healAt = at, time.Now().Add(time.Duration(e.Seconds)*time.Second)
			if e.What == "kill" {
				r.kill(at)
			} else {
				r.cut(at, true)
			}
		}
		for range e.Wait {
			r.tick()
		}
	}
	for until := time.Now().Add(time.Hour); r.down != nil || r.busy(); r.tick() {
		require.True(r.t, time.Now().Before(until), "the sites never come to rest")
	}
	r.check()
}

func (r *gridRun) busy() bool {
	return slices.ContainsFunc(r.sites, func(s *member) bool {
		return s.inCustody() > 0 || s.raft.Status().Outbox.Depth > 0 || s.freeCores() < gridCores
	})
}

// longestBesideIdle is the gain that makes a move worthwhile, the longest pause of a site that was refused, and some slack.
const longestBesideIdle = 10 + 8 + 7

func (r *gridRun) tick() {
	time.Sleep(time.Second)
	if r.down != nil && time.Now().After(r.healAt) {
		if r.down.isStopped {
			r.revive(r.down)
		} else {
			r.cut(r.down, false)
		}
		r.down = nil
	}
	if r.faulty {
		return
	}
	for _, s := range r.sites {
		fast, _ := s.Digest()
		for job := range r.jobs {
			left := slices.ContainsFunc(s.moves(job), func(m accounting.Move) bool { return string(m.From) == s.name })
			key := idleBeside{job, s.name}
			if r.idle[key]++; r.started(job) > 0 || left || fast.Free.Cores < gridCores {
				r.idle[key] = 0
			}
			require.LessOrEqual(r.t, r.idle[key], longestBesideIdle, "job %s waits while %s is idle", job, s.name)
		}
	}
}

func (r *gridRun) check() {
	history, moved, twice := r.audited(), 0, 0
	for job := range r.jobs {
		completed, charged := 0, 0
		for _, h := range history {
			if h.Session != accounting.SessionID(job.String()) {
				continue
			}
			if h.Phase == accounting.Completed {
				completed++
			}
			if len(h.Charges) > 0 {
				charged++
			}
		}
		assert.Equal(r.t, [2]int{1, 1}, [2]int{completed, charged}, "completions and charges of %s", job)
		for _, s := range r.sites {
			read := r.read(s, job)
			assert.Equal(r.t, ivoa.SessionCompleted, read.Phase, "%s at %s: %q", job, s.name, textsOf(read))
		}
		if !r.faulty {
			assert.Equal(r.t, 1, r.started(job), "starts of %s", job)
		}
		moved, twice = moved+min(1, len(r.sites[0].moves(job))), twice+min(1, r.started(job)-1)
	}
	r.t.Logf("of %d jobs %d moved, and %d ran more than once", len(r.jobs), moved, twice)
}
