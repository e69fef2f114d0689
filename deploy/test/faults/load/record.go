package load

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"
)

// Kind is what an operation was.
type Kind string

// The kinds of operations that are checked.
const (
	Ask               Kind = "ask"                // for offers
	Direct            Kind = "direct"             // ask, and take the best at once
	Accept            Kind = "accept"             // an offer
	Reject            Kind = "reject"             // an offer
	Cancel            Kind = "cancel"             // a session
	Read              Kind = "read"               // a session
	Look              Kind = "look"               // at lists, history, accounts and nodes
	Pry               Kind = "pry"                // into a session of somebody else
	Allocate          Kind = "allocate"           // one more to a proposal of the load: a strong write
	ReadAllocated     Kind = "read-allocated"     // how much it has: a strong read
	ReadHistory       Kind = "read-history"       // of a session: a strong read
	Report            Kind = "report"             // by an executor
	Send              Kind = "send"               // a file, by an executor
	Complete          Kind = "complete"           // an attempt
	CompleteAgain     Kind = "complete-again"     // with the same report
	CompleteOtherwise Kind = "complete-otherwise" // with another one
)

// Outcome is what came of an operation.
type Outcome string

// The outcomes. What was refused has certainly not been done; what is unknown may have
// been, or may yet be.
const (
	Acknowledged Outcome = "acknowledged"
	Refused      Outcome = "refused"
	Unknown      Outcome = "unknown"
)

// Op is one request, repeated at one site after the other until one answered.
type Op struct {
	Kind     Kind
	Who      string
	Object   string        // the session, offer set or attempt that it is of
	Key      string        // the Idempotency-Key
	Site     string        // that answered, or was asked last
	Call     time.Duration // when it was first sent
	Return   time.Duration // when it was answered or given up
	Outcome  Outcome
	Status   int
	Phase    string            // of the session, by the answer
	Amount   int               // by ReadAllocated
	Attempts map[string]string // by ReadHistory: the phase of each
	Answer   []byte            // where it was refused
	Error    string            // where it is unknown
}

// Offer is one that somebody was made.
type Offer struct {
	Set         string
	Asked, Made time.Duration // when it was asked for, and told
	GoodFor     time.Duration
}

// Attempt is one despatch, as its executor knows it. Times are 0 for what never was.
type Attempt struct {
	Ref, Session, Executor string
	Cores                  int64
	Asked, Begun           time.Duration // when the executor asked for work, and got it
	Stopped                time.Duration // when it was told to stop
	Ended                  time.Duration // when it stopped working
	Completed              time.Duration // when its completion was acknowledged
	Lost                   time.Duration // when it was told that the attempt isn't its own any more
	Outcome                string
	File                   *File
}

// File is one whose arrival was acknowledged.
type File struct{ Name, SHA256 string }

// Record is all that was done and told.
type Record struct {
	Loss      Loss `json:",omitzero"`
	Seed      uint64
	Length    time.Duration
	Ops       []*Op
	Offers    map[string]*Offer // by session
	Attempts  []*Attempt
	Chains    []Chain
	Executors map[string]int64 // their cores, by UUID
}

// Accepted are the sessions of which somebody was told that they are accepted.
func (r *Record) Accepted() map[string]bool {
	accepted := map[string]bool{}
	for _, o := range r.Ops {
		if (o.Kind == Accept || o.Kind == Direct) && o.Outcome == Acknowledged && o.Object != "" {
			accepted[o.Object] = true
		}
	}
	return accepted
}

// Figures are what a load comes to.
type Figures struct {
	Answered map[Kind]int
	// Trouble is how often nobody knows what came of an operation, by reason.
	Trouble map[string]int
	// Gap is the longest time in which no strong write was acknowledged.
	Gap time.Duration
}

// Total is how many operations were answered.
func (f Figures) Total() (all int) {
	for _, count := range f.Answered {
		all += count
	}
	return all
}

// String is the figures in a line.
func (f Figures) String() string {
	line := fmt.Sprintf("%d operations answered, no strong write for at most %s", f.Total(), f.Gap.Round(time.Millisecond))
	for _, reason := range slices.Sorted(maps.Keys(f.Trouble)) {
		line += fmt.Sprintf("; %s × %d", reason, f.Trouble[reason])
	}
	return line
}

// journal is a record while it is written.
type journal struct {
	began  time.Time
	forget bool

	mu      sync.Mutex
	record  Record
	figures Figures
	written time.Duration // when a strong write was last acknowledged
}

func newJournal(o Options) journal {
	return journal{
		began: time.Now(), forget: o.Forget, figures: Figures{Answered: map[Kind]int{}, Trouble: map[string]int{}},
		record: Record{Seed: o.Seed, Offers: map[string]*Offer{}, Executors: map[string]int64{}},
	}
}

func (j *journal) now() time.Duration { return time.Since(j.began) }

// add writes an operation down that is over.
func (j *journal) add(o *Op) {
	j.note(func(r *Record) {
		switch {
		case o.Outcome != Unknown:
			j.figures.Answered[o.Kind]++
		case len(j.figures.Trouble) < 100: // errors may say anything
			j.figures.Trouble[o.Error]++
		}
		if o.Kind == Allocate && o.Outcome == Acknowledged {
			j.figures.Gap = max(j.figures.Gap, o.Return-j.written)
			j.written = max(j.written, o.Return)
		}
		if !j.forget {
			r.Ops = append(r.Ops, o)
		}
	})
}

// note changes the record.
func (j *journal) note(change func(r *Record)) {
	j.mu.Lock()
	defer j.mu.Unlock()
	change(&j.record)
}

// sum is the figures until now.
func (j *journal) sum() Figures {
	j.mu.Lock()
	defer j.mu.Unlock()
	return Figures{maps.Clone(j.figures.Answered), maps.Clone(j.figures.Trouble), j.figures.Gap}
}
