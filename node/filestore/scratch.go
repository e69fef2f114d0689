package filestore

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"starling/node/data/tree"
	"starling/node/problem"
)

// scratch is the directory within a tree in which files are written until they are whole. It
// isn't listed, and doesn't count against a quota.
const scratch = ".starling"

// keepParts is how long a part stays that nobody writes to. Its transfer may resume meanwhile,
// after a pause of five minutes at most.
const keepParts = time.Hour

// isScratch reports whether a node of a walk through a whole tree is the scratch directory.
func isScratch(n *tree.Node) bool { return n.Depth == 0 && n.Name == scratch }

// sweepScratch removes what broken writes have left.
func (t *Tree) sweepScratch(now time.Time) error {
	root, err := tree.OpenRoot(t.Dir)
	if err != nil {
		return err
	}
	defer root.Close()
	var stale []string
	err = root.Walk(scratch, tree.Visitor{Enter: func(n *tree.Node) error {
		if now.Sub(n.Changed()) > keepParts {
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

// path is where the part of a transfer is kept.
func (r Resume) path() string {
	sum := sha256.Sum256([]byte(r.Transfer + "\x00" + r.SHA256))
	return path.Join(scratch, hex.EncodeToString(sum[:]))
}

// Received is how many bytes of a large file the tree has from transfers that broke.
func (t *Tree) Received(r Resume) int64 {
	found, err := os.Lstat(filepath.Join(t.Dir, r.path()))
	if err != nil {
		return 0
	}
	return found.Size()
}

var errResumeLater = problem.New(problem.CodeUnavailable, "the transfer of a large file can't resume where it broke")

// resume is fill for a file whose beginning may be there already. Size is that of the rest.
func (t *Tree) resume(root *os.Root, name string, r Resume, rest io.Reader, size int64) (err error) {
	if err := t.take(r.Offset + size); err != nil {
		_ = root.Remove(r.path())
		return err
	}
	defer func() {
		if err != nil {
			t.count(-r.Offset - size)
		}
	}()
	file, err := root.OpenFile(r.path(), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	// The request that broke may not have noticed yet. Not every file system has locks.
	if unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB) == unix.EWOULDBLOCK || t.Received(r) < r.Offset {
		return errResumeLater
	}
	if err := file.Truncate(r.Offset); err != nil {
		return err
	}
	if _, err := io.Copy(&tree.SparseWriter{File: file, Offset: r.Offset}, rest); err != nil {
		return err
	}
	if r.Offset > 0 && !hasChecksum(file, r.SHA256) { // its sender has compared what it sent in one piece
		_ = root.Remove(r.path())
		return errResumeLater
	}
	if err := file.Sync(); err != nil {
		return err
	}
	return root.Rename(r.path(), name)
}

func hasChecksum(content io.Reader, want string) bool {
	sum := sha256.New()
	_, err := io.Copy(sum, content)
	return err == nil && hex.EncodeToString(sum.Sum(nil)) == want
}
