package tree

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sys/unix"
)

// step changes one path. After any step, a new plan finds what is left to do.
type step func() error

func runSteps(steps []step) error {
	for _, next := range steps {
		if err := next(); err != nil {
			return err
		}
	}
	return nil
}

// Apply changes a directory that can be made again, and calls writeFiles for the Files. A user's own needs Stage.
func (u *Update) Apply(dir *Writer, writeFiles func() error) error {
	return runSteps(u.steps(dir, writeFiles))
}

// steps puts deletions last: what was deleted may have been renamed.
func (u *Update) steps(dir *Writer, writeFiles ...step) []step {
	var unlocks, first, others, last []step
	for _, c := range u.Changes {
		remove := func() error { return c.remove(dir) }
		if c.inTheWay {
			first = append(first, remove)
		} else if c.Action == Delete {
			last = append(last, remove)
		}
		if c.here.Kind == Directory && c.Action != Skip && c.Action != Conflict {
			unlocks = append(unlocks, func() error {
				n, err := c.check(dir)
				if err == nil {
					unlock(n)
				}
				return err
			})
		}
		if c.Action == Touch && c.Kind != Link || c.writes() && c.Kind != File {
			others = append(others, func() error { return c.put(dir) })
		}
	}
	slices.Reverse(first)
	slices.Reverse(last)
	return slices.Concat(unlocks, first, others, writeFiles, last)
}

// check returns what is at the path, or nil, and fails if that isn't what the plan found. It ignores the ctime, which
// also changes when an earlier step removes a hard link.
func (c *Change) check(dir *Writer) (*Node, error) {
	n, err := dir.Lookup(c.Path)
	switch {
	case IsAbsent(err) && c.here.Kind == 0:
		return nil, nil
	case IsAbsent(err):
		return nil, c.errChanged()
	case err != nil:
		return nil, err
	}
	e, err := n.Entry()
	if e.Kind != c.here.Kind || e.Kind != Directory && (e.Size != c.here.Size || e.Target != c.here.Target || !e.Modified.Equal(c.here.Modified)) {
		return nil, cmp.Or(err, c.errChanged())
	}
	return n, err
}

func (c *Change) errChanged() error {
	return fmt.Errorf("%s was changed here meanwhile", Printable(c.Path))
}

// put makes a change that needs no content.
func (c *Change) put(dir *Writer) error {
	if _, err := c.check(dir); err != nil {
		return err
	}
	if c.Kind == File {
		return dir.Restore(c.Entry)
	}
	return dir.Put(c.Entry, nil)
}

// remove leaves a directory into which somebody else has put files.
func (c *Change) remove(dir *Writer) error {
	n, err := c.check(dir)
	if err == nil {
		err = n.Remove()
	}
	if c.here = (local{}); errors.Is(err, unix.ENOTEMPTY) && !c.inTheWay {
		c.Action = Skip
		return nil
	}
	return err
}
