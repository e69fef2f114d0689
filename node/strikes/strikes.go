// Package strikes counts a node's panics against the jobs that it was working for (promise 31). The counts are in a file of
// their own, since a transaction that panics can write nothing to the store.
package strikes

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"sync"

	"starling/federation/identity"
	"starling/node/data/atomicfile"
	"starling/scheduling"
)

// FileName is that of the file in a node's data directory.
const FileName = "strikes.json"

const (
	// toQuarantine is two, since one panic may have had another job's cause.
	toQuarantine = 2
	lapse        = scheduling.Day
	// maxEntries bounds the file, which is written for each strike.
	maxEntries = 100
	// MaxJobs get a penalty within blamePeriod. If more have panics, the fault is the node's.
	MaxJobs     = 5
	blamePeriod = scheduling.Hour
)

// Suspect is a job that may be to blame.
type Suspect struct {
	Job    identity.UUID
	Family Family
	// Run is its name in its array. A run whose acceptance is lost with the process is made again, with another id.
	Run string
}

// A Family is the runs of an array, or the steps of a workflow. They are alike, so once two of them have a strike, all share
// one penalty, and their parent is quarantined.
type Family struct {
	Parent identity.UUID `json:"parent,omitzero"` // zero for a job that is no part of another
	// User is its owner, since any request can name a parent.
	User string `json:"user,omitzero"`
}

// Penalty is what a job's strikes call for.
type Penalty int

// The penalties.
const (
	None Penalty = iota
	Quarantine
	// Fail is for a job that has ended the process although it had the strikes for a quarantine.
	Fail
)

// Book has the strikes of one node. It is safe for concurrent use. The zero value keeps them only in memory.
type Book struct {
	path string

	mu       sync.Mutex
	stored   stored
	isClosed bool
}

type stored struct {
	Program string                 `json:"program"`
	Jobs    map[identity.UUID]*job `json:"jobs"`
	// Unblamed is the time of the last panic that was one too many to blame a job.
	Unblamed scheduling.Instant `json:"unblamed,omitzero"`
}

type job struct {
	Strikes []scheduling.Instant `json:"strikes"` // the newest ones
	Family  Family               `json:"family,omitzero"`
	Run     string               `json:"run,omitzero"`
	// Fatal says that it has ended the process when it had a penalty, and FatalForAll that its family had one then.
	Fatal       bool `json:"fatal,omitzero"`
	FatalForAll bool `json:"fatalForAll,omitzero"`
}

// Open reads the strikes that the same version of the program has counted: another may have mended their cause. It returns
// an empty book with any error, since a node must start without them.
func Open(path, program string) (*Book, error) {
	b := &Book{path: path, stored: stored{Program: program}}
	content, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return b, nil
	}
	var found stored
	if err == nil {
		err = json.Unmarshal(content, &found)
	}
	if err != nil {
		return b, fmt.Errorf("read %s: %w", path, err)
	}
	if found.Program == program {
		maps.DeleteFunc(found.Jobs, func(_ identity.UUID, j *job) bool { return j == nil })
		b.stored = found
	}
	return b, nil
}

// Add counts a panic from which the node has recovered. After an error, the strike is only in memory.
func (b *Book) Add(s Suspect, now scheduling.Instant) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.add(s, now, false)
}

// AddExit counts a panic that ends the process, unless s is zero. Later panics only follow from that one, and don't count.
func (b *Book) AddExit(s Suspect, now scheduling.Instant) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	err := b.add(s, now, true)
	b.isClosed = true
	return err
}

func (b *Book) add(s Suspect, now scheduling.Instant, isExit bool) error {
	if b.isClosed || s.Job.IsZero() {
		return nil
	}
	if !isExit && b.penalty(s, now) != None { // work that goes on panicking would use up the node's blame for ever
		return nil
	}
	if b.stored.Jobs == nil {
		b.stored.Jobs = map[identity.UUID]*job{}
	}
	maps.DeleteFunc(b.stored.Jobs, func(_ identity.UUID, j *job) bool { return j.count(now, lapse) == 0 })
	b.inherit(s, now)
	j := b.stored.Jobs[s.Job]
	switch parts := b.partsOf(s.Family, now); {
	case len(parts) >= toQuarantine: // one of them takes the strike for all, or an array could fill the file
		j = cmp.Or(j, parts[0])
		j.FatalForAll = j.FatalForAll || isExit
	case j.penalty(now) == None && b.isFull(s, now):
		b.stored.Unblamed = now
		return b.write()
	case j == nil:
		j = &job{Family: s.Family, Run: s.Run}
		b.stored.Jobs[s.Job] = j
	default:
		j.Fatal = j.penalty(now) == Fail || j.penalty(now) == Quarantine && isExit
	}
	j.Strikes = append(j.Strikes[max(0, len(j.Strikes)+1-toQuarantine):], now)
	return b.write()
}

// inherit gives a run the single strike that it got under an earlier id. A penalty stays behind, so that a run which is lost
// at each exit comes to count as two.
func (b *Book) inherit(s Suspect, now scheduling.Instant) {
	if s.Run == "" || b.stored.Jobs[s.Job] != nil {
		return
	}
	for id, j := range b.stored.Jobs {
		if j.Family == s.Family && j.Run == s.Run && j.penalty(now) == None {
			delete(b.stored.Jobs, id)
			b.stored.Jobs[s.Job] = j
			return
		}
	}
}

// isFull reports whether so many jobs are to blame that the fault is the node's. All parts of a job count as that job.
func (b *Book) isFull(s Suspect, now scheduling.Instant) bool {
	penalised := map[identity.UUID]bool{}
	for id, j := range b.stored.Jobs {
		if j.count(now, blamePeriod) > 0 && b.penalty(Suspect{Job: id, Family: j.Family}, now) != None {
			penalised[cmp.Or(j.Family.Parent, id)] = true
		}
	}
	isNew := b.stored.Jobs[s.Job] == nil
	return len(penalised) >= MaxJobs && !penalised[cmp.Or(s.Family.Parent, s.Job)] || isNew && len(b.stored.Jobs) >= maxEntries
}

// partsOf returns the members of a family that have strikes.
func (b *Book) partsOf(f Family, now scheduling.Instant) (parts []*job) {
	for _, j := range b.stored.Jobs {
		if !f.Parent.IsZero() && j.Family == f && j.count(now, lapse) > 0 {
			parts = append(parts, j)
		}
	}
	return parts
}

func (j *job) count(now scheduling.Instant, within scheduling.Span) (count int) {
	for _, at := range j.Strikes {
		if now.Sub(at) < within {
			count++
		}
	}
	return count
}

func (j *job) penalty(now scheduling.Instant) Penalty {
	switch {
	case j == nil || j.count(now, lapse) < toQuarantine:
		return None
	case j.Fatal:
		return Fail
	}
	return Quarantine
}

// Penalty returns what a job's strikes call for, and those of its siblings and its parts.
func (b *Book) Penalty(s Suspect, now scheduling.Instant) Penalty {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.penalty(s, now)
}

func (b *Book) penalty(s Suspect, now scheduling.Instant) Penalty {
	own, siblings := b.stored.Jobs[s.Job].penalty(now), b.partsOf(s.Family, now)
	switch {
	case len(siblings) >= toQuarantine && slices.ContainsFunc(siblings, func(j *job) bool { return j.FatalForAll }):
		return Fail
	case len(siblings) >= toQuarantine, len(b.partsOf(Family{s.Job, s.Family.User}, now)) >= toQuarantine:
		return max(own, Quarantine)
	}
	return own
}

// AnyPenalty reports whether any job has one.
func (b *Book) AnyPenalty(now scheduling.Instant) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	for id, j := range b.stored.Jobs {
		if b.penalty(Suspect{Job: id, Family: j.Family}, now) != None {
			return true
		}
	}
	return false
}

// BlamesNode reports whether too many jobs have had panics lately.
func (b *Book) BlamesNode(now scheduling.Instant) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.stored.Unblamed != 0 && now.Sub(b.stored.Unblamed) < blamePeriod
}

// Clear forgets the strikes of a job, of its siblings and of its parts.
func (b *Book) Clear(s Suspect) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.isClosed {
		return nil
	}
	before := len(b.stored.Jobs)
	maps.DeleteFunc(b.stored.Jobs, func(id identity.UUID, j *job) bool {
		return id == s.Job || j.Family.Parent == s.Job || j.Family == s.Family && !s.Family.Parent.IsZero()
	})
	if len(b.stored.Jobs) == before {
		return nil
	}
	return b.write()
}

func (b *Book) write() error {
	content, err := json.Marshal(b.stored)
	if err != nil || b.path == "" {
		return err
	}
	return atomicfile.Write(b.path, content, 0o600)
}
