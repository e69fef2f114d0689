package cache

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"sync"
	"time"

	"starling/node/data/transfer"
)

// entry is a file that is here, or on its way. The cache's lock guards it.
type entry struct {
	cache   *Cache
	key     string
	bytes   int64
	version string // by its server, "" where that doesn't say
	tag     string // the same for readers, who have another each time where the server has none
	whole   bool
	err     error // why it doesn't come
	gone    bool  // its room is free
	used    time.Time

	readers  int
	left     time.Time               // when the last reader did, or it failed
	admitted map[admission]time.Time // users whom its server has let in, and when
	as       Reader                  // whose token is used to fetch it

	data  *os.File // while it comes
	have  int64
	epoch int        // how often it has begun to come
	news  *sync.Cond // that more is here, or that no more comes
}

// admission is a user whom a file's server has let in: for one attempt, or for any ("").
type admission struct{ user, attempt string }

func newEntry(c *Cache, key string, bytes int64) *entry {
	return &entry{cache: c, key: key, bytes: bytes, used: c.Now(), left: c.Now(), admitted: map[admission]time.Time{}, news: sync.NewCond(&c.mu)}
}

func (e *entry) wake() {
	e.cache.mu.Lock()
	defer e.cache.mu.Unlock()
	e.news.Broadcast()
}

// mostAdmitted bounds the users who are remembered for a file. A further one has the others ask
// its server again.
const mostAdmitted = 1000

// admit notes that the file's server lets a user in. Her token is as good as that of who came first,
// whose session may end before the file is here.
func (e *entry) admit(as Reader, now time.Time) {
	if len(e.admitted) >= mostAdmitted {
		clear(e.admitted)
	}
	e.admitted[admission{as.User, ""}], e.admitted[admission{as.User, as.Attempt}] = now, now
	e.as = as
}

// abandoned is for how long a file still comes that nobody reads.
const abandoned = 10 * time.Minute

var errAbandoned = errors.New("nobody waits for it any more")

// Write implements transfer.Part.
func (e *entry) Write(piece []byte) (int, error) {
	n, err := e.data.WriteAt(piece, e.have) // nobody else changes have
	return n, cmp.Or(err, e.Skip(int64(n)))
}

// Skip implements transfer.FilePart.
func (e *entry) Skip(bytes int64) error {
	e.cache.mu.Lock()
	defer e.cache.mu.Unlock()
	e.have += bytes
	e.news.Broadcast()
	if e.readers == 0 && e.cache.Now().Sub(e.left) > abandoned {
		return errAbandoned
	}
	return nil
}

// Expand implements transfer.FilePart.
func (e *entry) Expand(size int64) (*os.File, error) { return e.data, e.data.Truncate(size) }

// Restart implements transfer.Part. Whoever has read a beginning has read another file, perhaps.
func (e *entry) Restart(version string) error {
	e.cache.mu.Lock()
	defer e.cache.mu.Unlock()
	e.version, e.tag = version, tagOf(version)
	e.have, e.epoch = 0, e.epoch+1
	e.admit(e.as, e.cache.Now())
	e.news.Broadcast()
	return e.data.Truncate(0)
}

// fetch gets a file from its server.
func (c *Cache) fetch(e *entry, w Want) {
	renew := func(ctx context.Context) (transfer.Bearer, error) {
		c.mu.Lock()
		as := e.as
		c.mu.Unlock()
		return as.Bearer(ctx)
	}
	bearer, err := renew(c.ctx)
	if err == nil {
		_, err = c.Stager.Stream(c.ctx, transfer.Request{
			URL: w.URL, Bytes: w.Bytes, Limit: w.Bytes, SHA256: w.SHA256, Checksums: w.Checksums,
			Name: w.Name, Bearer: bearer, Renew: renew,
		}, e)
	}
	if err == nil {
		err = c.keep(e)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil {
		e.err, e.left = err, c.Now()
		c.discard(e)
	}
	_ = e.data.Close() // readers have their own
	e.news.Broadcast()
}

// File is a file that is being read.
type File struct {
	// Version changes with the content.
	Version string
	entry   *entry
	epoch   int
	ctx     context.Context
	quiet   func() bool // ends waking at the end of ctx
	data    *os.File
	at      int64
}

// open opens a file for a reader who was let in.
func (e *entry) open(ctx context.Context) (*File, error) {
	if e.err != nil {
		return nil, e.err
	}
	if e.gone { // another reader has found it out of date meanwhile
		return nil, errChanged
	}
	data, err := os.Open(e.cache.pathOf(e))
	if e.whole && errors.Is(err, os.ErrNotExist) { // scratch disks are purged
		return nil, errChanged
	}
	if err != nil {
		return nil, err
	}
	return &File{Version: e.tag, entry: e, epoch: e.epoch, ctx: ctx, quiet: context.AfterFunc(ctx, e.wake), data: data}, nil
}

var errRestarted = errors.New("its server sends the file anew")

// Read implements io.Reader. It waits for what hasn't come yet.
func (f *File) Read(p []byte) (int, error) {
	if f.at >= f.entry.bytes {
		return 0, io.EOF
	}
	ready, err := f.await()
	if err != nil {
		return 0, err
	}
	n, err := f.data.ReadAt(p[:min(int64(len(p)), ready-f.at)], f.at)
	if _, restarted := f.await(); restarted != nil { // meanwhile, so that these are bytes of another file
		return 0, restarted
	}
	f.at += int64(n)
	if n > 0 {
		err = nil
	}
	return n, err
}

// await waits until there is something to read, and says up to where.
func (f *File) await() (ready int64, err error) {
	e := f.entry
	e.cache.mu.Lock()
	defer e.cache.mu.Unlock()
	for {
		ready = min(e.have, e.bytes-1)
		if e.whole {
			ready = e.bytes
		}
		switch {
		case e.epoch != f.epoch:
			return 0, errRestarted
		case e.err != nil:
			return 0, e.err
		case f.at < ready:
			return ready, nil
		case f.ctx.Err() != nil:
			return 0, f.ctx.Err()
		}
		e.news.Wait()
	}
}

// Seek implements io.Seeker.
func (f *File) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += f.at
	case io.SeekEnd:
		offset += f.entry.bytes
	}
	if offset < 0 {
		return 0, os.ErrInvalid
	}
	f.at = offset
	return offset, nil
}

// Close implements io.Closer.
func (f *File) Close() error {
	if f.data == nil {
		return nil
	}
	f.quiet()
	f.entry.cache.leave(f.entry)
	err := f.data.Close()
	f.data = nil
	return err
}

// tagOf is a version for readers, who needn't know the server's own.
func tagOf(version string) string {
	return (Want{URL: cmp.Or(version, rand.Text())}).key()[:32]
}
