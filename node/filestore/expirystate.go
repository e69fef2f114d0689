package filestore

import (
	"bytes"
	"context"
	"encoding/gob"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"starling/node/data/atomicfile"
	"starling/node/owner"
)

// expiryState is what the sweeps know of one home. It is stored in the home's trash, out of jobs' reach, as a gob:
// names may have any bytes. If it is lost, notices and the time in the trash begin again.
type expiryState struct {
	Swept   time.Time
	Entries map[string]agedEntry  // those that look old, by path
	Trash   map[string]trashedDay // by the name of its directory
	// Unreported events stay until the node has put them on record.
	Unreported []expiryEvent
	// Remind says that the owner is due a mail, and RemindIn how long it is until the next.
	Remind   bool
	RemindIn time.Duration
}

// agedEntry is an entry of a home that a sweep has looked through.
type agedEntry struct {
	Used      time.Time // anything in it, last
	Bytes     int64
	Announced bool
	Left      time.Duration // of its notice
	Expires   time.Time     // at the earliest, if it is announced
}

// trashedDay is a directory of the trash, with the entries that expired on one day.
type trashedDay struct {
	Left  time.Duration
	Bytes int64
	// Announced says that it has more than what workflows have left.
	Announced bool
}

type eventKind string

const (
	announced      eventKind = "announced"
	expired        eventKind = "expired"
	deletedForAge  eventKind = "age"
	deletedForRoom eventKind = "room"
)

// expiryEvent is one step of some entries on their way out of a home.
type expiryEvent struct {
	Kind    eventKind
	Day     string // the directory in the trash
	Entries int
	Names   []string // of the first few
	Bytes   int64
}

// maxNamed is how many entries an event names.
const maxNamed = 5

func (e *expiryEvent) add(entry string, bytes int64) {
	e.Entries++
	e.Bytes += bytes
	if len(e.Names) < maxNamed {
		e.Names = append(e.Names, entry)
	}
}

func (state *expiryState) note(e expiryEvent) {
	if e.Entries > 0 {
		state.Unreported = append(state.Unreported, e)
	}
}

func (state *expiryState) isEmpty() bool {
	return len(state.Entries)+len(state.Trash)+len(state.Unreported) == 0
}

func (h *homes) stateFile(home string) string {
	return filepath.Join(h.trashDir(home), scratch, "expiry")
}

// stateOf returns the state of a home, whose maps the caller must not change.
func (h *homes) stateOf(home string) (expiryState, error) {
	if known, found := h.states.Load(home); found {
		return known.(expiryState), nil
	}
	h.beside.Lock()
	defer h.beside.Unlock()
	return h.loadState(home)
}

// loadState needs the lock beside.
func (h *homes) loadState(home string) (state expiryState, err error) {
	if known, found := h.states.Load(home); found {
		return known.(expiryState), nil
	}
	stored, err := os.ReadFile(h.stateFile(home))
	if errors.Is(err, fs.ErrNotExist) {
		err = owner.Check(h.monitor)
	}
	if err != nil {
		return state, err
	}
	if gob.NewDecoder(bytes.NewReader(stored)).Decode(&state) != nil {
		state = expiryState{}
	}
	h.states.Store(home, state)
	return state, nil
}

// changeState stores what change makes of a copy of the state, also if that fails half-way.
func (h *homes) changeState(home string, change func(*expiryState) error) error {
	h.beside.Lock()
	defer h.beside.Unlock()
	if !isThere(filepath.Join(h.dir, home)) && !isThere(h.trashDir(home)) { // its user was erased meanwhile
		return nil
	}
	was, err := h.loadState(home)
	if err != nil {
		return err
	}
	state := was
	state.Entries, state.Unreported = maps.Clone(was.Entries), slices.Clone(was.Unreported)
	state.Trash = map[string]trashedDay{}
	maps.Copy(state.Trash, was.Trash)
	err = change(&state)
	h.states.Store(home, state) // on a full disk it is written later
	if was.isEmpty() && state.isEmpty() {
		return err
	}
	return errors.Join(err, h.writeState(home, state))
}

func (h *homes) writeState(home string, state expiryState) error {
	var encoded bytes.Buffer
	if err := gob.NewEncoder(&encoded).Encode(state); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(h.stateFile(home)), 0o700); err != nil {
		return err
	}
	return atomicfile.Write(h.stateFile(home), encoded.Bytes(), 0o600)
}

func isThere(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// homeStatus is what the node needs to know of a home.
type homeStatus struct {
	Unreported []expiryEvent
	HasTrash   bool
	Deadlines  deadlines
	Remind     bool
	Uncounted  bool
}

func (h *homes) status(_ context.Context, home string) (homeStatus, error) {
	state, err := h.stateOf(home)
	days := h.daysInTrash(home)
	return homeStatus{
		Unreported: state.Unreported, HasTrash: len(days) > 0, Uncounted: h.isUncounted(home),
		Deadlines: h.deadlinesOf(home, state, days), Remind: state.Remind,
	}, err
}

// reported says that the node has put the first events of a home on record, and stored the mails that were due.
type reported struct {
	Home   string
	Events int
}

func (h *homes) forgetEvents(_ context.Context, r reported) (none, error) {
	return none{}, h.changeState(r.Home, func(state *expiryState) error {
		state.Unreported = state.Unreported[min(r.Events, len(state.Unreported)):]
		state.Remind = false
		return nil
	})
}
