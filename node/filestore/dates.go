package filestore

import (
	"context"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"starling/node/data/tree"
)

// AddDates sets Expires for some entries of a directory, if that is in a home or a trash. A listing is of use without
// dates, so there is no error.
func AddDates(ctx context.Context, s Store, dir string, entries []Info) {
	d, is := s.(directory)
	if !is || len(entries) == 0 {
		return
	}
	names := make([]string, len(entries))
	for i, e := range entries {
		names[i] = e.Name
	}
	dates, _ := d.dates(ctx, dir, names)
	for i := range min(len(dates), len(entries)) {
		entries[i].Expires = dates[i]
	}
}

// dates returns the earliest times at which some names in a directory expire; zero for those that don't.
func (t *Tree) dates(_ context.Context, dir string, names []string) (dates []time.Time, err error) {
	if t.expiry == nil {
		return nil, nil
	}
	state, err := t.expiry()
	if err != nil {
		return nil, err
	}
	err = t.in(dir, func(root *os.Root, name string) (err error) {
		dir, err = t.resolve(root, name)
		return err
	})
	if err != nil {
		return nil, err
	}
	root, err := tree.OpenRoot(t.Dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	c := calendarOfHome{root: root, state: state, rule: t.rule, whole: lastUseOfHome(t.Dir), now: time.Now()}
	date := c.expires
	if isTrash(filepath.Base(t.Dir)) {
		date = c.deleted
	}
	for _, name := range names {
		dates = append(dates, date(tree.Join(dir, name)))
	}
	return dates, nil
}

func (t *remoteTree) dates(ctx context.Context, dir string, names []string) ([]time.Time, error) {
	return callTree[[]time.Time](ctx, t, "dates", treeArgs{Path: dir, Names: names}, nil)
}

// calendarOfHome dates the paths of a home or its trash, without looking through directories.
type calendarOfHome struct {
	root       *tree.Root
	state      expiryState
	rule       expiryRule
	whole, now time.Time // whole is lastUseOfHome
}

// lastUse is the last use of a path that shows at its entry, or at the path itself. It is zero if the entry is gone.
func (c calendarOfHome) lastUse(at string) (used time.Time) {
	entry := entryAbove(at)
	for _, p := range []string{entry, at} {
		if n, err := c.root.Lookup(p); err == nil {
			used = latest(used, lastUse(n))
		}
	}
	if used.IsZero() || isRun(entry) {
		return used
	}
	return latest(used, c.whole)
}

func (c calendarOfHome) expires(at string) time.Time {
	if c.rule == (expiryRule{}) || path.Clean(at) == "." || at == runsDirectory {
		return time.Time{}
	}
	entry, used := entryAbove(at), c.lastUse(at)
	known := c.state.Entries[entry]
	if known.Announced && !used.After(known.Used) {
		return latest(known.Expires, c.now)
	}
	retention, ahead := c.rule.periods(entry)
	return latest(latest(used, known.Used).Add(retention), c.now.Add(ahead))
}

func (c calendarOfHome) deleted(at string) time.Time {
	name, _, _ := strings.Cut(at, "/")
	day, known := c.state.Trash[name]
	if !known {
		return time.Time{}
	}
	return latest(c.state.Swept.Add(day.Left), c.now)
}

// deadlines are what the owner of a home is warned of. Each is zero if there is nothing of its kind.
type deadlines struct {
	// Expiry is that of the first announced entry, and Deletion that of the first such entry in the trash.
	Expiry, Deletion time.Time
}

// first returns the earlier deadline; zero if there is none.
func (d deadlines) first() time.Time {
	if d.Deletion.IsZero() {
		return d.Expiry
	}
	return earliest(d.Expiry, d.Deletion)
}

// deadlinesOf leaves out what was used, removed or taken back since the last sweep.
func (h *homes) deadlinesOf(home string, state expiryState, daysInTrash []string) (d deadlines) {
	for _, name := range daysInTrash {
		if day := state.Trash[name]; day.Announced {
			d.Deletion = earliest(d.Deletion, state.Swept.Add(day.Left))
		}
	}
	dir := filepath.Join(h.dir, home)
	root, err := tree.OpenRoot(dir)
	if err != nil {
		return d
	}
	defer root.Close()
	c := calendarOfHome{root: root, whole: lastUseOfHome(dir)}
	for entry, e := range state.Entries {
		if !e.Announced || isRun(entry) || earliest(d.Expiry, e.Expires).Equal(d.Expiry) {
			continue
		}
		if used := c.lastUse(entry); !used.IsZero() && !used.After(e.Used) {
			d.Expiry = e.Expires
		}
	}
	return d
}

// earliest takes a zero time for none.
func earliest(first, other time.Time) time.Time {
	if first.IsZero() || other.Before(first) {
		return other
	}
	return first
}
