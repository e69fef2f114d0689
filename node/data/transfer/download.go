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
	"os"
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
	// File returns the opener of one file, and Pack that of the pack; nil where there is none.
	File func(tree.Entry) Opener
	Pack func() Opener
	// Progress is told of every byte that arrives or is found to be here already.
	Progress func(bytes int64)

	packRequest *Reader
	pack        *bufio.Reader
	packOffset  int64
	buffer      []byte
}

// Fetch makes an entry at a path of the directory. A file that is there already isn't fetched.
func (d *Download) Fetch(ctx context.Context, e tree.Entry, path string) error {
	local := e
	local.Path = path
	if err := tree.CheckPath(path); err != nil {
		return err
	}
	switch {
	case e.Kind == tree.Omitted:
		return errors.New(e.Reason)
	case e.Kind == tree.Directory:
		return d.Into.Put(local, nil)
	case d.has(e, path):
		if d.Progress(e.Size); e.Kind == tree.Link {
			return nil
		}
		return d.Into.Restore(local)
	}
	if e.Kind == tree.Link {
		return d.Into.Put(local, nil)
	}
	if content, found := d.FromPack(ctx, e); found {
		d.Progress(e.Size)
		return d.Into.Put(local, bytes.NewReader(content))
	}
	return d.fetchAlone(ctx, e, local)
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

// fetchAlone fetches a file by a request of its own. What has arrived stays beside the file's
// place, so that a later download goes on from there.
func (d *Download) fetchAlone(ctx context.Context, e, local tree.Entry) error {
	dir, name := tree.Split(local.Path)
	key := sha256.Sum256([]byte(name + "\x00" + e.SHA256))
	path := tree.Join(dir, fmt.Sprintf(".starling-%x.part", key[:8]))
	partial, err := d.Into.OpenPartial(path)
	if err != nil {
		return err
	}
	defer partial.Close()
	resumed, err := d.fill(ctx, e, partial, e.SHA256 != "") // without a checksum, a wrong beginning would go unnoticed
	if resumed && errors.Is(err, errChecksum) {
		_, err = d.fill(ctx, e, partial, false)
	}
	whole := err == nil
	if whole {
		err = d.Into.Commit(partial, local)
	}
	if info, unknown := partial.Stat(); err != nil && (whole || unknown != nil || info.Size() == 0 || e.SHA256 == "" || errors.Is(err, errChecksum)) {
		_ = d.Into.RemoveAll(path) // nothing of it is of use
	}
	return err
}

// fill completes a partial file, and reports whether that had a beginning.
func (d *Download) fill(ctx context.Context, e tree.Entry, partial *os.File, resume bool) (resumed bool, err error) {
	sum, out := sha256.New(), &tree.SparseWriter{File: partial}
	if resume {
		if out.Offset, err = io.CopyBuffer(sum, io.NewSectionReader(partial, 0, e.Size), d.scratch()); err != nil {
			return false, err
		}
	}
	if err := partial.Truncate(out.Offset); err != nil {
		return false, err
	}
	d.Progress(out.Offset)
	if resumed = out.Offset > 0; !resumed || out.Offset < e.Size {
		in := NewReader(ctx, d.Retry, d.Idle, out.Offset, d.File(e))
		defer in.Close()
		told := int64(0)
		source := &counted{Reader: in, moved: func(total int64) { d.Progress(total - told); told = total }}
		if _, err := io.CopyBuffer(io.MultiWriter(out, sum), source, d.scratch()); err != nil {
			return resumed, err
		}
	}
	return resumed, verify(e, sum)
}

var errChecksum = errors.New("the file was corrupted in transfer")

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
