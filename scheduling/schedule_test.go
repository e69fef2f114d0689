package scheduling

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The tables have two pools of four cores, "a" and "b", each with one executor of the same name. Times are in minutes
// from now.

func minute(n int) Instant { return noon.Add(Span(n) * Minute) }

func named(name string) (id [16]byte) {
	copy(id[:], name)
	return id
}

func nameOf(id [16]byte) string { return strings.TrimRight(string(id[:]), "\x00") }

type fakeExecutor struct {
	name    string
	away    bool // for a day
	batch   bool
	refuses string // the name of a job
}

func (e *fakeExecutor) Key() ExecutorID        { return named(e.name) }
func (e *fakeExecutor) CanRun(j *Job) bool     { return nameOf(j.ID) != e.refuses }
func (e *fakeExecutor) Available(Instant) bool { return !e.away }
func (e *fakeExecutor) Queues() bool           { return e.batch }
func (e *fakeExecutor) Silence(Instant) Span {
	if e.away {
		return Day
	}
	return 0
}

// work is a job that runs or waits. In no pool, it has no booking and belongs to "a".
type work struct {
	name     string
	pool     string
	cores    int64
	from, to int
	edit     func(*Job)
}

type scheduleCase struct {
	name        string
	a, b        fakeExecutor
	runs, waits []work
	events      func(s *State, a, b *Pool)
	polls       string // executors, in order
	want        []string
}

// state builds the case's site. Jobs whose start has come became due then, or in the order of the table.
func (c *scheduleCase) state(t *testing.T) State {
	site := NewSite()
	c.a.name, c.b.name = "a", "b"
	executors := map[string]*fakeExecutor{"a": &c.a, "b": &c.b}
	for name, e := range executors {
		site.Add(named(name), idle(t, 4, 0)).AddExecutor(e)
	}
	for _, w := range c.runs {
		p, need := site.Pool(named(w.pool)), Resources{Cores: w.cores}
		require.NoError(t, p.Timeline.Book(Booking{ID: named(w.name), Slot: Slot{Window{minute(w.from), minute(w.to)}, need}}))
		p.Running = p.Running.Add(need)
	}
	for _, w := range c.waits {
		j := &Job{ID: named(w.name), Class: w.name, Pool: named("a"), Need: Resources{Cores: w.cores}, Start: minute(w.from), Duration: Span(w.to-w.from) * Minute}
		if w.edit != nil {
			w.edit(j)
		}
		if w.pool != "" {
			j.Pool = named(w.pool)
			require.NoError(t, site.Pool(j.Pool).Timeline.Book(j.bookingAt(j.Start)))
		}
		site.Put(j, noon)
		if w.pool != "" && site.Pool(j.Pool).DueAt(j) <= noon {
			site.MarkDue(j.ID, min(j.Start, noon))
		}
	}
	state := State{Site: site, ExecutorTimeout: Hour}
	for _, name := range strings.Fields(c.polls) {
		state.Polls = append(state.Polls, Poll{site.Pool(named(name)), executors[name]})
	}
	if c.events != nil {
		c.events(&state, site.Pool(named("a")), site.Pool(named("b")))
	}
	return state
}

func describe(plan Plan) (lines []string) {
	for _, d := range plan.Decisions {
		line := fmt.Sprintf("%s %s", d.Action, nameOf(d.Job))
		switch d.Action {
		case Book:
			line += fmt.Sprintf(" in %s at %d", nameOf(d.Pool), d.At.Sub(noon)/Minute)
		case Start:
			line += " in " + nameOf(d.Pool)
		}
		lines = append(lines, line+": "+string(d.Cause))
	}
	return lines
}

func placeX(s *State, _, _ *Pool)        { s.Unplaced = []Placement{{named("x"), noon}} }
func backfillA(s *State, a, _ *Pool)     { s.Freed = []*Pool{a} }
func checkTimeouts(s *State, _, _ *Pool) { s.CheckTimeouts = true }
func failedOnA(j *Job)                   { j.FailedOn = named("a") }
func lastAttemptAfterA(j *Job)           { j.FailedOn, j.LastAttempt = named("a"), true }
func latestStart(n int) func(*Job)       { return func(j *Job) { j.NotAfter = minute(n) } }

// parkedX makes job x unschedulable since a time, and adds further events.
func parkedX(since int, more func(*State)) func(*State, *Pool, *Pool) {
	return func(s *State, _, _ *Pool) {
		s.Site.Apply(Plan{Decisions: []Decision{{Job: named("x"), Action: Park, At: minute(since)}}})
		more(s)
	}
}

func startCases() []scheduleCase {
	return []scheduleCase{{
		name:  "polls get the due jobs in the order in which they became due",
		waits: []work{{"y", "a", 1, 0, 10, nil}, {"x", "a", 2, 0, 10, nil}, {"later", "a", 1, 5, 10, nil}},
		polls: "a a a",
		want:  []string{"start y in a: longest due", "start x in a: longest due"},
	}, {
		name:  "an executor passes over a job that it can't run",
		a:     fakeExecutor{refuses: "x"},
		waits: []work{{"x", "a", 1, 0, 10, nil}, {"y", "a", 1, 0, 10, nil}},
		polls: "a",
		want:  []string{"start y in a: longest due"},
	}, {
		name:  "a job that overruns its slot keeps others out",
		runs:  []work{{"overrun", "a", 2, -10, 0, nil}},
		waits: []work{{"x", "a", 2, 0, 10, nil}, {"y", "a", 2, 0, 10, nil}},
		polls: "a a",
		want:  []string{"start x in a: longest due"},
	}, {
		name:  "a batch system gets a job before its booked start",
		a:     fakeExecutor{batch: true},
		waits: []work{{"x", "a", 4, 30, 40, nil}},
		polls: "a",
		want:  []string{"start x in a: longest due"},
	}, {
		name:  "a job without its data is deferred",
		waits: []work{{"x", "a", 1, 0, 10, func(j *Job) { j.AwaitsData = true }}, {"y", "a", 1, 0, 10, nil}},
		polls: "a",
		want:  []string{"defer x: no data", "start y in a: longest due"},
	}, {
		name:  "those behind a late job make way",
		b:     fakeExecutor{away: true},
		waits: []work{{"x", "a", 4, -5, 5, nil}, {"y", "a", 4, 5, 15, nil}},
		polls: "a",
		want:  []string{"late x: no poll", "book x in a at 0: catch up", "book y in a at 10: made way", "start x in a: longest due"},
	}, {
		name:  "a job with a latest start makes no way",
		b:     fakeExecutor{away: true},
		waits: []work{{"x", "a", 4, -5, 5, nil}, {"y", "a", 4, 5, 15, latestStart(6)}},
		polls: "a",
		want:  []string{"late x: no poll", "book x in a at 15: catch up"},
	}, {
		name:  "a job that has missed its latest start expires",
		waits: []work{{"x", "a", 4, -5, 5, latestStart(-1)}},
		polls: "a",
		want:  []string{"expire x: timed out"},
	}, {
		name:  "an idle executor steals a job that has been due for a while",
		waits: []work{{"x", "a", 2, -1, 9, nil}, {"fresh", "a", 2, 0, 10, nil}},
		polls: "b b",
		want:  []string{"late x: no poll", "book x in b at 0: stolen", "start x in b: stolen"},
	}, {
		name:  "stealing delays no booking",
		waits: []work{{"x", "a", 2, -1, 9, nil}, {"y", "b", 4, 5, 10, nil}},
		polls: "b",
	}, {
		name:  "an executor doesn't steal the last attempt of a job that it has failed",
		waits: []work{{"x", "b", 2, -30, 30, lastAttemptAfterA}},
		polls: "a",
	}}
}

func placeCases() []scheduleCase {
	return []scheduleCase{{
		name:  "a job is booked where it starts first",
		runs:  []work{{"r", "a", 4, 0, 30, nil}, {"s", "b", 4, 0, 20, nil}},
		waits: []work{{"x", "", 1, 0, 10, nil}}, events: placeX,
		want: []string{"book x in b at 20: requested"},
	}, {
		name:  "a retry waits a little for another executor",
		runs:  []work{{"r", "b", 4, 0, 5, nil}},
		waits: []work{{"x", "", 1, 0, 10, failedOnA}}, events: placeX,
		want: []string{"book x in b at 5: requested"},
	}, {
		name:  "a retry goes back rather than wait long",
		runs:  []work{{"r", "b", 4, 0, 60, nil}},
		waits: []work{{"x", "", 1, 0, 10, failedOnA}}, events: placeX,
		want: []string{"book x in a at 0: requested"},
	}, {
		name:  "the last attempt waits for the sound executor, though the broken one is idle",
		runs:  []work{{"r", "b", 4, 0, 60, nil}},
		waits: []work{{"x", "", 1, 0, 10, lastAttemptAfterA}},
		events: func(s *State, a, b *Pool) {
			placeX(s, a, b)
			backfillA(s, a, b)
		},
		want: []string{"book x in b at 60: requested"},
	}, {
		name:  "the last attempt goes back if there is no other executor",
		b:     fakeExecutor{away: true},
		waits: []work{{"x", "", 1, 0, 10, lastAttemptAfterA}}, events: placeX,
		want: []string{"book x in a at 0: requested"},
	}, {
		name:  "a job expires if all pools are full until its latest start",
		runs:  []work{{"r", "a", 4, 0, 30, nil}, {"s", "b", 4, 0, 20, nil}},
		waits: []work{{"x", "", 1, 0, 10, latestStart(10)}}, events: placeX,
		want: []string{"expire x: requested"},
	}, {
		name:  "but not if it has failed on an executor that is sick now, and may recover",
		a:     fakeExecutor{refuses: "x"},
		runs:  []work{{"r", "b", 4, 0, 180, nil}},
		waits: []work{{"x", "", 1, 0, 10, func(j *Job) { j.NotAfter, j.Failed = minute(60), true }}}, events: placeX,
		want: []string{"book x in a at 0: requested"},
	}, {
		name:  "a job that fits nowhere is parked",
		waits: []work{{"x", "", 8, 0, 10, nil}}, events: placeX,
		want: []string{"park x: requested"},
	}, {
		name:   "a parked job is booked when it has an executor",
		waits:  []work{{"x", "", 4, 0, 10, nil}},
		events: parkedX(-90, func(s *State) { s.ExecutorsChanged = true }),
		want:   []string{"book x in a at 0: executor came"},
	}, {
		name:   "an accepted job takes an earlier slot",
		runs:   []work{{"r", "a", 4, 0, 30, nil}},
		waits:  []work{{"x", "a", 4, 30, 40, nil}},
		events: func(s *State, _, _ *Pool) { s.Accepted = []EntryID{named("x")} },
		want:   []string{"book x in b at 0: earlier slot"},
	}}
}

func rebookCases() []scheduleCase {
	return []scheduleCase{{
		name:  "freed capacity goes to the earliest booking of any pool, and the pool's own move up",
		runs:  []work{{"r", "b", 4, 0, 20, nil}},
		waits: []work{{"own", "a", 4, 30, 40, nil}, {"x", "b", 4, 20, 30, nil}}, events: backfillA,
		want: []string{"book x in a at 0: earlier slot", "book own in a at 10: earlier slot"},
	}, {
		name:  "backfill keeps to the earliest start",
		waits: []work{{"x", "a", 4, 30, 40, func(j *Job) { j.NotBefore = minute(20) }}}, events: backfillA,
		want: []string{"book x in a at 20: earlier slot"},
	}, {
		name:  "when a pool shrinks, the first job keeps its start",
		b:     fakeExecutor{away: true},
		waits: []work{{"x", "a", 2, 5, 15, nil}, {"y", "a", 2, 6, 16, nil}},
		events: func(s *State, a, _ *Pool) {
			_ = a.Timeline.SetCapacity(Resources{Cores: 2})
			s.Shrunk = []*Pool{a}
		},
		want: []string{"book x in a at 5: pool shrank", "book y in a at 15: pool shrank"},
	}, {
		name:   "jobs leave a deserted pool if another can run them",
		a:      fakeExecutor{away: true},
		b:      fakeExecutor{refuses: "y"},
		waits:  []work{{"x", "a", 2, 5, 15, nil}, {"y", "a", 2, 5, 15, nil}},
		events: func(s *State, a, _ *Pool) { s.Deserted = []*Pool{a} },
		want:   []string{"book x in b at 0: executor left"},
	}}
}

func timeoutCases() []scheduleCase {
	return []scheduleCase{{
		name:   "only jobs that were due for the whole timeout fail with their executor",
		a:      fakeExecutor{away: true},
		waits:  []work{{"x", "a", 1, -90, -80, nil}, {"y", "a", 1, -30, -20, nil}, {"z", "b", 1, -90, -80, nil}},
		events: checkTimeouts,
		want:   []string{"fail x: timed out"},
	}, {
		name:  "a due job expires without a poll",
		waits: []work{{"x", "a", 1, -5, 5, latestStart(-1)}}, events: checkTimeouts,
		want: []string{"expire x: timed out"},
	}, {
		name:   "a parked job times out",
		waits:  []work{{"x", "", 8, 0, 10, nil}},
		events: parkedX(-90, func(s *State) { s.CheckTimeouts = true }),
		want:   []string{"fail x: timed out"},
	}, {
		name:   "a parked job outlasts maintenance",
		waits:  []work{{"x", "", 8, 0, 10, nil}},
		events: parkedX(-90, func(s *State) { s.CheckTimeouts, s.InMaintenance = true, func(*Job) bool { return true } }),
	}}
}

func TestSchedule(t *testing.T) {
	for _, c := range slices.Concat(startCases(), placeCases(), rebookCases(), timeoutCases()) {
		t.Run(c.name, func(t *testing.T) {
			state := c.state(t)
			before := dump(state.Site)
			assert.Equal(t, c.want, describe(Schedule(state, noon)))
			assert.Equal(t, before, dump(state.Site), "Schedule changed its input")

			plan := Schedule(state, noon)
			require.NoError(t, plan.Err)
			assert.Equal(t, c.want, describe(plan), "the same input gave another plan")
			state.Site.Apply(plan)
			checkApplied(t, state.Site, plan)
		})
	}
}

// checkApplied checks that the timelines agree with the last decision about each job.
func checkApplied(t *testing.T, site *Site, plan Plan) {
	last := map[EntryID]Decision{}
	for _, d := range plan.Decisions {
		last[d.Job] = d
	}
	for id, d := range last {
		for _, p := range site.pools {
			b, found := p.Timeline.Booking(id)
			if d.Action != Defer {
				assert.Equal(t, p.ID == d.Pool, found, "%s in %s", nameOf(id), nameOf(p.ID))
			}
			if found && d.Action == Book {
				assert.Equal(t, d.At, b.Slot.Start)
			}
			assert.Equal(t, found && d.Action != Start, b.Movable)
		}
	}
}
