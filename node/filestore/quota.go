package filestore

import (
	"cmp"
	"context"
	"math"
	"os"
	"path/filepath"
	"time"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/config"
	"starling/node/problem"
)

// usage is what counts against a quota.
type usage struct {
	bytes, entries int64
	// linked are those of the bytes that also have a name elsewhere.
	linked int64
}

// counted is how much a home had when it was last looked through. Programs write there, too.
type counted struct {
	usage
	at time.Time
	// Of a large home: how long that took, and when it was last used or found changed.
	took   time.Duration
	active time.Time
	// known says that a large home has been counted to its end, perhaps before a restart.
	known bool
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
	if _, err := h.usedBy(spec.Name); err != nil {
		return err
	}
	largest := h.limits.Largest
	if h.large {
		largest = cmp.Or(spec.Largest, math.MaxInt64)
	}
	if file > int64(largest) {
		return problem.New(problem.CodeTooLarge, "the file has %d bytes or more; this node takes files of up to %s (userFiles.largest)", file, largest)
	}
	if free, err := h.free(h.dir); n > 0 && err == nil && free < h.reserve()+uint64(n) {
		return &problem.Problem{Code: problem.CodeUnavailable, OfNode: true, Detail: problem.ThisNode + " has no space for more files at present", RetryAfter: 30 * time.Second}
	}
	if _, fits := h.add(spec, n); fits {
		return nil
	}
	home := Tree{Dir: filepath.Join(h.dir, spec.Name)}
	freed, unfinished := home.removeIdleParts(time.Now().Add(-h.partsGiveWay))
	if freed > 0 {
		h.add(spec, -freed)
	}
	if used, fits := h.add(spec, n); !fits {
		return h.overQuota(spec, used, unfinished)
	}
	return nil
}

// add counts bytes in if they fit, or out. It returns what the home had before.
func (h *homes) add(spec homeSpec, n int64) (used int64, fits bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	c := h.used[spec.Name]
	used = c.bytes
	if n >= 0 && n > int64(spec.Quota)-used {
		return used, false
	}
	c.bytes = max(used+n, 0)
	h.used[spec.Name] = c
	return used, true
}

func (h *homes) overQuota(spec homeSpec, used, unfinished int64) error {
	left := ""
	if _, err := os.Stat(filepath.Join(h.dir, spec.Name, runsDirectory)); err == nil {
		left = ", such as the files of workflows that failed, in " + runsDirectory
	}
	if unfinished > 0 {
		left += " (unfinished uploads take " + text.Bytes(float64(unfinished)) + " until they have rested for five minutes)"
	}
	if h.large && used > int64(spec.Quota) {
		full := problem.New(problem.CodeTooLarge, "%s here has %s, more than its quota of %s (%s), and takes nothing new", spec.Called, config.Size(used), spec.Quota, spec.Key).
			Advise(ivoa.RemedyFreeSpace, ": remove what you don't need with `starling rm`")
		full.Detail += left + ", or ask the site's operator for more"
		return full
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

// changed has a home counted again.
func (h *homes) changed(name string) {
	h.restoreCount(name)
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
