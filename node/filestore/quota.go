package filestore

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"starling/api/despatch"
	"starling/node/config"
	"starling/node/data/tree"
	"starling/node/problem"
)

// usage is what counts against a quota.
type usage struct{ bytes, entries int64 }

// tally adds up the nodes of a walk.
type tally struct{ usage }

func (t *tally) add(n *tree.Node) {
	t.entries++
	if n.Kind() == tree.File {
		t.bytes += min(n.Stat.Size, n.Stat.Blocks*512) // holes take no room
	}
}

// counted is how much a home had when it was last looked through. Programs write there, too.
type counted struct {
	usage
	at time.Time
	// Of a large home: how long that took, and when it was last used or found changed.
	took   time.Duration
	active time.Time
}

const (
	// countAgain is how long a count is believed, corrected by what is written meanwhile by way of the store.
	countAgain = time.Minute
	// countRest is how many times as long as its last count a large home is left alone, to spare the file system.
	countRest = 20
	// countAtLeast is how often one is counted that nobody uses.
	countAtLeast = 24 * time.Hour
)

func (c counted) pause() time.Duration { return max(countAgain, countRest*c.took) }

// take counts bytes of a home that are about to be written, if they may be.
func (h *homes) take(spec homeSpec, n, file int64) error {
	used, err := h.usedBy(spec.Name)
	if err != nil {
		return err
	}
	if file > int64(h.limits.Largest) && !h.large {
		return problem.New(problem.CodeTooLarge, "the file has %d bytes or more; this node takes files of up to %s (userFiles.largest)", file, h.limits.Largest)
	}
	if free, err := h.free(h.dir); n > 0 && err == nil && free < h.reserve+uint64(n) {
		return &problem.Problem{Code: problem.CodeUnavailable, Detail: "this node has no space for more files at present", RetryAfter: 30 * time.Second}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	c := h.used[spec.Name]
	if n >= 0 && n > int64(spec.Quota)-c.bytes {
		return h.overQuota(spec, used)
	}
	c.bytes = max(c.bytes+n, 0)
	h.used[spec.Name] = c
	return nil
}

func (h *homes) overQuota(spec homeSpec, used int64) error {
	left := ""
	if _, err := os.Stat(filepath.Join(h.dir, spec.Name, runsDirectory)); err == nil {
		left = ", such as the files of workflows that failed, in " + runsDirectory
	}
	if h.large && used > int64(spec.Quota) {
		return problem.New(problem.CodeTooLarge, "%s here has %s, more than its quota of %s (%s), and takes nothing new: remove what you don't need with `starling rm`%s, or ask the site's operator for more",
			spec.Called, config.Size(used), spec.Quota, spec.Key, left)
	}
	return problem.New(problem.CodeTooLarge, "%s here would have more than %s (%s): it has %d bytes already; remove what you don't need%s", spec.Called, spec.Quota, spec.Key, used, left)
}

// takeEntries is take for files, directories and links.
func (h *homes) takeEntries(spec homeSpec, n int64) error {
	if _, err := h.usedBy(spec.Name); err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	c, limit := h.used[spec.Name], despatch.MaxEntries(int64(spec.Quota))
	if n > 0 && c.entries+n > limit {
		return problem.New(problem.CodeTooLarge, "%s here would have more than %d files, directories and links, the most for its %s (%s); remove some, or pack them into an archive",
			spec.Called, limit, spec.Quota, spec.Key)
	}
	c.entries = max(c.entries+n, 0)
	h.used[spec.Name] = c
	return nil
}

// admit says why a home takes no new job that writes to it. Only a large one refuses: a small one limits the job.
func (t *Tree) admit(context.Context) error {
	if !t.large {
		return nil
	}
	return t.Take(0, 0)
}

// usedIfAny is usedBy for a home that may not have been made yet.
func (h *homes) usedIfAny(ctx context.Context, name string) (int64, error) {
	if exists, err := h.exists(ctx, name); !exists {
		return 0, err
	}
	return h.usedBy(name)
}

// usedBy counts the bytes of a home, unless that was done just now. Of a large one it returns the last count.
func (h *homes) usedBy(name string) (int64, error) {
	if h.large {
		h.changed(name)
	}
	// A count that ends late would undo what others have written or removed since theirs.
	bytes, err, _ := h.counting.Do(name, func() (any, error) { return h.countIfDue(name) })
	return bytes.(int64), err
}

func (h *homes) countIfDue(name string) (int64, error) {
	h.mu.Lock()
	c, known := h.used[name]
	h.mu.Unlock()
	if h.large || known && time.Since(c.at) < countAgain {
		return c.bytes, nil
	}
	used, err := h.weigh(context.Background(), name)
	if err != nil {
		return 0, failure("", err)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.used[name] = counted{usage: used, at: time.Now()}
	return used.bytes, nil
}

func (h *homes) weigh(ctx context.Context, name string) (usage, error) {
	t := Tree{Dir: filepath.Join(h.dir, name), large: h.large}
	return t.weigh(ctx, "")
}

// changed has a home counted again.
func (h *homes) changed(name string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.large || isTrash(name) {
		delete(h.used, name)
		return
	}
	c := h.used[name]
	c.active = time.Now()
	h.used[name] = c
	h.counter.AddAfter(name, time.Until(c.at.Add(c.pause())))
}

// runCounter counts large homes until ctx ends.
func (h *homes) runCounter(ctx context.Context) {
	all, _ := names(h.dir) // any other is counted when it is used
	for _, name := range slices.DeleteFunc(all, isTrash) {
		h.counter.Add(name)
	}
	h.counter.Run(ctx)
}

// recount counts a large home, and does so ever more seldom while it stays as it is.
func (h *homes) recount(ctx context.Context, name string) error {
	h.mu.Lock()
	wait := time.Until(h.used[name].at.Add(h.used[name].pause()))
	h.mu.Unlock()
	if wait > 0 { // it was asked for during the last count
		h.counter.AddAfter(name, wait)
		return nil
	}
	began := time.Now()
	used, err := h.weigh(ctx, name)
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
	if c.at, c.took = time.Now(), time.Since(began); c.usage != used {
		c.usage, c.active = used, c.at
	}
	h.used[name] = c
	h.counter.AddAfter(name, max(c.pause(), min(time.Since(c.active)/4, countAtLeast)))
	return nil
}

// weigh measures what is at a path without links or below it, but for the scratch directory.
func (t *Tree) weigh(ctx context.Context, name string) (usage, error) {
	var used tally
	root, err := tree.OpenRoot(t.Dir)
	if err != nil {
		return usage{}, err
	}
	defer root.Close()
	v := tree.Visitor{Enter: func(n *tree.Node) error {
		if name == "" && isScratch(n) {
			return fs.SkipDir
		}
		used.add(n)
		return ctx.Err()
	}}
	if t.large { // nobody would hear of the error, and the count would stay as it is
		v.Failed = func(*tree.Node, error) error { return nil }
	}
	if name != "" {
		top, err := root.Lookup(name)
		if err != nil {
			return used.usage, err
		}
		if err := v.Enter(top); top.Kind() != tree.Directory {
			return used.usage, err
		}
	}
	err = root.Walk(name, v)
	return used.usage, err
}
