package filestore

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"os"
	"slices"
	"strings"
	"syscall"

	"starling/api/ivoa"
	"starling/api/wire"
	"starling/node/data/transfer"
	"starling/node/data/tree"
	"starling/node/problem"
)

// Place is a path in a store.
type Place struct {
	Store Store
	Path  string
}

func (p Place) bare() string { return strings.TrimSuffix(p.Path, "/") }

// maxOmitted is how many files that weren't copied are named.
const maxOmitted = 100

// CopyOptions say what a copy leaves as it is at its target.
type CopyOptions struct {
	// Contents has the target directory keep its own mode and time.
	Contents  bool
	Overwrite tree.Overwrite
}

// Copy copies a file, or a directory with all that is in it, to a name in a store of the same node. It goes on after a
// file that can't be read, and stops at one that can't be written.
func Copy(ctx context.Context, from, to Place, o CopyOptions) (done wire.Copied, err error) {
	target, writable := to.Store.(receiver)
	if !writable {
		return done, errReadOnly
	}
	top, err := from.Store.Stat(ctx, from.Path)
	if err != nil {
		return done, err
	}
	if top.Directory && from.Path != "" {
		from.Path = from.bare() + "/"
	} else if !top.Directory && (ivoa.Stored{Path: to.Path}).Directory() {
		return done, problem.New(problem.CodeInvalid, "%s is a file, so its target must be a file's name", quoted(from.Path))
	}
	snapshot, err := OpenSnapshot(ctx, from.Store, from.Path)
	if err != nil {
		return done, err
	}
	defer snapshot.Close()
	c, b := copying{Snapshot: snapshot, to: to.bare(), single: !top.Directory, done: &done}, Batch{Dir: to.bare()}
	_, c.filesOnly = to.Store.(*Bucket)
	if c.single || !o.Contents { // a link of the target's name isn't followed
		b.Dir, _ = tree.Split(b.Dir)
	}
	if err := c.skipExisting(ctx, to.Store, o.Overwrite); err != nil {
		return done, err
	}
	if !c.single {
		if err := checkOverlap(ctx, c.entries, from, to); err != nil {
			return done, err
		}
		omitLinksToTargets(ctx, c.entries, from, to)
	}
	if !c.single && !o.Contents && c.to != "" {
		c.entries = slices.Insert(c.entries, 0, tree.Entry{Kind: tree.Directory, Mode: top.Permissions(), Modified: top.Modified})
	}
	err = target.receive(ctx, b, func(put putFunc) error {
		for i, e := range c.entries {
			if c.filesOnly && e.Kind == tree.Directory && i+1 < len(c.entries) && tree.Within(c.entries[i+1].Path, e.Path) {
				continue // a bucket needs an object only for an empty one
			}
			if err := cmp.Or(ctx.Err(), c.copy(ctx, e, put)); err != nil {
				return err
			}
		}
		return nil
	})
	return done, err
}

// omitLinksToTargets finds the links of a directory that lead to the very files that they would replace. The target
// can't always tell: there a relative link may lead to another file.
func omitLinksToTargets(ctx context.Context, entries []tree.Entry, from, to Place) {
	for i, e := range entries {
		if e.Kind != tree.Link {
			continue
		}
		there, err := Describe(ctx, to.Store, tree.Join(to.bare(), e.Path))
		if err != nil || there.Link != "" || there.Inode == 0 {
			continue
		}
		if linked, err := from.Store.Stat(ctx, from.Path+e.Path); err == nil && linked.Inode == there.Inode {
			entries[i] = tree.Entry{Path: e.Path, Kind: tree.Omitted, Reason: tree.ErrLinkOverFile.Error()}
		}
	}
}

type copying struct {
	*Snapshot
	to                string
	single, filesOnly bool
	done              *wire.Copied
}

// skipExisting drops the entries whose files at the target are to stay.
func (c *copying) skipExisting(ctx context.Context, target Store, o tree.Overwrite) error {
	if o == tree.OverwriteAll {
		return nil
	}
	at := c.to
	if !c.single && at != "" {
		at += "/"
	}
	there, err := Existing(ctx, target, at)
	if c.single && len(there) == 1 {
		there[0].Path = c.entries[0].Path
	}
	c.entries, c.done.Kept = o.Filter(c.entries, there)
	return err
}

func (c *copying) copy(ctx context.Context, e tree.Entry, put putFunc) error {
	there := tree.Entry{Path: c.to, Kind: e.Kind, Mode: e.Mode, Modified: e.Modified, Size: e.Size, Target: e.Target}
	if !c.single && e.Path != "" {
		there.Path = tree.Join(c.to, e.Path)
	}
	if e.Kind == tree.Directory && e.Mode == 0 && e.Modified.IsZero() { // it is known only by what is in it
		there.Mode = 0o755
	}
	switch invalid := ivoa.CheckStoredPath(there.Path); {
	case e.Kind == tree.Omitted:
		return c.omit(e, e.Reason)
	case e.Kind == tree.Link && c.filesOnly:
		return c.omit(e, "it is a link, which this store can't hold")
	case invalid != nil:
		return c.omit(e, invalid.Error())
	case e.Kind != tree.File:
		return put(there, nil)
	}
	content, err := c.open(e)
	if problem.Is(err, problem.CodeUnavailable) {
		return err
	}
	if err != nil {
		return c.omit(e, cmp.Or(problem.Reason(err), "it changed, or can't be read"))
	}
	defer content.Close()
	if e.SHA256 != "" {
		sum, err := transfer.Hash(ctx, content, e.Size, nil)
		if _, unsought := content.Seek(0, io.SeekStart); err != nil || unsought != nil || sum != e.SHA256 {
			return cmp.Or(ctx.Err(), c.omit(e, "it is damaged: it no longer has the checksum that it was made with"))
		}
	}
	if err := putUnchanged(there, asWholeFile(content), put); err != nil {
		return err
	}
	c.done.Files, c.done.Bytes = c.done.Files+1, c.done.Bytes+e.Size
	return nil
}

// putUnchanged fails if a job wrote to the source meanwhile.
func putUnchanged(e tree.Entry, content io.Reader, put putFunc) error {
	file, is := content.(wholeFile)
	if !is {
		return put(e, content)
	}
	before, err := file.Stat()
	if err != nil {
		return err
	}
	return cmp.Or(put(e, file), file.unchanged(e, before))
}

func (c *copying) omit(e tree.Entry, reason string) error {
	if c.done.OmittedCount++; len(c.done.Omitted) < maxOmitted {
		c.done.Omitted = append(c.done.Omitted, wire.OmittedFile{Name: tree.Printable(e.Path), Reason: reason})
	}
	return nil
}

// wholeFile is content that is all of a file on this machine, and so may be reflinked.
type wholeFile struct{ *os.File }

func (f wholeFile) unchanged(e tree.Entry, before os.FileInfo) error {
	if after, err := f.Stat(); err != nil || after.Size() != e.Size || !after.ModTime().Equal(before.ModTime()) {
		return problem.New(problem.CodeConflict, "the source of %s changed while it was copied; copy it again when no job writes to it", quoted(e.Path))
	}
	return nil
}

func asWholeFile(content io.Reader) io.Reader {
	if result, is := content.(resultFile); is {
		content = result.ReadSeekCloser
	}
	if file, is := content.(*os.File); is {
		return wholeFile{file}
	}
	return content
}

// clone is fill for a whole file. Its holes take no room.
func (t *Tree) clone(ctx context.Context, root *os.Root, name string, e tree.Entry, from wholeFile) (err error) {
	before, err := from.Stat()
	if err != nil {
		return err
	}
	bytes := allocated(before)
	if t.Take != nil {
		if err := t.Take(bytes, e.Size); err != nil {
			return err
		}
	}
	defer func() {
		if err != nil {
			t.count(-bytes)
		}
	}()
	file, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := tree.CloneFile(ctx, file, from.File); err != nil {
		return err
	}
	return cmp.Or(from.unchanged(e, before), file.Sync())
}

func allocated(file os.FileInfo) int64 {
	if stat, ok := file.Sys().(*syscall.Stat_t); ok {
		return min(file.Size(), stat.Blocks*512)
	}
	return file.Size()
}

// has reports whether an interrupted copy has brought a file already.
func (u *unpacking) has(ctx context.Context, e tree.Entry, from wholeFile) bool {
	file, err := u.writer.Open(e.Path)
	if err != nil {
		return false
	}
	defer file.Close()
	// A sparse file is copied faster than it is read.
	if there, err := file.Stat(); err != nil || there.Size() != e.Size || !there.ModTime().Equal(e.Modified) || allocated(there) < e.Size/2 {
		return false
	}
	ours, theirs := make([]byte, 1<<20), make([]byte, 1<<20)
	for at := int64(0); at < e.Size; at += int64(len(ours)) {
		n := min(int64(len(ours)), e.Size-at)
		_, unread := file.ReadAt(ours[:n], at)
		if _, err := from.ReadAt(theirs[:n], at); cmp.Or(err, unread, ctx.Err()) != nil || !bytes.Equal(ours[:n], theirs[:n]) {
			return false
		}
	}
	return true
}
