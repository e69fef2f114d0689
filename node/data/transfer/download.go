package transfer

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"iter"
	"os"
	"sync"
	"time"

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
	// Progress is told of every byte that arrives or is found to be here already. It is called by one goroutine at a time.
	Progress func(bytes int64)

	telling     sync.Mutex // held while Progress or a report runs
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
		if queue = queue[1:]; a.partial != nil {
			d.commit(a)
			open--
		}
		if err == nil {
			d.telling.Lock()
			defer d.telling.Unlock()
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
	partial *os.File      // nil: it needs no request of its own
	filled  chan struct{} // closed when that has ended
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
		return a.partial == nil
	}
}

func (d *Download) progress(bytes int64) {
	d.telling.Lock()
	defer d.telling.Unlock()
	d.Progress(bytes)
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
	case d.has(e, path):
		if d.progress(e.Size); e.Kind == tree.Link {
			return nil
		}
		return d.Into.Restore(local)
	}
	if e.Kind == tree.Link {
		return d.Into.Put(local, nil)
	}
	if content, found := d.FromPack(ctx, e); found {
		d.progress(e.Size)
		return d.Into.Put(local, bytes.NewReader(content))
	}
	return errAlone
}

// has reports whether what is at a path has an entry's content, or its target.
func (d *Download) has(e tree.Entry, path string) bool {
	found, err := d.Into.Lookup(path)
	if err == nil && e.Kind == tree.Link {
		here, err := found.Entry()
		return err == nil && here.Target == e.Target
	}
	if err != nil || e.SHA256 == "" || found.Stat.Size != e.Size {
		return false
	}
	file, err := found.Open()
	if err != nil {
		return false
	}
	defer file.Close()
	sum := sha256.New()
	_, err = io.CopyBuffer(sum, struct{ io.Reader }{file}, d.scratch())
	return err == nil && verify(e, sum) == nil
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
	sum := sha256.Sum256(content)
	return content, hex.EncodeToString(sum[:]) == e.SHA256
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
	dir, name := tree.Split(a.path)
	key := sha256.Sum256([]byte(name + "\x00" + e.SHA256))
	if a.partial, a.err = d.Into.OpenPartial(tree.Join(dir, fmt.Sprintf(".starling-%x.part", key[:8]))); a.err != nil {
		leave()
		return false
	}
	a.filled = make(chan struct{})
	go func() {
		defer close(a.filled)
		defer leave()
		resumed, err := d.fill(ctx, e, a.partial, e.SHA256 != "") // without a checksum, a wrong beginning would go unnoticed
		if resumed && errors.Is(err, errChecksum) {
			_, err = d.fill(ctx, e, a.partial, false)
		}
		a.err = err
	}()
	return true
}

// commit waits for a file, and gives it its name if it is whole.
func (d *Download) commit(a *arrival) {
	defer a.partial.Close()
	<-a.filled
	whole := a.err == nil
	if whole {
		a.err = d.Into.Commit(a.partial, a.local())
	}
	if info, unknown := a.partial.Stat(); a.err != nil && (whole || unknown != nil || info.Size() == 0 || a.entry.SHA256 == "" || errors.Is(a.err, errChecksum)) {
		_ = d.Into.RemoveAll(a.partial.Name()) // nothing of it is of use
	}
}

// fill completes a partial file, and reports whether that had a beginning.
func (d *Download) fill(ctx context.Context, e tree.Entry, partial *os.File, resume bool) (resumed bool, err error) {
	sum, out, buffer := sha256.New(), &tree.SparseWriter{File: partial}, make([]byte, min(e.Size+1, 1<<20))
	if resume {
		if out.Offset, err = io.CopyBuffer(sum, io.NewSectionReader(partial, 0, e.Size), buffer); err != nil {
			return false, err
		}
	}
	if err := partial.Truncate(out.Offset); err != nil {
		return false, err
	}
	d.progress(out.Offset)
	if resumed = out.Offset > 0; !resumed || out.Offset < e.Size {
		in := NewReader(ctx, d.Retry, d.Idle, out.Offset, d.File(e))
		defer in.Close()
		told := int64(0)
		rest := Listed(in, e, out.Offset)
		source := &counted{Reader: rest, moved: func(total int64) { d.progress(total - told); told = total }}
		if _, err := io.CopyBuffer(io.MultiWriter(out, sum), source, buffer); err != nil {
			return resumed, err
		}
	}
	return resumed, verify(e, sum)
}

// Listed ends the content of a file, read from an offset on, where its checksum does: a log may have grown since.
func Listed(content io.Reader, e tree.Entry, offset int64) io.Reader {
	if e.SHA256 == "" {
		return content
	}
	return io.LimitReader(content, e.Size-offset)
}

var errChecksum = errors.New("the file was corrupted in transfer, or rewritten meanwhile")

func verify(e tree.Entry, sum hash.Hash) error {
	if got := hex.EncodeToString(sum.Sum(nil)); e.SHA256 != "" && got != e.SHA256 {
		return fmt.Errorf("its SHA-256 is %s, the node says %s: %w", got, e.SHA256, errChecksum)
	}
	return nil
}

// Close ends the request for the pack.
func (d *Download) Close() {
	if d.pack != nil {
		d.packRequest.Close()
		d.pack = nil
	}
}
