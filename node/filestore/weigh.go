package filestore

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"

	"starling/node/data/tree"
)

// tally adds up the nodes of a walk.
type tally struct {
	usage
	links tree.HardLinks
}

func (t *tally) add(n *tree.Node) {
	t.entries++
	if n.Kind() != tree.File {
		return
	}
	bytes := min(n.Stat.Size, n.Stat.Blocks*512) // holes take no room
	first, last := t.links.Visit(n)
	if first {
		t.bytes, t.linked = t.bytes+bytes, t.linked+bytes
	}
	if last {
		t.linked -= bytes
	}
}

// weigh measures what is at a path without links, or below it.
func (t *Tree) weigh(ctx context.Context, name string) (usage, error) {
	var used tally
	err := t.walk(name, func(n *tree.Node) error {
		used.add(n)
		return ctx.Err()
	})
	return used.usage, err
}

// walk visits a path without links, and all below it.
func (t *Tree) walk(name string, visit func(*tree.Node) error) error {
	root, err := tree.OpenRoot(t.Dir)
	if err != nil {
		return err
	}
	defer root.Close()
	v := tree.Visitor{Enter: visit}
	if t.large { // nobody would hear of the error, and the count would stay as it is
		v.Failed = func(*tree.Node, error) error { return nil }
	}
	if name == "" {
		return root.Walk("", v)
	}
	top, err := root.Lookup(name)
	if err != nil {
		return err
	}
	if err := visit(top); err != nil || top.Kind() != tree.Directory {
		return err
	}
	return root.Walk(name, v)
}

// weigh measures a whole home.
func (h *homes) weigh(ctx context.Context, name string) (usage, error) {
	return h.weighHome(name, func(usage) error { return ctx.Err() })
}

// weighDirectory measures a whole home, and calls progress with each subtotal. It opens the directories that programs
// have locked. They stay open: to change their modes at each count would be a use, and they would never expire.
func (h *homes) weighDirectory(name string, progress func(usage) error) (usage, error) {
	home := Tree{Dir: filepath.Join(h.dir, name), large: h.large}
	unlockHome(home.Dir)
	var used tally
	err := home.walk("", func(n *tree.Node) error {
		n.MakeReadable()
		if !isScratch(n) {
			used.add(n)
		}
		return progress(used.usage)
	})
	return used.usage, err
}

// unlockHome undoes what a job that has all of a home can do to lock everybody out. If that fails, so does the use of
// the home, which says why.
func unlockHome(home string) {
	if found, err := os.Stat(home); err == nil && found.Mode()&0o700 != 0o700 {
		_ = os.Chmod(home, found.Mode()&(fs.ModePerm|fs.ModeSetgid|fs.ModeSticky)|0o700)
	}
	found, err := os.Lstat(filepath.Join(home, scratch))
	if err == nil && (!found.IsDir() || found.Mode()&0o700 != 0o700) {
		_ = tree.RemoveAll(filepath.Join(home, scratch))
	}
}
