package batch

import (
	"cmp"
	"log/slog"
	"time"

	"starling/api/despatch"
	"starling/node/data/transfer"
	"starling/node/executor/work"
)

// Options says how a Backend works; each zero value but those of System, Root and Stager
// means the default.
type Options struct {
	// Python says how requirements are installed.
	Python work.Python
	System System
	// Root is the directory of everything, which the system's machines share where jobs work
	// in their directories. One backend has it at a time.
	Root string
	// WatchRoot says that Root is on a file system that can stall or be unmounted.
	WatchRoot bool
	// Attempts is the work area's directory in the site's shared one; "": it has none.
	Attempts string
	// Open says that jobs are processes of their users there, who come into Root: the names of
	// attempts' directories are such that nobody guesses another's.
	Open bool
	// Stager fetches data.
	Stager *transfer.Stager
	// Home says that programs run in their work directory: where a session has no READWRITE
	// volume, everything in it is output.
	Home bool
	// Limit is how much of what the system has is used at a time; 0: all there is.
	Limit despatch.Capacity
	// Grace is how long a program that is to end has to save what it has: the site's.
	Grace time.Duration
	// Unbooked and Retention are the work area's: 1 GiB and 7 days.
	Unbooked  int64
	Retention time.Duration
	Logger    *slog.Logger // nil: slog.Default()
	Timing    Timing
}

// Timing is how long things take; each zero value means the default.
type Timing struct {
	// Poll is how often the system is asked how its jobs are: 5 s. Soon is how often just after
	// one was submitted: 1 s, and then more and more seldom. Idle is how often while there are
	// none: 1 minute.
	Poll, Soon, Idle time.Duration
	// Doubt is how long List may need to show a job that was submitted: 15 s.
	Doubt time.Duration
	// Memory is how long List has a job after its end, at least: 5 minutes.
	Memory time.Duration
	// Print is how often what a program prints is collected while it runs: 3 s.
	Print time.Duration
	// Look is how often the storage of a session is measured while its program runs: 10 s, since
	// many machines share the file system.
	Look time.Duration
	// Survey is how often the system is asked what it has: 1 minute.
	Survey time.Duration
	// Answer is how long it may take to answer: 1 minute.
	Answer time.Duration
	// Away is the longest pause before a system that doesn't answer is asked again: 1 minute.
	Away time.Duration
	// Stuck is how much longer than its grace a job may take to end, before it is told again
	// to: 1 minute.
	Stuck time.Duration
	// Return is how long a job's files may take to come back from their copy after a stop: 5 minutes. The node waits for 10.
	Return time.Duration
}

func (o Options) withDefaults() Options {
	o.Logger = cmp.Or(o.Logger, slog.Default())
	t := &o.Timing
	t.Poll = cmp.Or(t.Poll, 5*time.Second)
	t.Soon = cmp.Or(t.Soon, time.Second)
	t.Idle = cmp.Or(t.Idle, time.Minute)
	t.Doubt = cmp.Or(t.Doubt, 15*time.Second)
	t.Memory = cmp.Or(t.Memory, 5*time.Minute)
	t.Print = cmp.Or(t.Print, 3*time.Second)
	t.Look = cmp.Or(t.Look, 10*time.Second)
	t.Survey = cmp.Or(t.Survey, time.Minute)
	t.Answer = cmp.Or(t.Answer, time.Minute)
	t.Away = cmp.Or(t.Away, time.Minute)
	t.Stuck = cmp.Or(t.Stuck, time.Minute)
	t.Return = cmp.Or(t.Return, 5*time.Minute)
	return o
}
