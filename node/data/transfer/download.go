package transfer

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"time"

	"starling/node/data/checksum"
	"starling/node/data/tree"
)

// Download fetches the entries of a remote tree into a directory. Small files come from the tree's
// pack, in one request while they are asked for in order. A file appears under its name when it is
// whole and its checksum is right. Close ends the request for the pack.
type Download struct {
	Retry
	Idle time.Duration // how long a request may stand still
	Into *tree.Writer
	// Window admits the files that aren't in the pack.
	Window Window
	// File returns the opener of one file, and Pack that of the pack; nil where there is none.
	File func(tree.Entry) Opener
	Pack func() Opener
	// Unhashed is nil where files without a checksum get none.
	Unhashed *Unhashed
	Progress Progress

	packRequest *Reader
	pack        *bufio.Reader
	packOffset  int64
	buffer      []byte
}

// maxUnreported is how many entries are made beyond one that is still arriving.
const maxUnreported = 4096

// FetchAll makes entries at paths of the directory, and gives report the outcome of each in their order, until that
// fails. A file that is there already isn't fetched. Links that replace files come last.
func (d *Download) FetchAll(ctx context.Context, entries iter.Seq2[tree.Entry, string], report func(tree.Entry, string, error) error) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var queue, last []*arrival
	open := 0 // partial files
	settle := func() {
		a := queue[0]
		if queue = queue[1:]; a.filled != nil {
			d.commit(a)
			open--
		}
		if err == nil {
			err = report(a.entry, a.path, a.err)
		}
		if err != nil {
			cancel()
		}
	}
	for e, path := range entries {
		a := &arrival{entry: e, path: path}
		if d.Into.IsLinkOverFile(a.local()) {
			last = append(last, a)
			continue
		}
		queue = append(queue, a)
		if d.begin(ctx, a) {
			open++
		}
		for len(queue) > 0 && (queue[0].ended() || open >= FilesAtOnce || len(queue) >= maxUnreported) {
			settle()
		}
		if err != nil {
			break
		}
	}
	for len(queue) > 0 {
		settle()
	}
	for i := 0; i < len(last) && err == nil; i++ {
		a := last[i]
		err = report(a.entry, a.path, d.put(ctx, a.entry, a.local()))
	}
	return err
}

// arrival is an entry that is being made.
type arrival struct {
	entry   tree.Entry
	path    string
	err     error
	partial *os.File
	isThere bool          // the directory has its content already
	filled  chan struct{} // closed when its own requests have ended; nil: it needs none
}

func (a *arrival) local() tree.Entry {
	e := a.entry
	e.Path = a.path
	return e
}

func (a *arrival) ended() bool {
	select {
	case <-a.filled:
		return true
	default:
		return a.filled == nil
	}
}

// errAlone says that a file needs a request of its own.
var errAlone = errors.New("it is in no pack")

// put makes an entry that needs no request of its own.
func (d *Download) put(ctx context.Context, e, local tree.Entry) error {
	path := local.Path
	if err := tree.CheckPath(path); err != nil {
		return err
	}
	if e.Kind == tree.Omitted {
		return errors.New(e.Reason)
	}
	if err := d.Into.CheckReplace(local); err != nil {
		return err
	}
	switch {
	case e.Kind == tree.Directory:
		return d.Into.Put(local, nil)
	case d.has(ctx, e, path):
		d.Progress.Skip(e.Size)
		if e.Kind == tree.Link {
			return nil
		}
		return d.Into.Restore(local)
	}
	if e.Kind == tree.Link {
		return d.Into.Put(local, nil)
	}
	if content, found := d.FromPack(ctx, e); found {
		d.Progress.Add(e.Size)
		return d.Into.Put(local, bytes.NewReader(content))
	}
	return errAlone
}

// has reports whether what is at a path has the target of a link, or the content of a small file.
func (d *Download) has(ctx context.Context, e tree.Entry, path string) bool {
	if e.Kind == tree.Link {
		return d.Into.EntryAt(path).Target == e.Target
	}
	if !e.Packed() {
		return false
	}
	local := d.openIfAsLarge(e, path)
	if local == nil {
		return false
	}
	defer local.Close()
	sum, err := Hash(ctx, local, e.Size, nil)
	return err == nil && sum == e.SHA256
}

// openIfAsLarge opens the file at a path if it may be a copy of an entry, and else returns nil.
func (d *Download) openIfAsLarge(e tree.Entry, path string) *os.File {
	found, err := d.Into.Lookup(path)
	if err != nil || !d.canVerify(e) || found.Stat.Size != e.Size {
		return nil
	}
	file, err := found.Open()
	if err != nil {
		return nil
	}
	return file
}

func (d *Download) scratch() []byte {
	if d.buffer == nil {
		d.buffer = make([]byte, tree.MaxPacked)
	}
	return d.buffer
}

// maxSkipped is how many bytes of the pack are read past rather than making a new request.
const maxSkipped = 1 << 20

// FromPack reads and verifies a file of the pack. The content is valid until the next call. Where that
// fails, a request for the file alone tells why.
func (d *Download) FromPack(ctx context.Context, e tree.Entry) (content []byte, found bool) {
	if !e.Packed() || d.pack == nil && d.Pack() == nil {
		return nil, false
	}
	if gap := e.Offset - d.packOffset; d.pack == nil || gap < 0 || gap > maxSkipped {
		d.Close()
		once := d.Retry
		once.Tries, once.MinBackoff = 2, 0
		d.packRequest, d.packOffset = NewReader(ctx, once, d.Idle, e.Offset, d.Pack()), e.Offset
		d.pack = bufio.NewReaderSize(d.packRequest, 256<<10)
	}
	content = d.scratch()[:e.Size]
	_, err := d.pack.Discard(int(e.Offset - d.packOffset))
	if err == nil {
		_, err = io.ReadFull(d.pack, content)
	}
	if d.packOffset = e.Offset + e.Size; err != nil {
		d.Close()
		return nil, false
	}
	return content, verify(e, checksum.OfBytes(content)) == nil
}

// begin makes an entry, or reports that it has begun to fetch it in the background. What has arrived stays beside the
// file's place, so that a later download goes on from there.
func (d *Download) begin(ctx context.Context, a *arrival) (inBackground bool) {
	e := a.entry
	if a.err = d.put(ctx, e, a.local()); a.err != errAlone {
		return false
	}
	ctx, leave, err := d.Window.Enter(ctx, e.Size)
	if a.err = err; err != nil {
		return false
	}
	local := d.openIfAsLarge(e, a.path)
	a.partial, a.err = d.Into.OpenPartial(partialPath(e, a.path))
	a.filled = make(chan struct{})
	go func() {
		defer close(a.filled)
		defer leave()
		d.fetch(ctx, a, local)
	}()
	return true
}

// partialPath is another for each version of a file.
func partialPath(e tree.Entry, path string) string {
	dir, name := tree.Split(path)
	version := cmp.Or(e.SHA256, fmt.Sprint(e.Size, e.Modified.UnixNano()))
	key := sha256.Sum256([]byte(name + "\x00" + version))
	return tree.Join(dir, fmt.Sprintf(".starling-%x.part", key[:8]))
}

// fetch fills the partial file of an arrival, unless the local file has its content. That may be nil.
func (d *Download) fetch(ctx context.Context, a *arrival, local *os.File) {
	if local != nil {
		defer local.Close()
		if a.entry, a.isThere = d.isCopy(ctx, local, a.entry); a.isThere {
			return
		}
	}
	if a.err != nil {
		return
	}
	hasher := checksum.NewHasher()
	if d.canVerify(a.entry) { // else a wrong beginning would go unnoticed
		begun := &Position{Progress: d.Progress}
		if a.err = hashBeginning(a.partial, a.entry.Size, hasher, begun); a.err != nil {
			return
		}
	}
	resumed := hasher.Bytes() > 0
	if a.err = d.fill(ctx, a, hasher); resumed && isMismatch(a.err) {
		d.Progress.Skip(-hasher.Bytes())
		hasher.Reset()
		a.err = d.fill(ctx, a, hasher)
	}
}

func hashBeginning(partial *os.File, size int64, hasher *checksum.Hasher, at *Position) error {
	_, err := io.Copy(hasher, &counted{Reader: io.NewSectionReader(partial, 0, size), moved: at.Jump})
	return err
}

// fill completes a partial file, of which the hasher has seen what is to stay.
func (d *Download) fill(ctx context.Context, a *arrival, hasher *checksum.Hasher) (err error) {
	if err := a.partial.Truncate(hasher.Bytes()); err != nil {
		return err
	}
	a.entry, err = d.Stream(ctx, a.entry, &tree.SparseWriter{File: a.partial, Offset: hasher.Bytes()}, hasher)
	return err
}

// commit waits for a file, and gives it its name if it is whole.
func (d *Download) commit(a *arrival) {
	<-a.filled
	isUseful := false // for a later download
	switch {
	case a.isThere:
		a.err = d.Into.Restore(a.local())
	case a.err == nil:
		a.err = d.Into.Commit(a.partial, a.local())
	default:
		isUseful = d.canVerify(a.entry) && !isMismatch(a.err) && !errors.Is(a.err, tree.ErrChanged)
	}
	if a.partial == nil {
		return
	}
	defer a.partial.Close()
	if info, err := a.partial.Stat(); (a.isThere || a.err != nil) && (!isUseful || err != nil || info.Size() == 0) {
		_ = d.Into.RemoveAll(a.partial.Name())
	}
}

// Close ends the request for the pack.
func (d *Download) Close() {
	if d.pack != nil {
		d.packRequest.Close()
		d.pack = nil
	}
}
