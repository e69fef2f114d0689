package scheduling

import "maps"

const (
	// FailsAtOnce is how soon a program fails that lacks a mount or a library. Python may need seconds to find out.
	FailsAtOnce = 10 * Second
	// steerAfter is how many runs of an array must fail in a row before it avoids a pool.
	steerAfter = 3
	// The time for which it does grows from minSteering to maxSteering. It starts short, since a few bad inputs look
	// just like a broken machine, and grows only if the array works elsewhere.
	minSteering = Minute
	maxSteering = Hour
)

// ArrayKey identifies an array; 0: none.
type ArrayKey uint64

// Steering remembers the arrays whose runs fail at once in a pool. A machine that has lost a mount is always free, and
// would otherwise get, and fail, nearly all runs of an array. The zero value is ready to use.
type Steering struct{ streaks map[ArrayKey]*streak }

type streak struct {
	failures       int     // in a row
	harmless       int     // the longest row that a success has ended: the array fails so often by itself
	first          Instant // when the first run of the row started
	last           Instant // failure
	avoided        Window
	worksElsewhere bool
}

// Failed notes a run that has failed at once, and reports whether its array now begins to avoid the pool.
func (s *Steering) Failed(array ArrayKey, started, now Instant) bool {
	if s.streaks == nil {
		s.streaks = map[ArrayKey]*streak{}
	}
	if s.streaks[array] == nil {
		maps.DeleteFunc(s.streaks, func(_ ArrayKey, old *streak) bool { return now.Sub(old.last) > 2*maxSteering })
		s.streaks[array] = new(streak)
	}
	row := s.streaks[array]
	if row.failures == 0 {
		row.first = started
	}
	if row.last = now; now < row.avoided.End {
		return false
	}
	if row.failures++; row.failures < steerAfter+2*row.harmless || row.avoided.End != 0 && !row.worksElsewhere {
		return false
	}
	row.avoided = now.From(min(max(minSteering, 4*row.avoided.End.Sub(row.avoided.Start)), maxSteering))
	return true
}

// Succeeded notes that a run works in the pool, and reports whether its array now stops avoiding it. A run that started
// before the failed ones proves nothing: the machine may have lost its mount since.
func (s *Steering) Succeeded(array ArrayKey, started, now Instant) bool {
	row, avoided := s.streaks[array], s.Avoids(array, now)
	if row == nil || started.Add(Soon) < row.first {
		return false
	}
	*row = streak{harmless: max(row.harmless, row.failures), last: row.last}
	return avoided
}

// WorksElsewhere notes that an array has runs that don't fail at once.
func (s *Steering) WorksElsewhere(array ArrayKey) {
	if row := s.streaks[array]; row != nil {
		row.worksElsewhere = true
	}
}

// Avoided returns the time in which an array last avoided the pool, or does so now.
func (s *Steering) Avoided(array ArrayKey) Window {
	if row := s.streaks[array]; row != nil {
		return row.avoided
	}
	return Window{}
}

// Avoids reports whether an array's runs use the pool only if no other can run them.
func (s *Steering) Avoids(array ArrayKey, now Instant) bool {
	row := s.streaks[array]
	return row != nil && now < row.avoided.End
}

// HasLastingRun reports whether a run of an array has got past its start here. At a large site it looks at a sample.
func (s *Site) HasLastingRun(array ArrayKey, now Instant) bool {
	sample := 1000
	for _, j := range s.running {
		if sample--; sample < 0 || array == 0 {
			break
		}
		if j.Array == array && j.Started != 0 && now.Sub(j.Started) >= FailsAtOnce {
			return true
		}
	}
	return false
}
