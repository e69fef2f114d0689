package scheduling

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func commitments(tasks []*task) (list []Commitment) {
	for _, k := range tasks {
		list = append(list, k.offered.Commitment)
	}
	return list
}

func TestAnOwnerReservesUpToHerShare(t *testing.T) {
	for _, c := range []struct {
		name    string
		weights map[string]float64
		cores   int64
		want    []Commitment
	}{
		{"alone, she has half", nil, 1, []Commitment{Reservation, Reservation, FreeSlot, FreeSlot, QueuePlace}},
		{"with a weight of 3, three quarters", map[string]float64{"alice": 3}, 1, []Commitment{Reservation, Reservation, Reservation, FreeSlot, QueuePlace}},
		{"her only job may be of any size", nil, 4, []Commitment{Reservation, QueuePlace, QueuePlace}},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := newVirtual(t, Policy{Weights: c.weights}, 4)
			assert.Equal(t, c.want, commitments(v.flood(len(c.want), "alice", c.cores, Hour)))
		})
	}
}

func TestAppointmentsCountAgainstTheTimeUntilThem(t *testing.T) {
	v := newVirtual(t, Policy{}, 4)
	for night := range Span(10) {
		k := v.submit("alice", 4, 8*Hour, notBefore(noon.Add(night*Day+10*Hour)))
		assert.Equal(t, Reservation, k.offered.Commitment, "a third of the site's time")
	}
	v, reserved := newVirtual(t, Policy{}, 4), 0
	for day := range Span(14) {
		if v.submit("alice", 4, Day, notBefore(noon.Add(day*Day+Minute))).offered.Commitment == Reservation {
			reserved++
		}
	}
	assert.Equal(t, 7, reserved)
}

func TestAUserWhoIsAloneGetsTheStartsThatWereEstimated(t *testing.T) {
	v := newVirtual(t, Policy{}, 4, 2)
	var tasks []*task
	for i := range int64(40) {
		tasks = append(tasks, v.submit("alice", 1+i*7%4, Span(1+i*5%3)*Hour))
	}
	v.run(4 * Day)
	for i, k := range tasks {
		assert.Equal(t, k.offered.Slot.Start, k.firstStart, "job %d", i)
	}
}

func TestANewcomerStartsWhenTheNextJobEnds(t *testing.T) {
	v := newVirtual(t, Policy{}, 4)
	v.flood(14, "alice", 4, Day, runsFor(20*Hour))
	v.run(Hour)
	k := v.submit("bob", 1, 10*Minute)
	assert.Equal(t, Reservation, k.offered.Commitment)
	assert.Equal(t, hours(24), k.offered.Slot.Start)
	v.run(Day)
	assert.Equal(t, hours(20), k.firstStart)
}

func TestAHeavyUserCannotPassTheQueueOneJobAtATime(t *testing.T) {
	v := newVirtual(t, Policy{}, 4)
	v.site.Charge(v.site.Account("alice"), Resources{Cores: 4}.For(Day), noon, noon)
	v.flood(5, "bob", 4, Hour)
	k := v.submit("alice", 4, Hour)
	assert.Equal(t, QueuePlace, k.offered.Commitment)
	assert.Equal(t, hours(5), k.offered.Slot.Start)
}

func order8(v *virtual) string {
	var owners []string
	for _, e := range v.site.Forecast(v.now).First(8) {
		path := e.Job.Account.Path()
		owners = append(owners, path[len(path)-1])
	}
	return strings.Join(owners, " ")
}

func TestTheOrderOfTheQueue(t *testing.T) {
	hour := Resources{Cores: 1}.For(Hour)
	for _, c := range []struct {
		name   string
		policy Policy
		owners []string // each queues eight jobs of a core and an hour
		before func(*Site)
		edit   func(*Job)
		want   string
	}{
		{name: "equals take turns", owners: []string{"a", "b"}, want: "a b a b a b a b"},
		{name: "by weight", policy: Policy{Weights: map[string]float64{"b": 3}}, owners: []string{"a", "b"}, want: "a b b b a b b b"},
		{name: "the users of a proposal share its part", owners: []string{"P a", "P b", "c"}, want: "a c b c a c b c"},
		{
			name: "past usage counts", owners: []string{"a", "b"}, want: "b b b a b a b a",
			before: func(s *Site) { s.Charge(s.Account("a"), hour.Times(2.5), noon, noon) },
		},
		{
			name: "and decays", policy: Policy{HalfLife: Day}, owners: []string{"a", "b"}, want: "b b a b a b a b",
			before: func(s *Site) { s.Charge(s.Account("a"), hour.Times(6), noon.Add(-2*Day), noon) },
		},
		{
			name: "work that runs elsewhere counts", owners: []string{"a", "b"}, want: "b b b a b a b a",
			before: func(s *Site) {
				s.SetElsewhere(s.Account("a"), hour.Times(100))
				s.SetElsewhere(s.Account("a"), hour.Times(2.5))
			},
		},
		{
			name: "the dominant resource counts", owners: []string{"a", "b"}, want: "a b b b b a b b",
			edit: func(j *Job) {
				if j.Account.name == "a" {
					j.Need.Memory, j.Class = 16, "large" // a quarter of the cores, but all of the memory
				}
			},
		},
		{
			name: "urgent, front, normal, low", owners: []string{"low", "normal", "front", "urgent"}, want: "urgent urgent front front normal normal low low",
			edit: func(j *Job) {
				j.Priority, _ = ParsePriority(j.Account.name)
				if j.Front = j.Account.name == "front"; j.ID[1] >= 2 {
					j.Stage = Held
				}
			},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := newVirtual(t, c.policy)
			v.site.Add(poolID(0), idle(t, 4, 16)).AddExecutor(&fakeExecutor{name: "a"})
			if c.before != nil {
				c.before(v.site)
			}
			for i, owner := range c.owners {
				for n := range byte(8) {
					j := &Job{ID: EntryID{byte(i), n}, Stage: Queued, Pool: poolID(0), Account: v.site.Account(strings.Fields(owner)...), Need: Resources{Cores: 1}, Duration: Hour}
					if c.edit != nil {
						c.edit(j)
					}
					v.site.Put(j, noon)
				}
			}
			assert.Equal(t, c.want, order8(v))
		})
	}
}

func TestSmallJobsBackfillWithoutDelayingAWideOne(t *testing.T) {
	v := newVirtual(t, Policy{}, 4)
	v.submit("alice", 2, 2*Hour)
	wide := v.submit("alice", 4, Hour)
	long, short := v.submit("alice", 1, 3*Hour), v.submit("alice", 1, 2*Hour)
	v.run(Day)
	assert.Equal(t, []Instant{hours(2), hours(3), noon}, []Instant{wide.firstStart, long.firstStart, short.firstStart})
}

func TestAGapIsFilledFromTheEndOfALongQueue(t *testing.T) {
	v := newVirtual(t, Policy{}, 4)
	v.flood(4, "alice", 1, Hour, func(k *task) { k.runs = Span(k.ID[15]) * 15 * Minute })
	v.flood(3*planDepth, "alice", 4, Hour)
	v.submit("alice", 1, 2*Hour)
	last := v.submit("alice", 1, 30*Minute)
	v.run(Hour)
	assert.Equal(t, noon.Add(15*Minute), last.firstStart)
}

func TestATrickleOfSmallJobsDoesNotStarveAWideOne(t *testing.T) {
	for _, c := range []struct {
		name       string
		othersWait bool
		from, to   Instant
	}{
		{"while others wait, fair share holds for a day", true, hours(24), hours(36)},
		{"otherwise it gets a reservation once its start slips", false, hours(2), hours(8)},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := newVirtual(t, Policy{}, 100)
			v.site.Charge(v.site.Account("heavy"), Resources{Cores: 100}.For(30*Day), noon, noon)
			v.flood(2, "light", 60, Hour)
			wide := v.submit("heavy", 100, Hour)
			for range 48 {
				v.submit("light", 1, 3*Hour)
				if c.othersWait {
					v.submit("light", 60, Hour)
				}
				v.run(Hour)
			}
			assert.Greater(t, wide.firstStart, c.from)
			assert.Less(t, wide.firstStart, c.to)
		})
	}
}

func TestAnExactBookingGainsNoGapOverALighterOwner(t *testing.T) {
	for _, c := range []struct {
		name         string
		used, length Span // by bob, who books exactly
		pools        []int64
		starts       bool
	}{
		{"he is heavier", Day, 2 * Hour, []int64{4}, false},
		{"he is lighter", 0, 2 * Hour, []int64{4}, true},
		{"it fits even if overbooked", Day, 30 * Minute, []int64{4}, true},
		{"another pool is free", Day, 2 * Hour, []int64{4, 2}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := newVirtual(t, Policy{}, c.pools...)
			v.site.Charge(v.site.Account("bob"), Resources{Cores: 4}.For(c.used), noon, noon)
			v.submit("bob", 1, Minute)
			v.flood(2, "alice", 3, 5*Hour, runsFor(Hour))
			wide := v.submit("alice", 4, Hour)
			v.run(Hour)
			k := v.submit("bob", 1, c.length)
			assert.Equal(t, c.starts, k.firstStart == v.now)
			assert.Equal(t, c.starts, k.offered.Slot.Start == v.now, "the offer")
			v.run(Day)
			assert.Equal(t, c.used > 0, wide.firstStart == hours(2))
		})
	}
}

func TestLowWorkRunsOnWhatNobodyElseWants(t *testing.T) {
	v := newVirtual(t, Policy{}, 2)
	low := v.flood(4, "bob", 1, Hour, with(Low))
	assert.Equal(t, []Commitment{FreeSlot, FreeSlot, QueuePlace, QueuePlace}, commitments(low))
	v.site.Charge(v.site.Account("alice"), Resources{Cores: 2}.For(Day), noon, noon)
	v.flood(5, "alice", 1, Hour)
	v.run(Day)
	assert.Equal(t, []Instant{hours(3), hours(4)}, []Instant{low[2].firstStart, low[3].firstStart})
}

func TestUrgentWorkStopsTheLeastThatIsNeeded(t *testing.T) {
	type running struct {
		cores    int64
		priority Priority
	}
	for _, c := range []struct {
		name    string
		normal  bool
		pools   []int64
		running []running // of one owner, started a minute apart, and ending together
		cores   int64
		stopped []int // nil: the urgent job waits
	}{
		{"the youngest", false, []int64{3}, []running{{1, Low}, {1, Low}, {1, Low}}, 1, []int{2}},
		{"a small job rather than a large one", false, []int64{4}, []running{{1, Low}, {3, Low}}, 1, []int{0}},
		{"one large job, where small ones don't help", false, []int64{4}, []running{{3, Low}, {1, Low}}, 3, []int{0}},
		{"only for what isn't free", false, []int64{4}, []running{{1, Low}, {1, Low}}, 3, []int{1}},
		{"in the pool where least is lost", false, []int64{4, 2}, []running{{4, Low}, {2, Low}}, 1, []int{1}},
		{"nothing, if that isn't enough", false, []int64{4}, []running{{2, Normal}, {2, Low}}, 3, nil},
		{"no normal job by default", false, []int64{2}, []running{{1, Normal}, {1, Normal}}, 1, nil},
		{"a normal job without a reservation, where allowed", true, []int64{2}, []running{{1, Normal}, {1, Normal}}, 1, []int{1}},
		{"never one that had a reservation", true, []int64{2}, []running{{1, Normal}, {1, Normal}}, 2, nil},
		{"low before normal", true, []int64{4}, []running{{2, Normal}, {1, Low}, {1, Normal}}, 1, []int{1}},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := newVirtual(t, Policy{Grace: 30 * Second, PreemptNormal: c.normal}, c.pools...)
			var tasks []*task
			for i, r := range c.running {
				tasks = append(tasks, v.submit("alice", r.cores, Hour-Span(i)*Minute, with(r.priority)))
				v.run(Minute)
			}
			asked := v.now
			urgent := v.submit("bob", c.cores, Minute, with(Urgent))
			v.run(Day)
			var stopped []int
			for i, k := range tasks {
				if assert.True(t, k.done); k.preempted > 0 {
					stopped = append(stopped, i)
				}
			}
			assert.Equal(t, c.stopped, stopped)
			assert.Equal(t, c.stopped != nil, urgent.firstStart == asked.Add(30*Second), "it started at %s", urgent.firstStart)
			assert.Equal(t, urgent.firstStart, urgent.offered.Slot.Start, "the estimate")
		})
	}
}

func TestCoresAreKeptForShortJobs(t *testing.T) {
	v := newVirtual(t, Policy{ShortCores: 1, ShortWithin: 15 * Minute}, 4)
	long := v.flood(7, "alice", 1, Hour)
	v.check = func() { assert.LessOrEqual(t, v.site.longCores, int64(3)) }
	v.run(Minute)
	short := v.submit("alice", 1, 10*Minute)
	assert.Equal(t, v.now, short.firstStart)
	e, _ := v.site.Forecast(v.now).Of(long[3].ID)
	assert.Equal(t, CoresKept, e.Reason)
	v.run(Day)
	assert.Equal(t, []Instant{noon, hours(1), hours(1), hours(2)}, []Instant{long[2].firstStart, long[3].firstStart, long[5].firstStart, long[6].firstStart})

	_, refusals := v.offers("alice", demand(4, 4), Normal)
	require.Len(t, refusals, 1)
	assert.Contains(t, refusals[0].Reason.String(), "1 of this site's 4 are kept for jobs of at most 15m")
}

func TestAFullSiteQueuesUnlessThereIsALatestStart(t *testing.T) {
	for _, jobs := range []int{12, 3 * planDepth} { // planned one by one, and estimated
		t.Run(fmt.Sprint(jobs), func(t *testing.T) {
			v := newVirtual(t, Policy{}, 4)
			v.flood(jobs, "alice", 4, 7*Day)
			proposals, _ := v.offers("alice", demand(4, 4), Normal)
			require.Len(t, proposals, 1)
			assert.Equal(t, QueuePlace, proposals[0].Commitment)
			assert.Equal(t, noon.Add(Span(jobs)*7*Day), proposals[0].Slot.Start, "beyond the horizon")

			d := demand(4, 4)
			d.Start.Latest = noon.Add(30 * Day)
			proposals, refusals := v.offers("alice", d, Normal)
			assert.Empty(t, proposals)
			require.Len(t, refusals, 1)
			proposals, _ = v.offers("bob", d, Normal)
			assert.NotEmpty(t, proposals, "he goes before her jobs")
		})
	}
}

func TestTheForecastCountsTheJobsAhead(t *testing.T) {
	v := newVirtual(t, Policy{}, 1)
	alice := v.flood(3000, "alice", 1, Hour)
	v.site.Forget(alice[7].ID, v.now)
	e, _ := v.site.Forecast(v.now).Of(alice[2500].ID)
	assert.Equal(t, Estimate{e.Job, 2498, hours(2499), BehindOthers}, e)

	bob := v.flood(400, "bob", 1, Hour)
	e, _ = v.site.Forecast(v.now).Of(bob[300].ID)
	assert.InDelta(t, 600, e.Ahead, 2)
	e, _ = v.site.Forecast(v.now).Of(alice[2500].ID)
	assert.Equal(t, 2498+399, e.Ahead, "his first has a reservation")
}

func TestABatchSystemGetsOnlyWhatCanStartSoon(t *testing.T) {
	for _, c := range []struct {
		name   string
		others []Slot
		ownEnd Instant
		want   int
	}{
		{"full of our jobs", nil, hours(1), 0},
		{"one of which is about to end", nil, noon.Add(30 * Second), 1},
		{"full of others' jobs", []Slot{{Window{noon, hours(1)}, Resources{Cores: 4}}}, 0, maxHandedOver},
	} {
		t.Run(c.name, func(t *testing.T) {
			site := NewSite()
			p := site.Add(poolID(0), idle(t, 4, 0))
			p.AddExecutor(&fakeExecutor{name: "slurm", batch: true})
			require.NoError(t, p.Timeline.Occupy(c.others...))
			if c.ownEnd != 0 {
				booked(t, p.Timeline, 1, noon.Add(-Hour), c.ownEnd, 4)
			}
			for n := range byte(20) {
				site.Put(&Job{ID: EntryID{1, n}, Stage: Queued, Pool: p.ID, Need: Resources{Cores: 4}, Duration: Hour}, noon)
			}
			before := dump(site)
			assert.Len(t, Schedule(State{Site: site, Freed: []*Pool{p}}, noon).Decisions, c.want)
			assert.Equal(t, before, dump(site), "Schedule changed its input")
		})
	}
}

func TestPrioritiesAreReadAsTyped(t *testing.T) {
	for text, want := range map[string]Priority{"": Normal, "Normal": Normal, " LOW ": Low, "urgent": Urgent} {
		got, err := ParsePriority(text)
		assert.NoError(t, err)
		assert.Equal(t, want, got)
	}
	_, err := ParsePriority("high")
	assert.EqualError(t, err, `"high" is not a priority: use low, normal or urgent`)
}

func TestALongJobForTomorrowKeepsNoLongJobOutToday(t *testing.T) {
	v := newVirtual(t, Policy{ShortCores: 1, ShortWithin: 15 * Minute}, 4)
	v.submit("alice", 3, Hour, notBefore(hours(20)))
	first, second := v.submit("bob", 3, Hour), v.submit("bob", 1, Hour)
	overlapping := v.submit("bob", 1, Day)
	v.run(Day)
	assert.Equal(t, []Instant{noon, hours(1), hours(21)}, []Instant{first.firstStart, second.firstStart, overlapping.firstStart})
}
