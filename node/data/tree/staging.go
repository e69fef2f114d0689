package tree

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"

	"golang.org/x/sys/unix"
)

// StagingDir holds the files of an Update until all have arrived. It lies in the directory that is updated, so that
// moving them into place takes no space and little time.
const StagingDir = ".starling-sync"

// StagedName is the name of a file in the StagingDir. A later try at the same update finds it there.
func StagedName(e Entry) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(e.Path+"\x00"+e.Version())))
}

// TryLock reports whether no other update of the directory is under way, and then keeps others out until Close.
// A file system without locks keeps nobody out.
func (r *Root) TryLock() bool {
	return unix.Flock(r.top, unix.LOCK_EX|unix.LOCK_NB) != unix.EWOULDBLOCK
}

// Staging is the open StagingDir of a directory.
type Staging struct {
	dir   *Writer
	files *Writer
}

// Stage makes the StagingDir, unless an interrupted update has left it. A file of the name ignoreFile keeps its
// content out of uploads.
func (w *Writer) Stage(ignoreFile string) (*Staging, error) {
	const everything = "*\n"
	if err := w.Put(Entry{Path: Join(StagingDir, ignoreFile), Kind: File, Mode: 0o644, Size: int64(len(everything))}, strings.NewReader(everything)); err != nil {
		return nil, err
	}
	fd, err := openDirectory(w.top, StagingDir)
	if err != nil {
		return nil, err
	}
	return &Staging{dir: w, files: &Writer{Root: &Root{top: fd, lastFD: -1}}}, nil
}

// Close leaves the files where they are.
func (s *Staging) Close() error { return s.files.Close() }

// maxSyncs is how many files are synced one by one; beyond, the whole file system is, which is faster.
const maxSyncs = 64

// Prepare checks that all files of an update have arrived, and that the directory is still as it was planned: a
// download may take hours.
func (s *Staging) Prepare(ctx context.Context, u *Update) error {
	// Without that, a power cut could leave empty files in the place of the user's.
	durable, few := len(u.Paths(Replace, Delete)) > 0, len(u.Changes) <= maxSyncs
	for _, c := range u.Changes {
		if c.writes() && c.Kind == File {
			if err := s.checkFile(c.Entry, durable && few); err != nil {
				return fmt.Errorf("the download of %s: %w", Printable(c.Path), Cause(err))
			}
		}
	}
	if durable && !few {
		if err := syncFileSystem(s.files.top); err != nil {
			return err
		}
	}
	trusted := s.files.TimesShowAllWrites()
	for _, c := range u.Changes {
		if c.Action != Skip && c.Action != Conflict {
			if err := c.checkClosely(ctx, s.dir, trusted); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

func (s *Staging) checkFile(e Entry, sync bool) error {
	file, err := s.files.Open(StagedName(e))
	if err != nil {
		return err
	}
	defer file.Close()
	if info, err := file.Stat(); err != nil || info.Size() != e.Size {
		return cmp.Or(err, errors.New("it is incomplete"))
	}
	if sync {
		return file.Sync()
	}
	return nil
}

// checkClosely is check before the first step. It also finds a change that has kept the size and the mtime.
func (c *Change) checkClosely(ctx context.Context, dir *Writer, trustTimes bool) error {
	n, err := c.check(dir)
	switch {
	case n == nil || n.Kind() == Directory && !c.inTheWay:
		return err
	case !n.Changed().Equal(c.here.changed):
		return c.errChanged()
	case trustTimes:
		return nil
	}
	if e, err := n.Summed(ctx, dir.buffer); err != nil || e.SHA256 != c.here.SHA256 {
		return cmp.Or(err, c.errChanged())
	}
	return nil
}

// Commit applies an update that is prepared, and removes the StagingDir. It takes no context: Ctrl-C must not leave
// half a table.
func (s *Staging) Commit(u *Update) error { return runSteps(s.steps(u)) }

func (s *Staging) steps(u *Update) []step {
	var moves []step
	for _, c := range u.Changes {
		if c.writes() && c.Kind == File {
			moves = append(moves, func() error { return s.move(c) })
		}
	}
	return append(u.steps(s.dir, moves...), func() error { return s.dir.RemoveAll(StagingDir) })
}

func (s *Staging) move(c *Change) error {
	if _, err := c.check(s.dir); err != nil {
		return err
	}
	to, err := s.dir.node(c.Path, true)
	if err != nil {
		return err
	}
	name := StagedName(c.Entry)
	switch err := unix.Renameat(s.files.top, name, to.dir, to.Name); {
	case err == nil:
		return s.dir.Restore(c.Entry)
	case err != unix.EXDEV:
		return to.fail("write", err)
	}
	file, err := s.files.Open(name) // another file system is mounted within the directory
	if err != nil {
		return err
	}
	defer file.Close()
	return s.dir.Put(c.Entry, file)
}
