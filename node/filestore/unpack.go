package filestore

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"

	"golang.org/x/sys/unix"

	"starling/node/data/tree"
	"starling/node/problem"
	"starling/node/worker"
)

// A feed calls put with entries, and with the content of those that are files.
type (
	feed    func(put putFunc) error
	putFunc = func(tree.Entry, io.Reader) error
)

func archived(ctx context.Context, archive io.Reader) feed {
	return func(put putFunc) error { return tree.ReadArchive(ctx, &source{body: archive}, put) }
}

// readBatch calls put with each entry of a batch, once its path has been checked.
func readBatch(b Batch, entries feed, put putFunc) error {
	err := entries(func(e tree.Entry, content io.Reader) error {
		if !tree.Within(e.Path, b.Dir) || e.Path == b.Dir && e.Kind != tree.Directory {
			return problem.New(problem.CodeInvalid, "%s isn't in %s", quoted(e.Path), quoted(b.Dir))
		}
		if b.check != nil {
			if err := b.check(e); err != nil {
				return err
			}
		}
		return putFailure(e, put(e, content))
	})
	var body bodyError
	if errors.As(err, &body) {
		return body.error
	}
	return err
}

// putFailure is failure for an entry that can't be put at its path.
func putFailure(e tree.Entry, err error) error {
	switch {
	case errors.Is(err, unix.EISDIR):
		return problem.New(problem.CodeConflict, "%s is a directory, which a file can't replace", quoted(e.Path))
	case errors.Is(err, tree.ErrNoDirectory) && e.Kind == tree.Directory:
		return problem.New(problem.CodeConflict, "%s can't be made: it is a link, or leads through a file that is no directory",
			quoted(e.Path+"/"))
	}
	return failure(e.Path, err)
}

// Unpack implements Store. Links, modes and times are kept.
func (t *Tree) Unpack(ctx context.Context, b Batch, archive io.Reader) error {
	return t.receive(ctx, b, archived(ctx, archive))
}

func (t *Tree) receive(ctx context.Context, b Batch, entries feed) error {
	if t.ReadOnly {
		return errReadOnly
	}
	return t.in(b.Dir, func(root *os.Root, dir string) error {
		if err := t.mkdirAll(root, dir); err != nil {
			return err
		}
		real, err := t.resolve(root, dir)
		if err != nil {
			return err
		}
		w, err := tree.NewWriter(t.Dir)
		if err != nil {
			return err
		}
		u := &unpacking{Tree: t, root: root, writer: w, resumed: b.Resume, unsynced: map[string]bool{}}
		var last []tree.Entry
		err = readBatch(b, entries, func(e tree.Entry, content io.Reader) error {
			e.Path = tree.Join(real, strings.TrimPrefix(e.Path[len(b.Dir):], "/"))
			switch {
			case e.Path == "": // the store itself keeps its mode
				return nil
			case w.IsLinkOverFile(e):
				last = append(last, e)
				return nil
			}
			return t.creating(root, e.Path, func() error { return u.put(ctx, e, content) })
		})
		for i := 0; i < len(last) && err == nil; i++ {
			err = putFailure(last[i], u.put(ctx, last[i], nil))
		}
		if err := cmp.Or(err, w.Close()); err != nil {
			return err
		}
		return u.sync()
	})
}

// unpacking is one batch that is written into a tree.
type unpacking struct {
	*Tree
	root     *os.Root
	writer   *tree.Writer
	resumed  Resume
	unsynced map[string]bool // files and directories
}

func (u *unpacking) put(ctx context.Context, e tree.Entry, content io.Reader) error {
	if err := checkPath(e.Path); err != nil {
		return err
	}
	if err := u.writer.CheckReplace(e); err != nil {
		return err
	}
	for dir := e.Path; dir != "."; {
		if dir = path.Dir(dir); u.unsynced[dir] {
			break
		}
		u.unsynced[dir] = true
	}
	if e.Kind == tree.File && (e.Size > tree.MaxPacked || u.resumed.Transfer != "") {
		return u.putLarge(ctx, e, content)
	}
	if e.Kind != tree.Link {
		u.unsynced[e.Path] = true
	}
	if e.Kind == tree.Directory || u.Take == nil {
		return u.writer.Put(e, content)
	}
	before := int64(0) // of bytes that are replaced
	if there, err := u.writer.Lookup(e.Path); err == nil && there.Kind() == tree.File {
		before = there.Stat.Size
	}
	if err := u.Take(e.Size-before, e.Size); err != nil {
		return err
	}
	err := u.writer.Put(e, content)
	if err != nil {
		u.count(before - e.Size)
	}
	return err
}

// putLarge writes a file that takes so long that nobody should see it before it is whole.
func (u *unpacking) putLarge(ctx context.Context, e tree.Entry, content io.Reader) error {
	if _, err := u.writer.Lookup(e.Path); errors.Is(err, tree.ErrNoDirectory) {
		return err
	}
	whole, isWhole := content.(wholeFile)
	if isWhole && u.has(ctx, e, whole) {
		return u.writer.Restore(e)
	}
	err := u.replace(u.root, e.Path, func(part string) error {
		if isWhole {
			return u.clone(ctx, u.root, part, e, whole)
		}
		if u.resumed.Transfer != "" {
			return u.resume(u.root, part, u.resumed, content, e.Size)
		}
		return u.fill(u.root, part, content, e.Size)
	})
	if err != nil {
		return err
	}
	return u.writer.Restore(e)
}

// maxSynced is how many files and directories are synced one by one. For more it is faster to sync
// their file system, though that waits for what others have written, too.
const maxSynced = 32

func (u *unpacking) sync() error {
	if len(u.unsynced) > maxSynced {
		return syncFileSystem(u.root)
	}
	for name := range u.unsynced {
		switch err := syncPath(u.root, name); {
		case errors.Is(err, fs.ErrPermission): // its mode lets nobody open it
			return syncFileSystem(u.root)
		case err != nil:
			return err
		}
	}
	return nil
}

// take counts a new file in, if there is room for it.
func (t *Tree) take(bytes int64) error {
	if t.Take == nil {
		return nil
	}
	return t.Take(bytes, bytes)
}

// parallelObjects is how many small files of a batch are sent to a bucket at a time.
const parallelObjects = 8

// Unpack implements Store. A bucket has no links, modes or times. Each directory becomes an object
// of its own, so senders name only the empty ones.
func (b *Bucket) Unpack(ctx context.Context, batch Batch, archive io.Reader) error {
	return b.receive(ctx, batch, archived(ctx, archive))
}

func (b *Bucket) receive(ctx context.Context, batch Batch, entries feed) error {
	writing, ctx := worker.WithContext(ctx)
	writing.SetLimit(parallelObjects)
	err := readBatch(batch, entries, func(e tree.Entry, content io.Reader) error {
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case e.Kind == tree.Directory:
			return b.MakeDirectory(ctx, e.Path)
		case e.Kind == tree.Link || batch.Resume.Offset > 0:
			return problem.New(problem.CodeInvalid, "a bucket holds whole files only, and %s is none", quoted(e.Path))
		case e.Size > tree.MaxPacked:
			_, err := b.Write(ctx, e.Path, content, e.Size)
			return err
		}
		small, err := io.ReadAll(content)
		if err != nil {
			return err
		}
		writing.Try(func() error {
			_, err := b.Write(ctx, e.Path, bytes.NewReader(small), e.Size)
			return err
		})
		return nil
	})
	return cmp.Or(writing.Wait(), err)
}
