package daemon

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"starling/consensus"
	"starling/consensus/statedb"
	"starling/node/config"
	"starling/node/data/shared"
	"starling/node/data/tree"
)

// lostAndFound belongs to the file system, where the data directory is a mount point.
const lostAndFound = "lost+found"

// files copies everything but the databases. What is removed meanwhile is no longer wanted.
func (c copying) files() error {
	top, err := unix.Open(c.to, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return &fs.PathError{Op: "open", Path: c.to, Err: err}
	}
	m := &mirror{copying: c, dir: top}
	defer func() { unix.Close(m.dir) }()
	if err := unix.Fstat(top, &m.top); err != nil {
		return err
	}
	if c.done.LeftOut, err = sharedOutside(c.from); err != nil {
		return err
	}
	if c.done.LeftOut != "" {
		_ = unix.Stat(c.done.LeftOut, &m.shared) // it may lie inside the data directory all the same
	}
	if err := tree.Walk(c.from, tree.Visitor{Enter: m.enter, Leave: m.leave, Failed: m.unreadable}); err != nil {
		return err
	}
	return unix.Syncfs(m.dir) // once: a million files can't be synced one by one
}

// sharedOutside returns a node's shared directory, unless that is part of its data, as with --dev. Any other may have terabytes.
func sharedOutside(data string) (string, error) {
	noted, err := notedShared(data)
	if err != nil || noted.Marker == "" {
		return "", err
	}
	var top, own unix.Stat_t
	dir := filepath.Join(data, config.DevShared)
	if unix.Stat(data, &top) == nil && unix.Lstat(dir, &own) == nil && own.Mode&unix.S_IFMT == unix.S_IFDIR && own.Dev == top.Dev && shared.Marker(dir) == noted.Marker {
		return "", nil
	}
	return noted.Directory, nil
}

// mirror makes a copy of what a walk visits. It uses no paths, which can't have any length.
type mirror struct {
	copying
	top    unix.Stat_t // of the copy, which may lie inside the data directory
	shared unix.Stat_t // of the shared directory, if it is left out
	dir    int         // descriptor of the copy of the directory that is being visited
}

func (m *mirror) enter(n *tree.Node) (err error) {
	if err := m.ctx.Err(); err != nil {
		return err
	}
	if excluded(n) || n.Stat.Dev == m.top.Dev && n.Stat.Ino == m.top.Ino || n.Stat.Dev == m.shared.Dev && n.Stat.Ino == m.shared.Ino {
		return fs.SkipDir
	}
	switch n.Kind() {
	case tree.Directory:
		if err = unix.Mkdirat(m.dir, n.Name, 0o700); err == nil {
			err = m.change(n.Name)
		}
	case tree.Link:
		err = m.copyLink(n)
	case tree.File:
		err = m.copyFile(n)
	}
	return atNode(n, err)
}

func (m *mirror) leave(n *tree.Node) error {
	err := unix.Fchmod(m.dir, uint32(n.Mode()|0o700))
	if err == nil {
		err = m.change("..")
	}
	if err == nil {
		err = m.copyOwnerAndTime(n)
	}
	return atNode(n, err)
}

// change goes to a neighbouring directory of the copy.
func (m *mirror) change(name string) error {
	next, err := unix.Openat(m.dir, name, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	unix.Close(m.dir)
	m.dir = next
	return nil
}

func (m *mirror) copyLink(n *tree.Node) error {
	link, err := n.Entry()
	if err != nil {
		return m.unreadable(n, err)
	}
	if err := unix.Symlinkat(link.Target, m.dir, n.Name); err != nil {
		return err
	}
	return m.copyOwnerAndTime(n)
}

func (m *mirror) copyFile(n *tree.Node) error {
	from, err := n.Open()
	if err != nil {
		return m.unreadable(n, err)
	}
	defer from.Close()
	// A home's files expire when nobody reads them. Only their owner and root may set this flag.
	_, _ = unix.FcntlInt(from.Fd(), unix.F_SETFL, unix.O_NOATIME)
	fd, err := unix.Openat(m.dir, n.Name, unix.O_WRONLY|unix.O_CREAT|unix.O_EXCL|unix.O_CLOEXEC, 0o600)
	if err != nil {
		return err
	}
	to := os.NewFile(uintptr(fd), n.Name)
	if err := errors.Join(tree.CopySparse(to, from), to.Chmod(n.Mode()), to.Close()); err != nil {
		return err
	}
	m.done.Files, m.done.Bytes = m.done.Files+1, m.done.Bytes+n.Stat.Size
	return m.copyOwnerAndTime(n)
}

func (m *mirror) copyOwnerAndTime(n *tree.Node) error {
	if os.Geteuid() == 0 {
		if err := unix.Fchownat(m.dir, n.Name, int(n.Stat.Uid), int(n.Stat.Gid), unix.AT_SYMLINK_NOFOLLOW); err != nil {
			return err
		}
	}
	return unix.UtimesNanoAt(m.dir, n.Name, []unix.Timespec{n.Stat.Mtim, n.Stat.Mtim}, unix.AT_SYMLINK_NOFOLLOW)
}

// unreadable notes what is missing from the copy. One user's file must not cost the node its backup.
func (m *mirror) unreadable(n *tree.Node, err error) error {
	if !errors.Is(err, fs.ErrNotExist) {
		m.done.Unreadable = append(m.done.Unreadable, atNode(n, tree.Cause(err)).Error())
	}
	return nil
}

func atNode(n *tree.Node, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%.300q: %w", n.Path(), err)
}

// excluded reports whether a node is left out of every backup, or copied as a database.
func excluded(n *tree.Node) bool {
	if n.Depth <= 1 && strings.HasSuffix(n.Name, ".lock") { // deeper ones are users', such as a Measurement Set's table.lock
		return true
	}
	if n.Depth > 0 {
		return false
	}
	switch n.Name {
	case sessionsFile, statedb.FileName, consensus.LogFile, cacheDir, lostAndFound:
		return true
	}
	return strings.HasPrefix(n.Name, sessionsFile+".") // its journal, without which the copy is whole
}
