package shared

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"slices"
	"sync"
	"syscall"
	"time"

	"starling/federation/backoff"
	"starling/node/data/tree"
)

// An Outage is why the directory can't be used at present. It names no path, since users read it.
type Outage string

// The outages that aren't an error of the file system.
const (
	Stalled   Outage = "its file system doesn't answer"
	Unmounted Outage = "it has no marker, so its file system may not be mounted"
	Replaced  Outage = "it has another marker than before"
)

func (o Outage) Error() string { return "the shared directory is unavailable: " + string(o) }

// OutageOf returns the outage in an error; "" if there is none.
func OutageOf(err error) Outage {
	outage, _ := errors.AsType[Outage](err)
	return outage
}

// IsTransient reports whether an error of a file system says nothing about the file, so that the call is to be tried again.
func IsTransient(err error) bool {
	errno, is := errors.AsType[syscall.Errno](err)
	return is && !slices.Contains([]syscall.Errno{
		syscall.ENOENT, syscall.EACCES, syscall.EPERM, syscall.ELOOP, syscall.ENOTDIR, syscall.EISDIR, syscall.EEXIST,
		syscall.ENAMETOOLONG, syscall.ENXIO, syscall.EINVAL, syscall.EXDEV, syscall.ENOTSUP,
	}, errno)
}

const (
	// StallAfter is more than a busy file server takes.
	StallAfter = 5 * time.Second
	// CheckEvery is how often a directory is checked that nobody uses.
	CheckEvery = 5 * time.Second
	// RecoveryTime is how long all machines may take to notice the end of an outage.
	RecoveryTime = time.Minute
)

// A Monitor tells whether a directory can be used, and doesn't hang with its file system. A nil Monitor finds no outage.
type Monitor struct {
	// Site is the name for messages; "" at an executor, which doesn't know it.
	Site string

	read func() (marker string, err error)

	mu           sync.Mutex
	marker       string
	outage       Outage
	stalledSince time.Time
	nextRead     time.Time // during a stall
	lastStall    time.Time
	lastLoss     time.Time // of any other outage
}

// NewMonitor watches the directory that has a marker; for "", the first marker that it finds. read is ReadMarker, unless a
// test has its own.
func NewMonitor(dir, marker string, read func(dir string) (string, error)) *Monitor {
	if read == nil {
		read = ReadMarker
	}
	return &Monitor{marker: marker, read: func() (string, error) { return read(dir) }}
}

// Marker returns the directory's marker; "" if it has never been read.
func (m *Monitor) Marker() string {
	if m == nil {
		return ""
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.marker
}

// Check reads the marker, and returns an Outage or nil. Once a stall is known, it returns at once.
func (m *Monitor) Check() error {
	if m == nil {
		return nil
	}
	err := m.findOutage()
	m.mu.Lock()
	defer m.mu.Unlock()
	if OutageOf(err) == Stalled {
		m.lastStall = time.Now()
	} else if err != nil {
		m.lastLoss = time.Now()
	}
	return err
}

// LastOutages returns when any caller last found the directory stalled, and when unavailable in another way.
func (m *Monitor) LastOutages() (stall, loss time.Time) {
	if m == nil {
		return stall, loss
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.lastStall, m.lastLoss
}

func (m *Monitor) findOutage() error {
	if m.isStalled() {
		return Stalled
	}
	answer := m.beginRead()
	select {
	case err := <-answer:
		return err
	case <-time.After(StallAfter):
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(answer) > 0 {
		return <-answer
	}
	m.outage, m.stalledSince, m.nextRead = Stalled, time.Now(), time.Now().Add(CheckEvery)
	return Stalled
}

// Await reports whether the directory became usable before ctx ended.
func (m *Monitor) Await(ctx context.Context) bool {
	for pauses := (backoff.Backoff{Min: 100 * time.Millisecond, Max: CheckEvery}); m.Check() != nil; {
		if !pauses.Wait(ctx) {
			return false
		}
	}
	return true
}

// isStalled reads again now and then, since a read never returns from a mount that was replaced. The pauses double: each
// read that hangs holds a thread.
func (m *Monitor) isStalled() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.outage == Stalled && time.Now().After(m.nextRead) {
		m.nextRead = time.Now().Add(min(time.Since(m.stalledSince), 10*time.Minute))
		m.beginRead()
	}
	return m.outage == Stalled
}

// beginRead starts a goroutine that nobody can wait for, since it may hang in the kernel.
func (m *Monitor) beginRead() <-chan error {
	answer := make(chan error, 1)
	go func() {
		marker, err := m.read()
		m.mu.Lock()
		defer m.mu.Unlock()
		m.marker = cmp.Or(m.marker, marker)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			err = Unmounted
		case err != nil:
			err = Outage("its marker can't be read: " + tree.Cause(err).Error())
		case marker != m.marker:
			err = Replaced
		}
		m.outage = OutageOf(err)
		answer <- err
	}()
	return answer
}
