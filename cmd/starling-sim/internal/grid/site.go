package grid

import (
	"encoding/binary"
	"fmt"
	"strconv"

	"starling/scheduling"
)

// A node's defaults.
const (
	holdTime        = 5 * scheduling.Minute
	horizon         = 14 * scheduling.Day
	executorTimeout = 2 * scheduling.Hour
)

// patrolEvery is how often a site with a queue looks for jobs that have been overtaken for a day. A node does that
// every minute, which would take most of a replay's time.
const patrolEvery = scheduling.Hour

var oneCore = scheduling.Resources{Cores: 1}

// site drives the scheduler of one site with one pool. It makes the calls that package node/broker/booking makes, and decides
// nothing itself.
type site struct {
	*scheduling.Site
	sim      *simulation
	index    int
	pool     *scheduling.Pool
	accounts []*scheduling.Account // by user
	waiting  map[int][]int         // by user: the jobs that haven't started, the oldest first
	running  int
}

func newSite(sim *simulation, index int, cores int64) (*site, error) {
	line, err := scheduling.NewTimeline(scheduling.Resources{Cores: cores})
	if err != nil {
		return nil, err
	}
	s := &site{Site: scheduling.NewSite(), sim: sim, index: index, waiting: map[int][]int{}}
	s.pool = s.Add(scheduling.PoolID{1}, line)
	s.pool.AddExecutor(executor{})
	for user := range sim.users {
		s.accounts = append(s.accounts, s.Account(strconv.Itoa(user)))
	}
	return s, nil
}

// offer returns the site's best offer for a job. A site offers at least a place in its queue.
func (s *site) offer(i int, demand scheduling.Demand) (scheduling.Proposal, error) {
	now := s.sim.now
	offers, refusals := s.Offer(scheduling.Applicant{Account: s.accounts[s.sim.jobs[i].user]},
		[]scheduling.Candidate{{Timeline: s.pool.Timeline}}, demand, scheduling.Constraints{},
		scheduling.Limits{Now: now, HeldUntil: now.Add(holdTime), Horizon: horizon})
	if len(offers) == 0 {
		return scheduling.Proposal{}, fmt.Errorf("site %d makes no offer for job %d: %v", s.index, i, refusals)
	}
	return offers[0], nil
}

// accept takes a job on the terms of an offer.
func (s *site) accept(i int, demand scheduling.Demand, offer scheduling.Proposal) error {
	j := &scheduling.Job{
		ID: entry(i), Need: demand.Min, Duration: demand.Total(), Overhead: demand.Preparing, Account: s.accounts[s.sim.jobs[i].user],
		Unreserved: offer.Commitment != scheduling.Reservation, Pool: s.pool.ID, Start: offer.Slot.Start, NotBefore: s.sim.now,
	}
	s.sim.tasks[i].site = s.index
	s.addWaiting(i)
	if offer.Commitment == scheduling.QueuePlace {
		j.Stage = scheduling.Queued
		s.Put(j, s.sim.now)
		return s.serve()
	}
	slot := scheduling.Slot{Window: j.Start.From(j.Duration), Resources: j.Need}
	if err := s.pool.Timeline.Book(scheduling.Booking{ID: j.ID, Slot: slot, NotBefore: j.NotBefore, Movable: true}); err != nil {
		return err
	}
	s.booked(j)
	return s.schedule(scheduling.State{Accepted: []scheduling.EntryID{j.ID}})
}

func (s *site) booked(j *scheduling.Job) {
	s.Put(j, s.sim.now)
	s.sim.timers.set(timer{jobDue, indexOf(j.ID)}, max(j.Start, s.sim.now))
}

// expectedStart returns the booked or estimated start of a waiting job.
func (s *site) expectedStart(i int) scheduling.Instant {
	if estimate, queued := s.Forecast(s.sim.now).Of(entry(i)); queued {
		return estimate.Start
	}
	return s.Job(entry(i)).Start
}

// withdraw gives up a waiting job.
func (s *site) withdraw(i int) error {
	s.removeWaiting(i)
	s.sim.timers.cancel(timer{jobDue, i})
	if s.Job(entry(i)).Stage == scheduling.Booked {
		if err := s.pool.Timeline.End(entry(i), s.sim.now); err != nil {
			return err
		}
	}
	s.Forget(entry(i), s.sim.now)
	return s.serve()
}

// poll lets the executor ask for work at a job's booked start.
func (s *site) poll(i int) error {
	s.MarkDue(entry(i), s.sim.now)
	return s.schedule(scheduling.State{Polls: []scheduling.Poll{{Pool: s.pool, Executor: executor{}}}})
}

// end frees the core of a job that has ended.
func (s *site) end(i int) error {
	s.running--
	s.pool.Running = s.pool.Running.Sub(oneCore)
	if err := s.pool.Timeline.End(entry(i), s.sim.now); err != nil {
		return err
	}
	s.pool.Timeline.Prune(s.sim.now - 1) // other jobs may end at this instant, too
	s.Forget(entry(i), s.sim.now)
	return s.serve()
}

func (s *site) serve() error { return s.schedule(scheduling.State{Freed: []*scheduling.Pool{s.pool}}) }

func (s *site) patrol() error { return s.schedule(scheduling.State{CheckTimeouts: true}) }

// schedule runs one cycle and carries out its plan.
func (s *site) schedule(state scheduling.State) error {
	state.Site, state.ExecutorTimeout = s.Site, executorTimeout
	plan := scheduling.Schedule(state, s.sim.now)
	if plan.Err != nil {
		return plan.Err
	}
	s.Apply(plan)
	for _, d := range plan.Decisions {
		if err := s.carryOut(d); err != nil {
			return err
		}
	}
	s.sim.siteChanged(s)
	if s.QueueLength() > 0 {
		s.sim.timers.setBy(timer{patrolDue, s.index}, s.sim.now.Add(patrolEvery))
		if plan.Wake != 0 && plan.Wake < scheduling.Forever {
			s.sim.timers.set(timer{queueDue, s.index}, plan.Wake)
		}
	}
	if len(plan.Freed) > 0 {
		return s.serve()
	}
	return nil
}

func (s *site) carryOut(d scheduling.Decision) error {
	j, i := *s.Job(d.Job), indexOf(d.Job)
	switch d.Action {
	case scheduling.Book:
		j.Stage, j.Start = scheduling.Booked, d.At
		j.Unreserved = j.Unreserved && d.Cause != scheduling.Overtaken
		s.booked(&j)
		return nil
	case scheduling.Start:
		j.Stage, j.Started = scheduling.Running, s.sim.now
		s.Put(&j, s.sim.now)
		s.running++
		s.pool.Running = s.pool.Running.Add(oneCore)
		s.removeWaiting(i)
		return s.sim.started(i, j.Overhead)
	}
	return fmt.Errorf("job %d: unexpected decision %q (%s)", i, d.Action, d.Cause)
}

// entry is a job's identifier at every site. Identifiers are in the order of submission, as a node's are.
func entry(i int) (id scheduling.EntryID) {
	binary.BigEndian.PutUint64(id[8:], uint64(i))
	return id
}

func indexOf(id scheduling.EntryID) int { return int(binary.BigEndian.Uint64(id[8:])) }

// executor can run everything and is always there.
type executor struct{}

func (executor) Key() scheduling.ExecutorID                 { return scheduling.ExecutorID{1} }
func (executor) CanRun(*scheduling.Job) bool                { return true }
func (executor) Available(scheduling.Instant) bool          { return true }
func (executor) Silence(scheduling.Instant) scheduling.Span { return 0 }
func (executor) Queues() bool                               { return false }
