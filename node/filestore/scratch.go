package filestore

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"starling/node/data/checksum"
	"starling/node/data/tree"
	"starling/node/problem"
)

// scratch is the directory within a tree in which files are written until they are whole. It
// isn't listed. It counts against a quota, since a job that has all of a home can write there too.
const scratch = ".starling"

const (
	// keepParts is how long a part stays that nobody writes to. Its transfer may resume meanwhile.
	keepParts = time.Hour
	// maxPause is the longest pause in a transfer.
	maxPause = 5 * time.Minute
)

// isScratch reports whether a node of a walk through a whole tree is the scratch directory.
func isScratch(n *tree.Node) bool { return n.Depth == 0 && n.Name == scratch }

// sweepScratch removes what broken writes have left.
func (t *Tree) sweepScratch(now time.Time) error { return t.removeParts(now.Add(-keepParts)) }

// removeIdleParts is removeParts that returns how many bytes it has freed, and how many are left.
func (t *Tree) removeIdleParts(before time.Time) (freed, left int64) {
	was, _ := t.weigh(context.Background(), scratch) // what can't be read or removed stays counted
	if was.bytes == 0 {
		return 0, 0
	}
	_ = t.removeParts(before)
	is, _ := t.weigh(context.Background(), scratch)
	return max(was.bytes-was.linked-is.bytes, 0), is.bytes
}

// removeParts removes the parts that nobody has written to since a time.
func (t *Tree) removeParts(before time.Time) error {
	root, err := tree.OpenRoot(t.Dir)
	if err != nil {
		return err
	}
	defer root.Close()
	var stale []string
	err = root.Walk(scratch, tree.Visitor{Enter: func(n *tree.Node) error {
		if n.Changed().Before(before) {
			stale = append(stale, n.Path())
		}
		return fs.SkipDir
	}})
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, name := range stale {
		err = errors.Join(err, root.RemoveAll(name))
	}
	return err
}

// removeOrphans removes the parts that an earlier process has left in a home and that no transfer can resume, before
// this process first writes there.
func (h *homes) removeOrphans(home string) {
	once, _ := h.tidied.LoadOrStore(home, new(sync.Once))
	once.(*sync.Once).Do(func() {
		root, err := tree.OpenRoot(filepath.Join(h.dir, home))
		if err != nil {
			return
		}
		defer root.Close()
		var freed tally
		_ = root.Walk(scratch, tree.Visitor{Enter: func(n *tree.Node) error { // the sweep takes what stays
			if n.Kind() == tree.File && !isResumable(n.Name) && n.Remove() == nil {
				freed.add(n)
			}
			return fs.SkipDir
		}})
		if freed.bytes > 0 {
			h.restoreCount(home)
			h.add(homeSpec{Name: home}, freed.linked-freed.bytes)
		}
	})
}

// isResumable reports whether the name of a part is one that Resume.path gives.
func isResumable(part string) bool { return len(part) == hex.EncodedLen(sha256.Size) }

// path is where the part of a transfer is kept.
func (r Resume) path() string {
	if r.Version == "" {
		return path.Join(scratch, fmt.Sprintf("%x", sha256.Sum256([]byte(r.Transfer+"\x00"+r.SHA256))))
	}
	return path.Join(scratch, r.prefix()+fmt.Sprintf("%.16x", sha256.Sum256([]byte(r.Version))))
}

// prefix begins the names of the parts of all versions.
func (r Resume) prefix() string { return fmt.Sprintf("%.16x", sha256.Sum256([]byte(r.Transfer))) }

// removeOtherVersions removes the parts of a file that has changed since, which would take the room of the new one.
func (t *Tree) removeOtherVersions(r Resume) {
	root, err := tree.OpenRoot(t.Dir)
	if err != nil {
		return
	}
	defer root.Close()
	var freed tally
	_ = root.Walk(scratch, tree.Visitor{Enter: func(n *tree.Node) error { // the sweep takes what stays
		if strings.HasPrefix(n.Name, r.prefix()) && n.Name != path.Base(r.path()) && removeUnlessWritten(n) {
			freed.add(n)
		}
		return fs.SkipDir
	}})
	t.count(freed.linked - freed.bytes)
}

func removeUnlessWritten(part *tree.Node) (removed bool) {
	file, err := part.Open()
	if err != nil {
		return false
	}
	defer file.Close()
	return unix.Flock(int(file.Fd()), unix.LOCK_SH|unix.LOCK_NB) != unix.EWOULDBLOCK && part.Remove() == nil
}

// Received is how many bytes of a large file the tree has from transfers that broke.
func (t *Tree) Received(r Resume) int64 {
	found, err := os.Lstat(filepath.Join(t.Dir, r.path()))
	if err != nil {
		return 0
	}
	return found.Size()
}

// claim is Received for a transfer that is about to resume, whose part must not give way to itself.
func (t *Tree) claim(r Resume) (bytes int64) {
	root, err := os.OpenRoot(t.Dir)
	if err != nil {
		return 0
	}
	defer root.Close()
	_ = root.Chtimes(r.path(), time.Now(), time.Time{})
	return t.Received(r)
}

var (
	errResumeLater = problem.New(problem.CodeUnavailable, "the transfer of a large file can't resume where it broke")
	errPartInUse   = &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: 2 * time.Second, Detail: "an earlier request is still writing this file"}
	errUnverified  = problem.New(problem.CodePending, "the file has arrived, but its checksum hasn't")
)

// resume is fill for a file whose beginning may be there already. Size is that of the rest.
func (t *Tree) resume(root *os.Root, name string, r Resume, rest io.Reader, size int64) (err error) {
	t.count(-t.claim(r))
	if err := t.take(r.Offset + size); err != nil {
		_ = root.Remove(r.path())
		return err
	}
	defer func() {
		if err != nil {
			t.count(t.Received(r) - r.Offset - size)
		}
	}()
	file, err := root.OpenFile(r.path(), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	// The request that broke may not have noticed yet. Not every file system has locks.
	if unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB) == unix.EWOULDBLOCK {
		return errPartInUse
	}
	if t.Received(r) < r.Offset {
		return errResumeLater
	}
	if err := file.Truncate(r.Offset); err != nil {
		return err
	}
	if _, err := io.CopyBuffer(&tree.SparseWriter{File: file, Offset: r.Offset, Flushing: true}, rest, make([]byte, min(size+1, 256<<10))); err != nil {
		return err
	}
	if r.Offset > 0 && r.SHA256 == "" {
		return errUnverified
	}
	if r.Offset > 0 && !r.describes(context.Background(), file, r.Offset+size) { // its sender has compared what it sent in one piece
		_ = root.Remove(r.path())
		return errResumeLater
	}
	if err := file.Sync(); err != nil {
		return err
	}
	return root.Rename(r.path(), name)
}

// describes reports whether a file has the transfer's checksum.
func (r Resume) describes(ctx context.Context, file io.ReadSeeker, size int64) bool {
	const step = 16 << 20 // bytes between two looks at the context
	hasher := checksum.NewBlockHasher(r.BlockSize)
	_, err := file.Seek(0, io.SeekStart)
	for err == nil && ctx.Err() == nil && hasher.Bytes() < size {
		_, err = io.CopyN(hasher, file, min(step, size-hasher.Bytes()))
	}
	return hasher.SHA256() == r.SHA256 && hasher.Bytes() == size
}
