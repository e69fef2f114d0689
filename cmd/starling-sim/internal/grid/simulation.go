package grid

import (
	"context"
	"fmt"
	"math/rand/v2"

	"starling/scheduling"
)

// simulation is one replay of a log with one strategy.
type simulation struct {
	*input
	setup
	sites  []*site
	tasks  []task // by job
	timers timers
	gossip *gossip // nil: the strategy reads no digests
	usage  *usage
	random *rand.Rand
	now    scheduling.Instant

	unstarted       int // jobs
	moves, moveAsks int
}

// setup is what differs between the replays of one log.
type setup struct {
	strategy Strategy
	sizes    []int64         // cores, by site
	refresh  scheduling.Span // between two digests of a site
	retry    scheduling.Span // between two attempts to move jobs, if nothing new is known
	seed     uint64
}

// task is what became of a job.
type task struct {
	site  int
	left  []int              // the sites that it has moved away from
	start scheduling.Instant // of its program; 0: it hasn't started
}

func newSimulation(in *input, s setup) (*simulation, error) {
	if s.strategy == Central { // serial jobs can't span sites, so one pool of all cores is a queue for all sites
		s.sizes = []int64{sum(s.sizes)}
	}
	sim := &simulation{
		input: in, setup: s, tasks: make([]task, len(in.jobs)), timers: newTimers(),
		random: rand.New(rand.NewPCG(s.seed, 0)), now: epoch, unstarted: len(in.jobs),
	}
	for i, cores := range s.sizes {
		site, err := newSite(sim, i, cores)
		if err != nil {
			return nil, err
		}
		sim.sites = append(sim.sites, site)
	}
	if s.strategy.readsDigests() {
		sim.gossip = newGossip(sim)
	}
	sim.usage = newUsage(sim)
	return sim, nil
}

// run fires timers until all jobs have started.
func (sim *simulation) run(ctx context.Context) error {
	sim.timers.set(timer{jobArrives, 0}, sim.jobs[0].submit)
	for sim.unstarted > 0 {
		if err := ctx.Err(); err != nil {
			return err
		}
		e, found := sim.timers.next()
		if !found {
			return fmt.Errorf("%d jobs never start", sim.unstarted)
		}
		sim.now = e.at
		if err := sim.fire(e.timer); err != nil {
			return err
		}
	}
	return nil
}

func (sim *simulation) fire(t timer) error {
	switch t.kind {
	case jobArrives:
		if next := t.of + 1; next < len(sim.jobs) {
			sim.timers.set(timer{jobArrives, next}, sim.jobs[next].submit)
		}
		return sim.submit(t.of)
	case jobDue:
		return sim.sites[sim.tasks[t.of].site].poll(t.of)
	case jobEnds:
		sim.usage.ended(t.of)
		return sim.sites[sim.tasks[t.of].site].end(t.of)
	case queueDue:
		return sim.sites[t.of].serve()
	case patrolDue:
		return sim.sites[t.of].patrol()
	case digestDue:
		return sim.gossip.publish(sim.sites[t.of])
	case movesDue:
		return sim.moveJobs(sim.sites[t.of])
	}
	sim.usage.report()
	return nil
}

// started records that a job has its core. Its program starts after a delay.
func (sim *simulation) started(i int, delay scheduling.Span) error {
	t := &sim.tasks[i]
	if t.start != 0 {
		return fmt.Errorf("job %d starts twice", i)
	}
	t.start = sim.now.Add(delay)
	sim.unstarted--
	sim.usage.started(i)
	sim.timers.set(timer{jobEnds, i}, t.start.Add(sim.jobs[i].run))
	return nil
}

func (sim *simulation) siteChanged(s *site) {
	if sim.gossip != nil {
		sim.gossip.changed(s)
	}
}
