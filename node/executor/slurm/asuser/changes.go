//go:build linux

package asuser

import (
	"bytes"
	"cmp"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"starling/node/data/atomicfile"
	"starling/node/data/tree"
)

// An entry is unchanged if it has the same path, inode and time of its last change of status, which no program can set.
// Anything else is copied back, also what was only renamed.

// sealFile says that a copy is complete, and what it had then.
const sealFile = "seal"

// sealed is the content of sealFile.
type sealed struct {
	// Roots are the directories that were put.
	Roots    []string
	Versions map[string]version
	// HasSums says that times don't show every write here.
	HasSums bool
}

type version struct {
	Kind    tree.Kind
	Inode   uint64
	Size    int64
	Changed int64 // in Unix nanoseconds
	SHA256  string
}

func seal(ctx context.Context, dir string) error {
	root, err := tree.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	top, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	s := sealed{Versions: map[string]version{}}
	for _, entry := range top {
		s.Roots = append(s.Roots, entry.Name())
	}
	s.HasSums = !root.TimesShowAllWrites() || !awaitTick(dir)
	restore, err := s.walk(ctx, root, func(e tree.Entry, v version) { s.Versions[e.Path] = v })
	restore()
	var text bytes.Buffer
	if err := errors.Join(err, gob.NewEncoder(&text).Encode(s)); err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(dir, sealFile), text.Bytes(), 0o600)
}

// awaitTick waits until the file system's clock has moved on, so that no later write gets the time of an earlier one.
func awaitTick(dir string) bool {
	probe := filepath.Join(dir, "tick")
	defer os.Remove(probe)
	var first time.Time
	for deadline := time.Now().Add(2 * time.Second); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		err := os.WriteFile(probe, []byte("."), 0o600)
		info, statErr := os.Lstat(probe)
		switch {
		case err != nil || statErr != nil:
			return false
		case first.IsZero():
			first = info.ModTime()
		case info.ModTime().After(first):
			return true
		}
	}
	return false
}

var errLongPath = finalError{fmt.Errorf("it has a path of more than %d bytes", tree.MaxPath)}

// walk visits all entries of the roots. It makes them readable for their owner, until restore is called. With errLongPath,
// it has visited all others.
func (s sealed) walk(ctx context.Context, root *tree.Root, visit func(tree.Entry, version)) (restore func(), err error) {
	var unlocked []tree.Entry
	restore = func() {
		for _, e := range slices.Backward(unlocked) {
			if n, err := root.Lookup(e.Path); err == nil {
				_ = n.Chmod(e.Mode) // the copy is removed soon
			}
		}
	}
	buffer, count := make([]byte, 256<<10), 0
	var skipped error
	err = root.Walk("", tree.Visitor{Enter: func(n *tree.Node) error {
		if n.Depth == 0 && !slices.Contains(s.Roots, n.Name) {
			return fs.SkipDir
		}
		count++
		if count > tree.MaxEntries {
			return finalError{fmt.Errorf("it has more than %d files", tree.MaxEntries)}
		}
		if n.PathLength() > tree.MaxPath {
			skipped = errLongPath
			return fs.SkipDir
		}
		n.Revalidate()
		e, err := n.Entry()
		if err != nil {
			return err
		}
		v := version{Kind: e.Kind, Inode: n.Stat.Ino, Size: e.Size, Changed: n.Changed().UnixNano()}
		needed := map[tree.Kind]fs.FileMode{tree.File: 0o400, tree.Directory: 0o500}[e.Kind]
		if e.Mode&needed != needed && n.Chmod(e.Mode|needed) == nil {
			unlocked = append(unlocked, e)
		}
		if s.HasSums && e.Kind == tree.File {
			summed, err := n.Summed(ctx, buffer)
			if err != nil {
				return err
			}
			v.SHA256 = summed.SHA256
		}
		visit(e, v)
		return ctx.Err()
	}})
	return restore, cmp.Or(err, skipped)
}

func readSeal(dir string) (s sealed, err error) {
	file, err := os.OpenFile(filepath.Join(dir, sealFile), os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if errors.Is(err, os.ErrNotExist) {
		return s, finalError{errors.New("its user has removed the list of its inputs")}
	}
	if err != nil {
		return s, err
	}
	defer file.Close()
	err = gob.NewDecoder(file).Decode(&s)
	if err != nil && !errors.Is(err, syscall.EIO) && !errors.Is(err, syscall.ESTALE) {
		return s, finalError{fmt.Errorf("the list of its inputs is damaged: %w", err)}
	}
	return s, err
}

// changes are what Get returns.
type changes struct {
	list        bytes.Buffer
	entries     map[string]tree.Entry
	hasLongPath bool
}

func (c *changes) note(what byte, path string) { c.list.WriteString(string(what) + path + "\x00") }

func (c *call) getChanges(ctx context.Context) error {
	if err := c.checkCopy(); err != nil {
		return err
	}
	before, err := readSeal(c.dir)
	if err != nil {
		return err
	}
	root, err := tree.OpenRoot(c.dir)
	if err != nil {
		return err
	}
	defer root.Close()
	found, directories := changes{entries: map[string]tree.Entry{}}, map[string]tree.Entry{}
	// The directories above a change go along, since they may be read-only where they arrive.
	addParents := func(path string) {
		for dir, _ := tree.Split(path); dir != "" && found.entries[dir].Kind == 0; dir, _ = tree.Split(dir) {
			if e, exists := directories[dir]; exists {
				found.entries[dir] = e
			}
		}
	}
	restore, err := before.walk(ctx, root, func(e tree.Entry, now version) {
		was, wasPut := before.Versions[e.Path]
		delete(before.Versions, e.Path)
		if e.Kind == tree.Directory {
			directories[e.Path] = e
		}
		if was == now {
			return
		}
		addParents(e.Path)
		if wasPut && was.Kind != now.Kind {
			found.note(Deleted, e.Path)
		}
		if e.Kind == tree.Omitted {
			found.note(Special, e.Path)
		} else {
			found.entries[e.Path] = e
		}
	})
	defer restore()
	found.hasLongPath = errors.Is(err, errLongPath)
	if err != nil && !found.hasLongPath {
		return err
	}
	for _, path := range slices.SortedFunc(maps.Keys(before.Versions), tree.Compare) {
		addParents(path)
		found.note(Deleted, path)
	}
	return c.send(&found, root)
}

func (c *call) send(found *changes, root *tree.Root) error {
	entries := slices.SortedFunc(maps.Values(found.entries), func(a, b tree.Entry) int { return tree.Compare(a.Path, b.Path) })
	archive, err := tree.NewArchive(entries, func(e tree.Entry) (io.ReadSeekCloser, error) { return root.Open(e.Path) })
	if err != nil {
		return finalError{err}
	}
	defer archive.Close()
	if err := c.reply(Reply{ListBytes: int64(found.list.Len()), Bytes: archive.Size(), HasLongPath: found.hasLongPath}); err != nil {
		return err
	}
	_, err = io.Copy(c.conn, io.MultiReader(&found.list, archive))
	return err
}
