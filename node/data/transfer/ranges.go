package transfer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"starling/node/data/tree"
)

// A file that comes slowly from a server with ranges is divided among further connections, which write at their places
// in it. All begin at once, so a token or signature that expires meanwhile does no harm. The first connection goes on
// wherever a range was refused.

const (
	// probeTime is how long a connection is waited for before its rate is judged.
	probeTime = 500 * time.Millisecond
	// fastRate is from where one connection is left alone, in bytes a second: ranges are read again for the checksum.
	fastRate = 50e6
	// minRange is the shortest range that is worth a connection, in bytes.
	minRange = 2 << 20
)

// FilePart is a Part in a file, which several ranges can be written to at a time.
type FilePart interface {
	Part
	// Expand gives the file its final size, and returns it.
	Expand(size int64) (*os.File, error)
	// Skip is Write for so many bytes that are in the file already.
	Skip(bytes int64) error
}

// Expand implements FilePart.
func (f *file) Expand(size int64) (*os.File, error) {
	f.Expanded = true
	return f.File, f.File.Truncate(size)
}

// Skip implements FilePart.
func (f *file) Skip(bytes int64) error {
	f.Offset += bytes
	return nil
}

// ranges are those of a file that further connections fetch. The zero value has none.
type ranges struct {
	file    *os.File
	ahead   []*byteRange // ascending, and none behind the first connection
	cancel  context.CancelFunc
	running sync.WaitGroup
}

type byteRange struct {
	from, to int64
	have     atomic.Int64
	news     chan struct{} // it has more; closed when it has ended
}

// stop ends all ranges, and forgets them.
func (r *ranges) stop() {
	if r.cancel != nil {
		r.cancel()
	}
	r.running.Wait()
	r.ahead = nil
}

// bytes is how many have arrived ahead of an offset.
func (r *ranges) bytes(offset int64) (n int64) {
	for _, b := range r.ahead {
		n += b.from + b.have.Load() - max(offset, b.from)
	}
	return n
}

// divisible reports whether the rest of an answer can come in ranges, of which one from a changed file would be noticed.
func (t *fetch) divisible(resp *http.Response) bool {
	_, inFile := t.part.(FilePart)
	hasRanges := resp.StatusCode == http.StatusPartialContent || resp.Header.Get("Accept-Ranges") == "bytes"
	return inFile && hasRanges && !t.Here && (t.version != "" || len(t.expected) > 0) && len(t.ranges.ahead) == 0
}

// divide starts as many ranges as there is room for, with copies of a request.
func (t *fetch) divide(ctx context.Context, req *http.Request) (err error) {
	n := int64(0)
	for n+1 < min(maxStreams, (t.total-t.have)/minRange) && t.rangeSlots.TryAcquire(1) {
		n++
	}
	if n == 0 {
		return nil
	}
	t.ranges.stop()
	if t.ranges.file, err = t.part.(FilePart).Expand(t.total); err != nil {
		t.rangeSlots.Release(n)
		return Permanent(err)
	}
	ctx, t.ranges.cancel = context.WithCancel(ctx)
	length, total, version := (t.total-t.have)/(n+1), t.total, t.version
	for i := range n {
		b := &byteRange{from: total - (n-i)*length, to: total - (n-i-1)*length, news: make(chan struct{}, 1)}
		t.ranges.ahead = append(t.ranges.ahead, b)
		t.ranges.running.Go(func() {
			defer t.rangeSlots.Release(1)
			defer close(b.news)
			t.fetchRange(req.Clone(ctx), b, total, version)
		})
	}
	return nil
}

// fetchRange tries once. What it leaves falls to the first connection, which also says what is wrong.
func (t *fetch) fetchRange(req *http.Request, b *byteRange, total int64, tag string) {
	ctx, cancel := context.WithCancel(req.Context())
	defer cancel()
	req.Header.Del("Want-Digest")
	req.Header.Del("Want-Repr-Digest")
	req.Header.Set("Range", fmt.Sprintf("bytes=%d-%d", b.from, b.to-1))
	if tag != "" {
		req.Header.Set("If-Range", tag)
	}
	resp, err := t.rangeClient.Do(req.WithContext(ctx))
	if err != nil {
		return
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusPartialContent || version(resp.Header) != tag ||
		resp.Header.Get("Content-Range") != fmt.Sprintf("bytes %d-%d/%d", b.from, b.to-1, total) {
		return
	}
	idle := time.AfterFunc(t.Idle, cancel)
	defer idle.Stop()
	out, buffer := tree.SparseWriter{File: t.ranges.file, Offset: b.from, Expanded: true}, make([]byte, 64<<10)
	for err == nil && out.Offset < b.to {
		var n int
		n, err = resp.Body.Read(buffer[:min(int64(len(buffer)), b.to-out.Offset)])
		idle.Reset(t.Idle)
		if _, err := out.Write(buffer[:n]); err != nil {
			return
		}
		b.have.Store(out.Offset - b.from)
		select {
		case b.news <- struct{}{}:
		default:
		}
	}
}

// beforeRange cuts a buffer to what lies before the next range. It is empty if a range that has begun comes next.
func (t *fetch) beforeRange(buffer []byte) []byte {
	for len(t.ranges.ahead) > 0 {
		b := t.ranges.ahead[0]
		if t.have < b.from {
			return buffer[:min(int64(len(buffer)), b.from-t.have)]
		}
		for open := true; open && b.have.Load() == 0; {
			_, open = <-b.news
		}
		if b.have.Load() > 0 {
			return nil
		}
		t.ranges.ahead = t.ranges.ahead[1:]
	}
	return buffer
}

var errRangeMissing = errors.New("a connection broke, or was refused, before its range had arrived")

// takeRanges follows the ranges that come next, and adds them to the checksums.
func (t *fetch) takeRanges(buffer []byte) error {
	for len(t.ranges.ahead) > 0 && t.ranges.ahead[0].from == t.have {
		b := t.ranges.ahead[0]
		for open := true; open; {
			_, open = <-b.news
			for end := b.from + b.have.Load(); t.have < end; t.tell() {
				piece := buffer[:min(int64(len(buffer)), end-t.have)]
				_, err := t.ranges.file.ReadAt(piece, t.have)
				if err == nil {
					err = t.part.(FilePart).Skip(int64(len(piece)))
				}
				if err != nil {
					return Permanent(err)
				}
				t.hasher.Write(piece)
				t.have += int64(len(piece))
			}
		}
		t.ranges.ahead = t.ranges.ahead[1:]
	}
	if t.have < t.total {
		return errRangeMissing
	}
	return nil
}

// probe times a body, and calls slow once if its beginning has come slowly.
type probe struct {
	io.ReadCloser
	slow   func() error // nil: it has been judged
	bytes  int64
	waited time.Duration
}

// judge is called between reads.
func (p *probe) judge() error {
	slow := p.slow
	if slow == nil || p.waited < probeTime {
		return nil
	}
	if p.slow = nil; float64(p.bytes)/p.waited.Seconds() >= fastRate {
		return nil
	}
	return slow()
}

func (p *probe) Read(b []byte) (int, error) {
	began := time.Now()
	n, err := p.ReadCloser.Read(b)
	p.bytes, p.waited = p.bytes+int64(n), p.waited+time.Since(began)
	return n, err
}
