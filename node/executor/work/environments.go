package work

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"starling/api/despatch"
	"starling/node/data/tree"
)

// EnvironmentsDir, beside the directories of attempts, has the Python environments that were built for them. The time of
// each is that of its last use.
const EnvironmentsDir = "environments"

// failureMemory is how long the runs of an array fail as their first did, without another try.
const failureMemory = 10 * time.Minute

// environments coordinates the attempts and the sweeper of an area.
type environments struct {
	mu       sync.Mutex
	building map[installation]chan struct{} // closed when the build ends
	failures map[arrayInstallation]failedInstallation
	sizes    map[string]int64 // by directory; only the sweeper uses it
}

func newEnvironments() *environments {
	return &environments{building: map[installation]chan struct{}{}, failures: map[arrayInstallation]failedInstallation{}, sizes: map[string]int64{}}
}

// installation is that of an environment by jobs of one size.
type installation struct{ key, size string }

type arrayInstallation struct {
	installation
	array string
}

type failedInstallation struct {
	failure despatch.Failure
	at      time.Time
}

// use reports whether an environment exists, and renews it.
func (e *environments) use(dir string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	now := time.Now()
	return os.Chtimes(dir, now, now) == nil
}

// lock gives the right to build an environment, or else a channel that is closed when that right is free.
func (e *environments) lock(of installation) (unlock func(), busy <-chan struct{}) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if other := e.building[of]; other != nil {
		return nil, other
	}
	done := make(chan struct{})
	e.building[of] = done
	return func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		delete(e.building, of)
		close(done)
	}, nil
}

// add moves a new environment into its place, unless there is one: jobs of different sizes may have built it twice. Its
// files are on the disk before it has its name.
func (e *environments) add(built, dir string) error {
	if e.use(dir) {
		return nil
	}
	file, err := os.Open(built)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := cmp.Or(unix.Syncfs(int(file.Fd())), file.Chmod(0o755)); err != nil {
		return err
	}
	if err := os.Mkdir(filepath.Dir(dir), 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	now := time.Now()
	if err := cmp.Or(os.Chtimes(built, now, now), os.Rename(built, dir)); err != nil && !e.use(dir) {
		return err
	}
	return nil
}

// noteFailure spares the other runs of an array a failure.
func (e *environments) noteFailure(of installation, array string, failure despatch.Failure, now time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	maps.DeleteFunc(e.failures, func(_ arrayInstallation, f failedInstallation) bool { return now.Sub(f.at) > failureMemory })
	if array != "" {
		e.failures[arrayInstallation{of, array}] = failedInstallation{failure, now}
	}
}

// failureOf returns nil unless an installation has failed recently for an array.
func (e *environments) failureOf(of installation, array string, now time.Time) *despatch.Completion {
	e.mu.Lock()
	defer e.mu.Unlock()
	if f := e.failures[arrayInstallation{of, array}]; now.Sub(f.at) <= failureMemory {
		return &despatch.Completion{Outcome: despatch.Failed, Failure: &f.failure}
	}
	return nil
}

// sizeOf measures an environment once, since it never changes.
func (e *environments) sizeOf(ctx context.Context, dir string) int64 {
	if _, known := e.sizes[dir]; !known {
		size, _ := measure(ctx, dir, allScratch, nil)
		e.sizes[dir] = size.bytes
	}
	return e.sizes[dir]
}

// sweepEnvironments removes those that weren't used since a time, and the oldest for which there is no space. It leaves
// those that an attempt has.
func (a *Area) sweepEnvironments(ctx context.Context, root string, before time.Time) {
	entries, _ := os.ReadDir(filepath.Join(root, EnvironmentsDir)) // most areas have none
	var all []fs.FileInfo
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil {
			all = append(all, info)
		}
	}
	slices.SortFunc(all, func(x, y fs.FileInfo) int { return y.ModTime().Compare(x.ModTime()) })
	inUse, left := sync.OnceValues(func() (map[string]bool, error) { return environmentsInUse(root) }), a.Python.Space
	for _, info := range all {
		dir := filepath.Join(root, EnvironmentsDir, info.Name())
		size := a.environments.sizeOf(ctx, dir)
		if size <= left && !info.ModTime().Before(before) && filepath.Ext(dir) != removedSuffix {
			left -= size
			continue
		}
		used, err := inUse()
		if used[info.Name()] {
			left -= size
		} else if err == nil && ctx.Err() == nil {
			delete(a.environments.sizes, dir)
			err = a.environments.remove(dir, info.ModTime())
		}
		if err != nil {
			a.Logger.Error("an old Python environment can't be removed", "error", err)
		}
	}
}

// removedSuffix marks an environment that is being removed, so that no job takes a part for the whole.
const removedSuffix = ".removed"

// remove removes an environment, unless it was used since it was listed.
func (e *environments) remove(dir string, lastUse time.Time) error {
	e.mu.Lock()
	info, err := os.Lstat(dir)
	isIdle := err == nil && info.ModTime().Equal(lastUse)
	if isIdle && filepath.Ext(dir) != removedSuffix {
		err = os.Rename(dir, dir+removedSuffix)
		dir += removedSuffix
	}
	e.mu.Unlock()
	if !isIdle || err != nil {
		return err
	}
	return tree.RemoveAll(dir)
}

// environmentsInUse returns the names of those that the open attempts in a root have.
func environmentsInUse(root string) (map[string]bool, error) {
	attempts, err := os.ReadDir(root)
	used := map[string]bool{}
	for _, attempt := range attempts {
		if !attempt.IsDir() {
			continue
		}
		s, unread := Dir(filepath.Join(root, attempt.Name())).load()
		if errors.As(unread, new(*fs.PathError)) && !errors.Is(unread, fs.ErrNotExist) {
			return nil, unread
		}
		for _, dir := range []string{s.Packages, s.Previous, s.Project} {
			used[filepath.Base(dir)] = true
		}
	}
	return used, err
}
