package grid

import (
	"slices"

	"starling/scheduling"
	"starling/scheduling/placement"
)

const (
	// moveTick is how often a node looks for jobs to move.
	moveTick = scheduling.Second
	// moveTime is how long a handover takes. The job's new core is idle meanwhile.
	moveTime = scheduling.Second
	// maxFailedAsks ends a site's round of moves.
	maxFailedAsks = 4
)

// planMoves lets a site look for moves at its first tick after a delay.
//
// A node looks at every tick. Here it looks after it has accepted a job, after a new digest has shown a free core, and
// otherwise once in each retry interval. A node retries within seconds, which is far slower to replay.
func (sim *simulation) planMoves(s *site, delay scheduling.Span) {
	phase := sim.gossip.peers[s.index].phase + moveTick/2 // not in step with its own digests
	sim.timers.setBy(timer{movesDue, s.index}, nextTick(sim.now.Add(delay), moveTick, phase))
}

func (sim *simulation) roomAppeared(at *site) {
	for _, s := range sim.sites {
		if len(s.waiting) > 0 && s != at {
			sim.planMoves(s, 0)
		}
	}
}

// moveJobs is one round of a site. It tries each user's oldest job, and the user's next if that one has moved.
func (sim *simulation) moveJobs(s *site) error {
	var stuck []int // users
	for failed := 0; failed < maxFailedAsks && sim.gossip.showsRoom(s.index, nil); {
		i, found := s.oldestWaiting(stuck)
		if !found {
			break
		}
		if !sim.gossip.showsRoom(s.index, sim.tasks[i].left) {
			stuck = append(stuck, sim.jobs[i].user)
			continue
		}
		moved, err := sim.tryMove(s, i)
		if err != nil {
			return err
		}
		if !moved {
			stuck, failed = append(stuck, sim.jobs[i].user), failed+1
		}
	}
	if len(s.waiting) > 0 {
		sim.planMoves(s, sim.retry-moveTick)
	}
	return nil
}

// tryMove asks the short list for offers for a waiting job, and moves it if the best one is worth it.
func (sim *simulation) tryMove(from *site, i int) (moved bool, err error) {
	sim.moveAsks++
	demand, t := sim.demandOf(i), &sim.tasks[i]
	demand.Preparing = moveTime
	asked := sim.gossip.shortList(from.index, demand, t.left)
	if len(asked) == 0 {
		return false, nil
	}
	best, err := sim.bestOffer(i, demand, asked)
	if err != nil {
		return false, err
	}
	move := placement.Move{Here: scheduling.Forever, Slot: best.Slot.Start, There: best.start, Reserved: best.Commitment == scheduling.Reservation}
	if !move.Worthwhile(sim.now) { // however long it would wait here; that saves the forecast
		return false, nil
	}
	if move.Here = from.expectedStart(i); !move.Worthwhile(sim.now) {
		return false, nil
	}
	if err := from.withdraw(i); err != nil {
		return false, err
	}
	sim.moves++
	t.left = append(t.left, from.index)
	return true, sim.accept(i, from.index, demand, best)
}

// oldestWaiting returns the site's oldest waiting job, apart from those of some users.
func (s *site) oldestWaiting(except []int) (oldest int, found bool) {
	for user, jobs := range s.waiting {
		if (!found || jobs[0] < oldest) && !slices.Contains(except, user) {
			oldest, found = jobs[0], true
		}
	}
	return oldest, found
}

func (s *site) addWaiting(i int) {
	user := s.sim.jobs[i].user
	at, _ := slices.BinarySearch(s.waiting[user], i)
	s.waiting[user] = slices.Insert(s.waiting[user], at, i)
}

func (s *site) removeWaiting(i int) {
	user := s.sim.jobs[i].user
	at, _ := slices.BinarySearch(s.waiting[user], i)
	if s.waiting[user] = slices.Delete(s.waiting[user], at, at+1); len(s.waiting[user]) == 0 {
		delete(s.waiting, user)
	}
}
