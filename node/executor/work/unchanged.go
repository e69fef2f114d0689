package work

import (
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"starling/node/data/tree"
)

// What a program leaves unchanged of a directory that it was sent is no result. Such an entry
// keeps the time of its last change of status, which no program can set. See sums.go for the exception.

// seal notes the time from which on changes are the program's.
func (a *Attempt) seal() error {
	if !a.hasWritableInputs() {
		return nil
	}
	if inodes := a.directoryInodes(); len(inodes) > 0 {
		if err := a.Dir.Write(inodesFile, inodes); err != nil {
			return err
		}
	}
	if err := a.sumInputs(); err != nil {
		return err
	}
	last, err := a.Dir.now()
	for until := time.Now().Add(time.Second); err == nil && time.Now().Before(until); { // as coarse as the file system's clock is
		var now time.Time
		if now, err = a.Dir.now(); now.After(last) {
			a.State.Sealed = now
			return nil
		}
		time.Sleep(time.Millisecond)
	}
	return err
}

func (a *Attempt) hasWritableInputs() bool {
	return len(a.State.Unpacked) > 0 || len(a.Mounts.copies()) > 0
}

// inodesFile tells which directories the program has renamed: the files in those keep their times.
const inodesFile = "inodes.json"

// directoryInodes returns the inodes of the directories that the program could rename, by their printable paths.
func (a *Attempt) directoryInodes() map[string]uint64 {
	inodes := map[string]uint64{}
	_ = tree.Walk(a.Dir.Work(), tree.Visitor{
		Enter: func(n *tree.Node) error {
			if n.Kind() != tree.Directory || n.PathLength() > tree.MaxPath {
				return fs.SkipDir
			}
			switch m, mounted := a.Mounts.around(n.Path()); {
			case mounted && !m.Writable && !a.Mounts.holdsWritable(n.Path()):
				return fs.SkipDir
			case m.Path != n.Path():
				inodes[tree.Printable(n.Path())] = n.Stat.Ino
			}
			return nil
		},
		Failed: func(*tree.Node, error) error { return nil },
	})
	return inodes
}

func (a *Attempt) findMoved() {
	var before map[string]uint64
	if a.State.Sealed.IsZero() || a.Dir.Read(inodesFile, &before) != nil { // there were no directories
		return
	}
	a.moved = map[string]bool{}
	for path, inode := range a.directoryInodes() {
		a.moved[path] = inode != before[path]
	}
}

// now is the time that the file system gives to a change.
func (d Dir) now() (time.Time, error) {
	const probe = "sealed"
	if err := os.WriteFile(d.Join(probe), []byte("."), 0o600); err != nil {
		return time.Time{}, err
	}
	root, err := tree.OpenRoot(string(d))
	if err != nil {
		return time.Time{}, err
	}
	defer root.Close()
	n, err := root.Lookup(probe)
	if err != nil {
		return time.Time{}, err
	}
	return n.Changed(), n.Remove()
}

// unchanged reports whether an entry is as it was sent, and isn't delivered either.
func (a *Attempt) unchanged(path string, n *tree.Node) bool {
	if input, is := a.Mounts.copyAt(path); is {
		return !a.changedCopies[input] && !a.delivered(path)
	}
	if dir, _ := tree.Split(path); a.moved[tree.Printable(dir)] {
		return false
	}
	sent := func(dir string) bool { return below(path, dir) }
	untouched := !a.State.Run || n.Changed().Before(a.State.Sealed)
	return untouched && slices.ContainsFunc(a.State.Unpacked, sent) && !a.delivered(path)
}

// delivered reports whether the node sends an entry on, itself or as the content of a link.
func (a *Attempt) delivered(path string) bool {
	for dir := path; dir != ""; dir, _ = tree.Split(dir) {
		if a.linked[dir] {
			return true
		}
	}
	return slices.ContainsFunc(a.Despatch.Delivered, func(dir string) bool { return tree.Within(path, strings.Trim(dir, "/")) })
}

// maxLinkRounds bounds the walks for links that lead to directories with other links.
const maxLinkRounds = 8

// findLinked notes what the delivered links of a task lead to, so that it is kept though it is unchanged.
func (f *finder) findLinked() {
	if len(f.State.Unpacked) == 0 || len(f.Despatch.Delivered) == 0 || len(f.told()) == 0 {
		return
	}
	root, err := tree.OpenRoot(f.Dir.Work())
	if err != nil {
		return // it is reported when the results are listed
	}
	defer root.Close()
	f.linked = map[string]bool{}
	keepingLinks := func(path string) tree.Entry {
		e := root.EntryAt(path)
		if e.Kind == tree.Link {
			e.Target, f.linked[path] = f.portable(e), true
		}
		return e
	}
	note := func(n *tree.Node) error {
		if n.Kind() == tree.Link && n.PathLength() <= tree.MaxPath && f.delivered(n.Path()) {
			f.linked[tree.Follow(n.Path(), keepingLinks).Path] = true
		}
		return nil
	}
	for round, before := 0, -1; round < maxLinkRounds && len(f.linked) > before; round++ {
		before = len(f.linked)
		// What can't be read is reported when the results are listed.
		_ = tree.Walk(f.Dir.Work(), tree.Visitor{Enter: note, Failed: func(*tree.Node, error) error { return nil }})
	}
}

// removeUnchanged removes the files that were sent and are no results. What stays is removed with
// the attempt. In the shared directory, where later jobs see it, links and directories go too.
func (a *Attempt) removeUnchanged() {
	if !a.hasWritableInputs() || a.State.Run && a.State.Sealed.IsZero() {
		return
	}
	_ = os.Remove(a.Dir.Join(baselineFile)) // or after a restart they would count as deleted by the program
	remove := func(n *tree.Node) error {
		if (n.Kind() == tree.File || a.Despatch.Shared) && n.PathLength() <= tree.MaxPath && a.unchanged(n.Path(), n) {
			_ = n.Remove() // a directory with results stays
		}
		return nil
	}
	_ = tree.Walk(a.Dir.Work(), tree.Visitor{
		Enter: func(n *tree.Node) error {
			if n.Kind() == tree.Directory {
				return nil
			}
			return remove(n)
		},
		Leave:  remove,
		Failed: func(*tree.Node, error) error { return nil },
	})
}
