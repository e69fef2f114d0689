// Package strikes counts a node's panics against the jobs that it was working for (promise 31). The counts are in a file of
// their own, since a transaction that panics can write nothing to the store.
package strikes

import (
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
	// MaxJobs are blamed within blamePeriod. If more have panics, the fault is the node's.
	MaxJobs     = 5
	blamePeriod = scheduling.Hour
)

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
	Fatal   bool                 `json:"fatal,omitzero"`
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
func (b *Book) Add(id identity.UUID, now scheduling.Instant) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.add(id, now, false)
}

// AddExit counts a panic that ends the process, unless id is zero. Later panics only follow from that one, and don't count.
func (b *Book) AddExit(id identity.UUID, now scheduling.Instant) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	err := b.add(id, now, true)
	b.isClosed = true
	return err
}

func (b *Book) add(id identity.UUID, now scheduling.Instant, isExit bool) error {
	if b.isClosed || id.IsZero() {
		return nil
	}
	if b.stored.Jobs == nil {
		b.stored.Jobs = map[identity.UUID]*job{}
	}
	maps.DeleteFunc(b.stored.Jobs, func(_ identity.UUID, j *job) bool { return j.count(now, lapse) == 0 })
	j := b.stored.Jobs[id]
	if j == nil && b.blamedLately(now) >= MaxJobs {
		b.stored.Unblamed = now
		return b.write()
	}
	if j == nil {
		j = new(job)
		b.stored.Jobs[id] = j
	}
	j.Fatal = j.penalty(now) == Fail || j.penalty(now) == Quarantine && isExit
	j.Strikes = append(j.Strikes[max(0, len(j.Strikes)+1-toQuarantine):], now)
	return b.write()
}

func (b *Book) blamedLately(now scheduling.Instant) (count int) {
	for _, j := range b.stored.Jobs {
		if j.count(now, blamePeriod) > 0 {
			count++
		}
	}
	return count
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

// Penalty returns what a job's strikes call for.
func (b *Book) Penalty(id identity.UUID, now scheduling.Instant) Penalty {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.stored.Jobs[id].penalty(now)
}

// Penalised lists the jobs that have a penalty.
func (b *Book) Penalised(now scheduling.Instant) []identity.UUID {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.DeleteFunc(slices.Collect(maps.Keys(b.stored.Jobs)), func(id identity.UUID) bool { return b.stored.Jobs[id].penalty(now) == None })
}

// BlamesNode reports whether too many jobs have had panics lately.
func (b *Book) BlamesNode(now scheduling.Instant) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.stored.Unblamed != 0 && now.Sub(b.stored.Unblamed) < blamePeriod
}

// Clear forgets a job's strikes.
func (b *Book) Clear(id identity.UUID) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.isClosed || b.stored.Jobs[id] == nil {
		return nil
	}
	delete(b.stored.Jobs, id)
	return b.write()
}

func (b *Book) write() error {
	content, err := json.Marshal(b.stored)
	if err != nil || b.path == "" {
		return err
	}
	return atomicfile.Write(b.path, content, 0o600)
}
