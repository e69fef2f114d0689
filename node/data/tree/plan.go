package tree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Action is what an Update does to a path.
type Action string

// The actions, as `starling sync --dry-run` prints them.
const (
	Create   Action = "create"
	Replace  Action = "replace"
	Delete   Action = "delete"
	Touch    Action = "touch"    // it has the right content, and gets its mode and time
	Conflict Action = "conflict" // it was changed in two different ways, and stays
	Skip     Action = "skip"     // it stays because of a conflict elsewhere
)

// Change is the part of an Update for one path.
type Change struct {
	Entry  // as it is to be
	Action Action
	// Job has a file's content among its results, at the path From.
	Job, From string

	here     local
	inTheWay bool   // it must go before a file or a directory can take its place, or its parent's
	blocked  bool   // it is a conflict only because nothing may be deleted
	badLink  bool   // it is a conflict only because of ErrLinkOverFile
	rivals   string // who has made a conflict
}

// local is what a directory had at a path when an Update was planned. Its kind is 0 if it had nothing.
type local struct {
	Entry
	inode   uint64
	changed time.Time
}

// Update is what it takes to bring a directory up to date with a Merge.
type Update struct {
	Changes []*Change // in the order of Compare
	// Skipped are the files and directories at the top that stay as they are because of a conflict.
	Skipped []string
	// Kept are the entries of the directory that stay because of Merge.DeleteNothing, with the jobs that deleted them.
	Kept []*Change
}

// Plan compares a directory with the changes, and alters nothing.
func (m *Merge) Plan(ctx context.Context, dir *Writer) (*Update, error) {
	u := new(Update)
	for _, name := range slices.SortedFunc(maps.Keys(m.paths), Compare) {
		h := m.paths[name]
		c := &Change{Entry: h.last, Job: h.source, From: cmp.Or(h.from, name)}
		n, err := dir.Lookup(name)
		if err == nil {
			c.here.Entry, err = n.Summed(ctx, dir.buffer)
			c.here.inode, c.here.changed = n.Stat.Ino, n.Changed()
		}
		if err != nil && !IsAbsent(err) {
			return nil, err
		}
		if c.Action = m.action(h, c.here.Entry); c.Action == "" {
			continue
		}
		if h.rival != "" {
			c.rivals = fmt.Sprintf("by %s and by %s", h.author, h.rival)
		}
		if m.DeleteNothing && c.Action == Replace && (c.here.Kind == Directory) != (c.Kind == Directory) {
			c.Action, c.blocked = Conflict, true
		}
		u.Changes = append(u.Changes, c)
	}
	for _, c := range u.Changes {
		if err := u.checkPlace(dir, c); err != nil {
			return nil, err
		}
	}
	u.checkCase()
	if m.UsersOwn {
		u.checkLinks(dir)
	}
	u.confineConflicts(dir)
	if m.DeleteNothing {
		u.dropDeletions()
	}
	return u, nil
}

func (u *Update) dropDeletions() {
	u.Changes = slices.DeleteFunc(u.Changes, func(c *Change) bool {
		if c.Action == Delete {
			u.Kept = append(u.Kept, &Change{Entry: c.here.Entry, Job: c.Job})
		}
		return c.Action == Delete
	})
}

// action returns "" where there is nothing to do.
func (m *Merge) action(h *history, here Entry) Action {
	if here.Path = h.last.Path; h.rival != "" {
		return Conflict
	}
	unsummed := here
	unsummed.SHA256 = ""
	switch version := h.last.Version(); {
	case version == "" && here.Version() == "":
		return ""
	case version == here.Version():
		return Touch
	case m.MayReplace != nil:
		if !m.MayReplace(here, h.last) {
			return Conflict
		}
	case here.Kind != Omitted && (h.knows(here.Version()) || h.knows(unsummed.Version())):
	case m.UsersOwn && here.Kind == 0 && h.last.Kind == Link && h.author != "": // she has done as ErrLinkOverFile says
	case h.author == "" || disposable(here.Path):
		return ""
	default:
		return Conflict
	}
	switch {
	case here.Kind == 0:
		return Create
	case h.last.Kind == Omitted:
		return Delete
	}
	return Replace
}

func (u *Update) find(path string) *Change {
	if i, found := slices.BinarySearchFunc(u.Changes, path, func(c *Change, path string) int { return Compare(c.Path, path) }); found {
		return u.Changes[i]
	}
	return nil
}

func (c *Change) writes() bool { return c.Action == Create || c.Action == Replace }

// checkPlace finds the conflicts of a path with those above and below it.
func (u *Update) checkPlace(dir *Writer, c *Change) error {
	if !c.writes() {
		return nil
	}
	if !u.hasParent(dir, c) {
		c.Action = Conflict
		return nil
	}
	if c.inTheWay = c.Action == Replace && (c.here.Kind == Directory) != (c.Kind == Directory); !c.inTheWay || c.Kind == Directory {
		return nil
	}
	return dir.Walk(c.Path, Visitor{Enter: func(n *Node) error {
		if inner := u.find(n.Path()); inner != nil && inner.Action == Delete {
			inner.inTheWay = true
		} else {
			c.Action = Conflict
		}
		return nil
	}})
}

// hasParent reports whether no file or link will be where a change needs a directory.
func (u *Update) hasParent(dir *Writer, c *Change) bool {
	for above, _ := Split(c.Path); above != ""; above, _ = Split(above) {
		if parent := u.find(above); parent != nil && parent.Action != Delete {
			if parent.Kind != Directory && parent.Job != c.Job {
				c.rivals = fmt.Sprintf("by %s and by %s", c.Job, parent.Job)
			}
			return parent.Kind == Directory
		}
		if n, err := dir.Lookup(above); err == nil && n.Kind() != Directory {
			return false
		}
	}
	return true
}

// checkCase finds names that are one file on a disk that ignores case, as a Mac's does. After `mv a A`, deleting
// the old name would delete the new.
func (u *Update) checkCase() {
	byInode := map[uint64]*Change{}
	for _, c := range u.Changes {
		if other := byInode[c.here.inode]; other != nil && c.here.Kind != 0 && strings.EqualFold(c.Path, other.Path) {
			c.Action, other.Action = Conflict, Conflict
		}
		byInode[c.here.inode] = c
	}
}

// checkLinks finds the links that may not replace their files, by what the directory will have.
func (u *Update) checkLinks(dir *Writer) {
	afterwards := func(path string) Entry {
		switch c := u.find(path); {
		case c != nil && c.writes():
			return c.Entry
		case c != nil && c.Action == Delete:
			return Entry{}
		}
		return dir.EntryAt(path)
	}
	for _, c := range u.Changes {
		if c.Action == Replace && c.Kind == Link && checkLink(c.Entry, c.here.Entry, afterwards) != nil {
			c.Action, c.badLink = Conflict, true
		}
	}
}

// confineConflicts skips what could cost data beside a conflict. A table is a tree whose files must match, so each
// directory at the top is updated whole or not at all. And what is deleted or overwritten may be the source of a
// rename whose target isn't written.
func (u *Update) confineConflicts(dir *Writer) {
	if len(u.Paths(Conflict)) == 0 {
		return
	}
	_, err := dir.Lookup("table.dat")
	isTable := err == nil // the directory itself is one of casacore's
	top := func(c *Change) string {
		name, _, _ := strings.Cut(c.Path, "/")
		return name
	}
	targets, skipped := map[string]bool{}, map[string]bool{}
	for _, c := range u.Changes {
		if c.Action != Touch {
			targets[c.Version()] = true
		}
	}
	for _, c := range u.Changes {
		if isTable || c.Action == Conflict || c.Action == Delete || c.inTheWay || c.Action == Replace && targets[c.here.Version()] {
			skipped[top(c)] = true
		}
	}
	u.Changes = slices.DeleteFunc(u.Changes, func(c *Change) bool { return c.Action == Touch && skipped[top(c)] })
	for _, c := range u.Changes {
		if !skipped[top(c)] {
			continue
		}
		if c.inTheWay = false; c.Action != Conflict {
			c.Action = Skip
		}
	}
	u.Skipped = slices.Sorted(maps.Keys(skipped))
}

// Paths returns those with one of some actions.
func (u *Update) Paths(actions ...Action) (paths []string) {
	for _, c := range u.Changes {
		if slices.Contains(actions, c.Action) {
			paths = append(paths, c.Path)
		}
	}
	return paths
}

// Files returns those to be written, by the jobs whose results have them and by their paths there.
func (u *Update) Files() map[string]map[string]Entry {
	files := map[string]map[string]Entry{}
	for _, c := range u.Changes {
		if !c.writes() || c.Kind != File {
			continue
		}
		if files[c.Job] == nil {
			files[c.Job] = map[string]Entry{}
		}
		files[c.Job][c.From] = c.Entry
	}
	return files
}

// Growth is how many bytes the directory gains before anything is deleted.
func (u *Update) Growth() (bytes int64) {
	for _, c := range u.Changes {
		if c.writes() {
			bytes = min(bytes+c.Size-c.here.Size, maxSize)
		}
	}
	return bytes
}

// Conflicts returns an error that names the paths with two different changes, or nil.
func (u *Update) Conflicts() error {
	var all, blocked, badLinks []string
	for _, c := range u.Changes {
		if c.blocked {
			blocked = append(blocked, c.Path)
		} else if c.badLink {
			badLinks = append(badLinks, c.Path)
		} else if c.Action == Conflict { // the user may never have touched it: she may ignore it, or have synced another job
			all = append(all, Printable(c.Path)+", "+cmp.Or(c.rivals, "by "+c.Job+", which began with another version than the one on your machine"))
		}
	}
	switch n := len(all); {
	case n == 1:
		return errors.New("a file was changed in two different ways: " + all[0])
	case n > 1:
		return fmt.Errorf("%d files were changed in two different ways, such as %s", n, strings.Join(all[:min(n, maxNamed)], "; "))
	case len(badLinks) > 0:
		return fmt.Errorf("%s: %w", Some(badLinks), ErrLinkOverFile)
	case len(blocked) > 0:
		return fmt.Errorf("a file and a directory have taken each other's place, so an update would delete %s; `starling sync` does that", Some(blocked))
	}
	return nil
}
