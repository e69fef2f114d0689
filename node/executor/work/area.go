package work

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"starling/api/despatch"
	"starling/node/data/shared"
	"starling/node/data/transfer"
	"starling/node/executor"
)

// Options says what an Area is; each zero value but those of Root and Stager
// means the default.
type Options struct {
	// Root is the directory of everything. One area has it at a time.
	Root string
	// Shared is where new attempts are made instead, in the site's shared directory; "": in Root. Those that Root
	// has from before stay there.
	Shared string
	// Stager fetches data.
	Stager *transfer.Stager
	// Home says that programs run in their work directory: where a session has
	// no READWRITE volume, everything in it is output.
	Home bool
	// Elsewhere says that programs run on other machines, and go on when this one crashes:
	// what is known of them is on the disk before they begin.
	Elsewhere bool
	// Secret, if there is one, makes names of attempts' directories that nobody guesses: for an
	// area that programs of other users can come into. It stays the same.
	Secret string
	// Unbooked is how much storage, in GiB, a session may use that has booked
	// less: 1.
	Unbooked int64
	// Look is how often the storage of a session is measured while its program runs: 1 s.
	Look time.Duration
	// Retention is how long outputs are kept after the end: 7 days.
	Retention time.Duration
	// Python says how requirements are installed.
	Python Python
	// Copy, if not nil, has another machine call CopyHere for an attempt, and waits for that.
	Copy func(ctx context.Context, a *Attempt, bytes int64) error
	// UseInCache is set where programs run in their users' copies. Each user then has the environments, and the area only their
	// manifests. It reports whether she still has one, and renews it.
	UseInCache func(ctx context.Context, a *Attempt, environment string) bool
	// Tidy, if not nil, is called whenever old attempts are removed, to remove
	// what else the backend has that belongs to none.
	Tidy   func(context.Context)
	Logger *slog.Logger // nil: slog.Default()
}

// Roots are the directories that have attempts.
func (o Options) Roots() []string {
	if o.Shared == "" || o.Shared == o.Root {
		return []string{o.Root}
	}
	return []string{o.Root, o.Shared}
}

// Area holds the attempts of one executor. It implements the parts of an
// executor.Backend that find attempts again.
type Area struct {
	Options
	end     context.CancelFunc
	sweeper sync.WaitGroup
	soon    chan struct{} // holds one token when the sweeper is to look again

	environments *environments
	sightings    map[string]sighting // of the other executors' areas; only the sweeper uses it
}

// Open makes the root, if need be, and begins to remove what has been kept long
// enough. Close ends that.
func Open(o Options) (*Area, error) {
	if o.Stager == nil {
		return nil, errors.New("work needs a stager")
	}
	o.Unbooked = cmp.Or(o.Unbooked, 1)
	o.Look = cmp.Or(o.Look, time.Second)
	o.Retention = cmp.Or(o.Retention, 7*24*time.Hour)
	o.Logger = cmp.Or(o.Logger, slog.Default())
	root, err := filepath.Abs(o.Root)
	if err != nil {
		return nil, err
	}
	o.Root = root
	for _, root := range o.Roots() {
		if err := os.MkdirAll(root, 0o700); err != nil {
			return nil, fmt.Errorf("create the work directory: %w", err)
		}
	}
	ctx, end := context.WithCancel(context.Background())
	a := &Area{Options: o, environments: newEnvironments(), sightings: map[string]sighting{}, end: end, soon: make(chan struct{}, 1)}
	a.sweeper.Go(func() { a.sweep(ctx) })
	return a, nil
}

// Close ends the removal of old attempts.
func (a *Area) Close() {
	a.end()
	a.sweeper.Wait()
}

// Adopt implements executor.Backend: every attempt with a state that isn't
// settled. A state that can't be parsed was being written when everything died,
// before anything was started.
func (a *Area) Adopt(context.Context) ([]*despatch.Despatch, error) {
	var dirs []Dir
	for _, root := range a.Roots() {
		entries, err := os.ReadDir(root)
		if err != nil {
			return nil, err
		}
		for _, entry := range entries {
			if entry.IsDir() {
				dirs = append(dirs, Dir(filepath.Join(root, entry.Name())))
			}
		}
	}
	var found []*despatch.Despatch
	for _, dir := range dirs {
		s, err := dir.load()
		switch {
		case shared.IsTransient(err):
			return nil, err
		case errors.As(err, new(*fs.PathError)): // it is settled, or no attempt
			continue
		case err != nil:
			a.Logger.Error("a state can't be read; its attempt is given up", "file", dir.Join(stateFile), "error", err)
			dir.Remove()
			continue
		}
		if s.Despatch.Session.UUID == probeSession { // no node knows it
			dir.Remove()
			continue
		}
		found = append(found, &s.Despatch)
	}
	return found, nil
}

// Settle implements executor.Backend.
func (a *Area) Settle(d *despatch.Despatch) {
	dir, err := a.directory(d)
	if err == nil && d.IsMember() { // its results are with machine 0
		err = dir.Remove()
	} else if err == nil {
		err = dir.settle()
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, errBadSession) {
		a.Logger.Error("an attempt can't be marked as settled; it will be reported again", "error", err)
	}
}

// Attempt finds an attempt's directory, or makes it. What lies there of another
// life of the session is removed.
func (a *Area) Attempt(d *despatch.Despatch, report executor.Reporter) (*Attempt, error) {
	dir, err := a.directory(d)
	if err != nil {
		return nil, err
	}
	t := &Attempt{Area: a, Despatch: d, Dir: dir, Report: report}
	old, err := dir.load()
	if shared.IsTransient(err) {
		return nil, err
	}
	if err == nil && old.Despatch.HistoryRef == d.HistoryRef && old.Despatch.Fence == d.Fence {
		t.State, t.resumed = old, true
		t.State.durable = a.Elsewhere
		if old.Run {
			return t, nil
		}
		return t, transfer.RemovePartial(dir.Work())
	}
	if _, lost := os.Lstat(string(dir)); lost == nil {
		if err == nil {
			a.rescue(dir, old)
		}
		if err := dir.Remove(); err != nil {
			return nil, err
		}
	}
	t.State = newState(d)
	t.State.durable = a.Elsewhere
	return t, dir.create()
}
