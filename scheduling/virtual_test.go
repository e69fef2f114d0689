package scheduling

import (
	"encoding/binary"
	"slices"
	"strconv"
	"strings"

	"github.com/stretchr/testify/require"
)

// virtual drives a site in virtual time as a node does: offers, cycles, polls and the ends of jobs.
type virtual struct {
	t     require.TestingT
	site  *Site
	now   Instant
	wake  Instant
	tasks map[EntryID]*task
	live  []*task // booked or running
	check func()  // called whenever the site has come to rest
}

// task is a job with what really becomes of it.
type task struct {
	Job
	owner      string // a path, with spaces
	runs       Span
	offered    Proposal
	ends       Instant // of its attempt
	done       bool
	preempted  int
	firstStart Instant
}

func newVirtual(t require.TestingT, policy Policy, pools ...int64) *virtual {
	v := &virtual{t: t, site: NewSite(), now: noon, tasks: map[EntryID]*task{}}
	v.site.SetPolicy(policy)
	for i, cores := range pools {
		v.site.Add(poolID(i), idle(t, cores, 0)).AddExecutor(&fakeExecutor{name: strconv.Itoa(i + 1)})
	}
	return v
}

func (v *virtual) offers(owner string, d Demand, priority Priority) ([]Proposal, []Refusal) {
	var candidates []Candidate
	for _, p := range v.site.pools {
		candidates = append(candidates, Candidate{Timeline: p.Timeline})
	}
	who := Applicant{Account: v.site.Account(strings.Fields(owner)...), Priority: priority}
	return v.site.Offer(who, candidates, d, Constraints{}, Limits{Now: v.now, HeldUntil: v.now})
}

// submit accepts the best offer for a job that runs for all the time it books, unless an edit says otherwise.
func (v *virtual) submit(owner string, cores int64, length Span, edits ...func(*task)) *task {
	k := &task{owner: owner, runs: length, Job: Job{
		Need: Resources{Cores: cores}, Duration: length, Class: strconv.FormatInt(cores, 10), Account: v.site.Account(strings.Fields(owner)...),
	}}
	binary.BigEndian.PutUint64(k.ID[8:], uint64(len(v.tasks)+1))
	for _, edit := range edits {
		edit(k)
	}
	proposals, refusals := v.offers(owner, Demand{Min: k.Need, Duration: length, Start: StartInterval{k.NotBefore, k.NotAfter}}, k.Priority)
	require.NotEmpty(v.t, proposals, "%v", refusals)
	k.offered = proposals[0]
	pool := v.site.pools[k.offered.Candidate]
	k.Pool, k.Start, k.Unreserved = pool.ID, k.offered.Slot.Start, k.offered.Commitment != Reservation
	if k.offered.Commitment == QueuePlace {
		k.Stage = Queued
	} else {
		require.NoError(v.t, pool.Timeline.Book(k.bookingAt(k.Start)))
		v.live = append(v.live, k)
	}
	v.tasks[k.ID] = k
	v.put(k)
	v.settle(false)
	return k
}

func (v *virtual) flood(n int, owner string, cores int64, length Span, edits ...func(*task)) (tasks []*task) {
	for range n {
		tasks = append(tasks, v.submit(owner, cores, length, edits...))
	}
	return tasks
}

func with(p Priority) func(*task)     { return func(k *task) { k.Priority = p } }
func runsFor(s Span) func(*task)      { return func(k *task) { k.runs = s } }
func notBefore(i Instant) func(*task) { return func(k *task) { k.NotBefore = i } }

func (v *virtual) put(k *task) {
	j := k.Job
	v.site.Put(&j, v.now)
}

// settle runs cycles until nothing more happens at this instant.
func (v *virtual) settle(periodic bool) {
	for busy := true; busy; {
		plan := v.cycle(State{Freed: v.site.pools, CheckTimeouts: periodic, ExecutorTimeout: Hour})
		v.wake, busy = plan.Wake, len(plan.Decisions) > 0
		var polls []Poll
		for _, k := range v.live {
			if p := v.site.Pool(k.Pool); k.Stage == Booked && k.Start <= v.now {
				v.site.MarkDue(k.ID, v.now)
				polls = append(polls, Poll{p, p.executors[0]})
			}
		}
		busy = len(v.cycle(State{Polls: polls}).Decisions) > 0 || busy
	}
	if v.check != nil {
		v.check()
	}
}

func (v *virtual) cycle(state State) Plan {
	state.Site = v.site
	plan := Schedule(state, v.now)
	require.NoError(v.t, plan.Err)
	v.site.Apply(plan)
	for _, d := range plan.Decisions {
		k := v.tasks[d.Job]
		switch d.Action {
		case Book:
			if k.Stage == Queued {
				v.live = append(v.live, k)
			}
			k.Stage, k.Pool, k.Start = Booked, d.Pool, d.At
		case Start:
			k.Stage, k.Started, k.ends = Running, v.now, v.now.Add(k.runs)
			if k.firstStart == 0 {
				k.firstStart = v.now
			}
			p := v.site.Pool(k.Pool)
			p.Running = p.Running.Add(k.Need)
		case Stop:
			k.Stopping, k.Preempted, k.ends = true, k.ends > d.At, min(k.ends, d.At)
		default:
			require.Fail(v.t, "unexpected decision", "%s: %s", d.Action, d.Cause)
		}
		v.put(k)
	}
	return plan
}

// run lets time pass, with a periodic cycle every hour.
func (v *virtual) run(span Span) {
	for until := v.now.Add(span); v.now < until; {
		hour := v.now - v.now%Instant(Hour) + Instant(Hour)
		next := min(until, hour)
		if v.wake > v.now {
			next = min(next, v.wake)
		}
		for _, k := range v.live {
			if k.Stage == Running {
				next = min(next, k.ends)
			} else if k.Start > v.now {
				next = min(next, k.Start)
			}
		}
		v.now = next
		v.live = slices.DeleteFunc(v.live, v.end)
		v.settle(next == hour)
	}
}

// end ends a task's attempt if its time has come.
func (v *virtual) end(k *task) bool {
	if k.Stage != Running || k.ends > v.now {
		return false
	}
	p := v.site.Pool(k.Pool)
	p.Running = p.Running.Sub(k.Need)
	_ = p.Timeline.End(k.ID, v.now)
	p.Timeline.Prune(v.now)
	if k.done = !k.Preempted; k.done {
		v.site.Forget(k.ID, v.now)
		return true
	}
	k.preempted++
	k.Stage, k.Started, k.Stopping, k.Preempted = Queued, 0, false, false
	v.put(k)
	return true
}

// used sums up the core time of the tasks that have ended since an instant, by owner.
func (v *virtual) used(since Instant) (byOwner map[string]float64, total float64) {
	byOwner = map[string]float64{}
	for _, k := range v.tasks {
		if k.done && k.Started >= since {
			byOwner[k.owner] += k.Need.For(k.runs).Cores
			total += k.Need.For(k.runs).Cores
		}
	}
	return byOwner, total
}
