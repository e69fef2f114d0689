package filestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"starling/node/data/atomicfile"
)

// Large homes are counted in the background. The counts take turns, so that none waits for the end of a slow one.
const (
	// countsAtOnce is how many have their turn at a time, to spare the file system.
	countsAtOnce = 2
	// countTurn is the length of a turn. A count that hangs in the file system loses its turn too.
	countTurn = time.Second
	// maxCounts is how many may be under way. Each holds some descriptors, and one that hangs a thread.
	maxCounts = 100
)

// runCounter counts large homes until ctx ends.
func (h *homes) runCounter(ctx context.Context) {
	if !h.monitor.Await(ctx) {
		return
	}
	all, _ := names(h.dir) // any other is counted when it is used
	for _, name := range slices.DeleteFunc(all, isTrash) {
		h.counter.Add(name)
	}
	h.counter.Run(ctx)
}

// recount counts a large home, and does so ever more seldom while it stays as it is.
func (h *homes) recount(ctx context.Context, name string) error {
	if !h.monitor.Await(ctx) {
		return ctx.Err()
	}
	h.restoreCount(name)
	h.mu.Lock()
	wait := time.Until(h.used[name].at.Add(h.used[name].pause()))
	h.mu.Unlock()
	if wait > 0 { // it was asked for during the last count
		h.counter.AddAfter(name, wait)
		return nil
	}
	used, took, err := h.weighInTurns(ctx, name)
	err = cmp.Or(h.monitor.Check(), err) // a count skips what it can't read
	if err == nil {
		h.storeCount(name, used)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if errors.Is(err, fs.ErrNotExist) {
		delete(h.used, name)
		return nil
	}
	if err != nil {
		return err
	}
	c := h.used[name]
	c.at, c.took, c.known = time.Now(), took, true
	if c.usage != used {
		c.usage, c.active = used, c.at
	}
	h.used[name] = c
	h.counter.AddAfter(name, max(c.pause(), min(time.Since(c.active)/4, countAtLeast)))
	return nil
}

// weighInTurns also returns how long its turns took. After each, the home has at least what was counted so far.
func (h *homes) weighInTurns(ctx context.Context, name string) (used usage, took time.Duration, err error) {
	turn, end, err := h.awaitTurn(ctx)
	if err != nil {
		return used, 0, err
	}
	defer func() { end() }()
	began := time.Now()
	used, err = h.weighHome(name, func(subtotal usage) (err error) {
		if turn.Err() == nil {
			return nil
		}
		took += time.Since(began)
		h.raiseCount(name, subtotal)
		turn, end, err = h.awaitTurn(ctx)
		began = time.Now()
		return err
	})
	return used, took + time.Since(began), err
}

// awaitTurn returns a context that ends with the turn, and a function that ends the turn early.
func (h *homes) awaitTurn(ctx context.Context) (turn context.Context, end func(), err error) {
	select {
	case h.turns <- none{}:
	case <-ctx.Done():
		return ctx, func() {}, ctx.Err()
	}
	turn, end = context.WithTimeout(ctx, countTurn)
	context.AfterFunc(turn, func() { <-h.turns })
	return turn, end, ctx.Err()
}

func (h *homes) raiseCount(name string, least usage) {
	h.mu.Lock()
	defer h.mu.Unlock()
	c := h.used[name]
	c.bytes, c.entries = max(c.bytes, least.bytes), max(c.entries, least.entries)
	h.used[name] = c
}

// countFile has the last count of a large home, for the time until the first one after a restart has ended.
func (h *homes) countFile(name string) string { return filepath.Join(h.dir, "."+name+".count") }

func (h *homes) storeCount(name string, used usage) {
	line := fmt.Appendf(nil, "%d %d\n", used.bytes, used.entries)
	if stored, _ := os.ReadFile(h.countFile(name)); slices.Equal(stored, line) {
		return
	}
	h.beside.Lock()
	defer h.beside.Unlock()
	if isThere(filepath.Join(h.dir, name)) { // else its user was erased meanwhile
		_ = atomicfile.WriteUnsynced(h.countFile(name), line, 0o600) // without it, the home is only counted late
	}
}

func (h *homes) restoreCount(name string) {
	h.mu.Lock()
	_, restored := h.used[name]
	h.mu.Unlock()
	if restored || !h.large {
		return
	}
	c := counted{known: true}
	stored, _ := os.ReadFile(h.countFile(name))
	if _, err := fmt.Sscanf(string(stored), "%d %d\n", &c.bytes, &c.entries); err != nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, restored := h.used[name]; !restored {
		h.used[name] = c
	}
}

func (h *homes) removeCount(name string) error {
	h.beside.Lock()
	defer h.beside.Unlock()
	return unlessMissing(os.Remove(h.countFile(name)))
}

// isUncounted reports whether the first count of a large home has yet to end.
func (h *homes) isUncounted(name string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	c, exists := h.used[name]
	return h.large && exists && !c.known
}
