package filestore

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"starling/node/data/shared"
	"starling/node/data/tree"
	"starling/node/problem"
)

// maxPaths bounds the bytes of all paths of an archive, which are kept in memory while it is read.
const maxPaths = 512 << 20

// listing gathers the entries of a directory that is read as an archive.
type listing struct {
	dir     string
	entries []tree.Entry
	paths   int       // bytes
	inodes  hash.Hash // of the files, for the version
	// keepLinks lists a link to a file outside of dir as a link, and not as that file.
	keepLinks bool
	followed  bool // it has such a file
}

// pack opens a directory as an archive.
func pack(ctx context.Context, s Store, dir string, prepare func(tree.Entry) tree.Entry) (*Content, error) {
	info, err := s.Stat(ctx, dir)
	if err != nil {
		return nil, err
	}
	l := &listing{dir: strings.TrimSuffix(dir, "/"), inodes: sha256.New()}
	open, release, err := l.fill(ctx, s)
	if err != nil {
		return nil, err
	}
	for i, e := range l.entries {
		l.entries[i] = prepare(e)
	}
	a, err := tree.NewArchive(l.entries, open)
	if err != nil {
		return nil, errors.Join(problem.New(problem.CodeInvalid, "in %s, %v; remove it, or name another directory", quoted(dir), err), release())
	}
	l.inodes.Write([]byte(a.Version()))
	return &Content{&archive{a, release}, info, a.Size(), hex.EncodeToString(l.inodes.Sum(nil)), l.followed}, nil
}

// fill lists the directory, and returns how its files are opened until release is called.
func (l *listing) fill(ctx context.Context, s Store) (open tree.Opener, release func() error, err error) {
	open = func(e tree.Entry) (io.ReadSeekCloser, error) { return openListed(ctx, s, l.dir, e) }
	switch s := s.(type) {
	case directory:
		return l.walk(ctx, s, open)
	case *sessionStore:
		return s.walk(l)
	}
	return open, func() error { return nil }, l.addListed(ctx, s, "")
}

// archive is an open archive, with the directory that it reads.
type archive struct {
	*tree.Archive
	release func() error
}

// Close implements io.Closer.
func (a *archive) Close() error { return errors.Join(a.Archive.Close(), a.release()) }

func (l *listing) add(e tree.Entry, inode uint64) error {
	switch l.paths += len(e.Path) + len(e.Target); {
	case len(e.Path) > tree.MaxPath:
		return problem.New(problem.CodeTooLarge, "%s has a path of more than %d bytes, %.80q…: name another directory", quoted(l.dir), tree.MaxPath, e.Path)
	case len(l.entries) == tree.MaxEntries || l.paths > maxPaths:
		return problem.New(problem.CodeTooLarge, "%s has more than %d files, or %d MiB of paths: name a smaller directory", quoted(l.dir), tree.MaxEntries, maxPaths>>20)
	}
	l.entries = append(l.entries, e)
	l.inodes.Write(binary.BigEndian.AppendUint64(nil, inode))
	return nil
}

// addListed adds a directory of a store that has neither modes nor links.
func (l *listing) addListed(ctx context.Context, s Store, below string) (err error) {
	var list []Info
	var lost string
	if b, is := s.(*Bucket); is {
		list, lost, err = b.listWhole(ctx, tree.Join(l.dir, below), tree.MaxEntries+1, func(string) bool { return true })
	} else {
		list, err = s.List(ctx, tree.Join(l.dir, below), "", tree.MaxEntries+1)
	}
	for _, info := range list {
		e := tree.Entry{Path: tree.Join(below, info.Name), Kind: tree.File, Mode: 0o644, Modified: info.Modified, Size: info.Bytes}
		if info.Directory {
			e.Kind, e.Mode = tree.Directory, 0o755
		}
		if err := l.add(e, 0); err != nil {
			return err
		}
		if !info.Directory {
			continue
		}
		if err := l.addListed(ctx, s, e.Path); err != nil {
			return err
		}
	}
	if lost == "" {
		return err
	}
	name := "…" // the entry needs a name that is valid, unique and last in order
	if len(list) > 0 && list[len(list)-1].Name >= name {
		name = list[len(list)-1].Name + name
	}
	reason := fmt.Sprintf("the bucket has keys that can't be paths of files, such as %.200q", lost)
	return l.add(tree.Entry{Path: tree.Join(below, name), Kind: tree.Omitted, Reason: reason}, 0)
}

// openListed opens a file by way of its store, unless it has changed since it was listed.
func openListed(ctx context.Context, s Store, dir string, e tree.Entry) (io.ReadSeekCloser, error) {
	file, info, err := s.Open(ctx, tree.Join(dir, e.Path))
	if err == nil && info.Bytes != e.Size {
		return nil, errors.Join(changed(e), file.Close())
	}
	return file, err
}

func changed(e tree.Entry) error { return fmt.Errorf("%q %w", e.Path, tree.ErrChanged) }

// walk lists a directory of a file system, and returns how its files are opened until release is
// called. Linked opens those that stand for a link.
func (l *listing) walk(ctx context.Context, d directory, linked tree.Opener) (_ tree.Opener, release func() error, err error) {
	found, err := d.scan(ctx, l.dir, l.keepLinks)
	if err != nil {
		return nil, nil, err
	}
	l.entries, l.followed = found.Entries, len(found.Followed) > 0
	l.inodes.Write(found.Inodes)
	open, release, err := d.opener(ctx)
	return func(e tree.Entry) (io.ReadSeekCloser, error) {
		if found.Followed[e.Path] {
			return linked(e)
		}
		file, err := open(tree.Join(found.Real, e.Path))
		if err != nil {
			return nil, err
		}
		if now, err := file.Stat(); err != nil || now.Size() != e.Size || !now.ModTime().Equal(e.Modified) {
			return nil, errors.Join(changed(e), file.Close())
		}
		return file, nil
	}, release, err
}

// opener opens files by paths without links, until release is called.
func (t *Tree) opener(context.Context) (open func(string) (*os.File, error), release func() error, err error) {
	files, err := tree.OpenRoot(t.Dir)
	if err != nil {
		return nil, nil, failure("", err)
	}
	return func(name string) (*os.File, error) {
		file, err := files.Open(name)
		return file, failure(name, err)
	}, files.Close, nil
}

// scanned is all that is below a directory.
type scanned struct {
	Real     string // its path without links
	Entries  []tree.Entry
	Followed map[string]bool // the files that stand for links
	Inodes   []byte          // their checksum
}

func (t *Tree) scan(ctx context.Context, dir string, keepLinks bool) (scanned, error) {
	files, err := tree.OpenRoot(t.Dir)
	if err != nil {
		return scanned{}, failure("", err)
	}
	defer files.Close()
	var real string
	l, followed := &listing{dir: dir, inodes: sha256.New(), keepLinks: keepLinks}, map[string]bool{}
	err = t.in(l.dir, func(root *os.Root, name string) (err error) {
		if real, err = t.resolve(root, name); err != nil {
			return err
		}
		shared.RefreshTree(ctx, t.Dir, real)
		return files.Walk(real, tree.Visitor{
			Enter: func(n *tree.Node) error {
				if real == "" && isScratch(n) {
					return fs.SkipDir
				}
				e, err := n.Entry()
				if err != nil {
					return failure(e.Path, err)
				}
				full, inode := e.Path, n.Stat.Ino
				if e.Path = strings.TrimPrefix(full[len(real):], "/"); leaves(e) && !l.keepLinks {
					if found, err := root.Stat(full); err == nil && found.Mode().IsRegular() {
						info, _ := infoOf(full, found)
						e = tree.Entry{Path: e.Path, Kind: tree.File, Mode: found.Mode().Perm(), Modified: info.Modified, Size: info.Bytes}
						followed[e.Path], inode = true, info.Inode
					}
				}
				if e.Kind == tree.File && time.Since(time.Unix(n.Stat.Atim.Unix())) > time.Hour {
					t.markRead(root, full)
				}
				if err := l.add(e, inode); err != nil {
					return err
				}
				return ctx.Err()
			},
			Failed: func(n *tree.Node, err error) error { return failure(n.Path(), err) },
		})
	})
	return scanned{real, l.entries, followed, l.inodes.Sum(nil)}, err
}

// leaves reports whether an entry is a link that leads out of its archive.
func leaves(e tree.Entry) bool {
	return e.Kind == tree.Link && !filepath.IsLocal(path.Join(path.Dir(e.Path), e.Target))
}
