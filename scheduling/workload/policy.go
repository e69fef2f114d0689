package workload

// Policy names how a machine chooses what starts when.
type Policy string

// The policies.
const (
	// FCFS starts jobs in the order of their arrival; the first that doesn't fit makes all others wait.
	FCFS Policy = "fcfs"
	// Conservative gives every job the earliest slot that delays nobody before it, and moves slots forward when room
	// appears. A node does that with reservations.
	Conservative Policy = "conservative"
	// EASY gives a slot to the first job of the queue alone; others may start whenever they don't delay that one.
	EASY Policy = "easy"
	// EASYSJBF is EASY that tries the shortest of the others first.
	EASYSJBF Policy = "easy-sjbf"
	// Fair is what a node does by default: reservations within each user's share, and a queue in the order of fair share.
	Fair Policy = "fair"
)

// Policies lists all policies.
func Policies() []Policy { return []Policy{FCFS, Conservative, EASY, EASYSJBF, Fair} }

// scheduler is a policy at work. It is told what happens and books and begins tasks on the replay's machine.
type scheduler interface {
	submitted(i int) error
	ended(i int) error // its room is free already
}

// planner is a scheduler that books starts for later. The others start tasks at once.
type planner interface{ due(i int) error }

// sleeper is a scheduler that sets the replay's timer.
type sleeper interface{ timerFired() error }

func (p Policy) scheduler(r *replay) scheduler {
	switch p {
	case FCFS:
		return &fcfs{replay: r}
	case EASY:
		return newEASY(r, false)
	case EASYSJBF:
		return newEASY(r, true)
	case Fair:
		return newFair(r)
	}
	return conservative{r}
}

type fcfs struct {
	*replay
	waiting []int
}

func (f *fcfs) submitted(i int) error {
	f.waiting = append(f.waiting, i)
	return f.ended(i)
}

func (f *fcfs) ended(int) error {
	for len(f.waiting) > 0 {
		started, err := f.try(f.waiting[0])
		if err != nil || !started {
			return err
		}
		f.waiting = f.waiting[1:]
	}
	return nil
}

// try starts a task now if it fits.
func (r *replay) try(i int) (bool, error) {
	slot, ok := r.fit(i, r.now)
	if !ok {
		return false, nil
	}
	if err := r.book(i, slot, false); err != nil {
		return false, err
	}
	return true, r.begin(i)
}
