package stageout

import (
	"context"
	"io"
	"io/fs"
	"slices"
	"sync"
	"time"

	"starling/node/data/tree"
	"starling/node/problem"
)

// archive is a batch as a tar archive whose paths are those in the store.
type archive struct {
	mu      sync.Mutex // a transport may still be reading when its request has ended
	content *tree.Archive
	read    int64
	failed  error // of reading a result, or that it is closed
	watch   watch
}

// archiveOf lays items out, the first file from an offset on. A target that keeps modes gets the
// directories above them too: so it can write into those that are read-only, and each batch leaves
// them with their modes and times.
func archiveOf(items []*item, offset int64, open tree.Opener) (*archive, error) {
	var entries []tree.Entry
	files, added := map[string]tree.Entry{}, map[*directory]bool{}
	for _, it := range items {
		first := len(entries)
		dir, _ := tree.Split(it.path)
		for d := it.above; it.keepsAll() && d != nil && !added[d] && dir != "" && tree.Within(dir, it.dir); d = d.above {
			entries, added[d] = append(entries, tree.Entry{Path: dir, Kind: tree.Directory, Mode: d.Mode, Modified: d.Modified}), true
			dir, _ = tree.Split(dir)
		}
		slices.Reverse(entries[first:])
		e := it.Entry
		if e.Path, e.Size = it.path, e.Size-offset; e.Modified.IsZero() {
			e.Modified = time.Now() // an archive can't say that it isn't known
		}
		if e.Path != "" { // the store itself is there
			entries, files[e.Path] = append(entries, e), it.Entry
		}
	}
	content, err := tree.NewArchive(entries, func(e tree.Entry) (io.ReadSeekCloser, error) {
		return source{files[e.Path], open}.from(offset)
	})
	if err != nil {
		return nil, problem.New(problem.CodeInvalid, "%v", err)
	}
	return &archive{content: content}, nil
}

// from opens a file at an offset. Only a whole file can be compared with its checksum here; the
// store compares one that has resumed.
func (s source) from(offset int64) (io.ReadSeekCloser, error) {
	b, err := s.body(nil)
	if err != nil {
		return nil, err
	}
	if offset == 0 {
		return struct {
			io.ReadCloser
			io.Seeker
		}{b, b.content}, nil
	}
	if _, err := b.content.Seek(offset, io.SeekStart); err != nil {
		_ = b.Close()
		return nil, err
	}
	return b.content, nil
}

// watchedBy has a request stopped when it reads nothing for too long.
func (a *archive) watchedBy(stop context.CancelCauseFunc) { a.watch = newWatch(stop) }

// Read implements io.Reader.
func (a *archive) Read(p []byte) (int, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.failed != nil {
		return 0, a.failed
	}
	n, err := a.content.Read(p)
	a.read += int64(n)
	a.watch.moved(a.read == a.content.Size())
	if err != nil && err != io.EOF {
		a.failed = err
	}
	return n, err
}

// close returns why a result couldn't be read, if that is so.
func (a *archive) close() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.watch.end()
	_ = a.content.Close() // it was only read
	failed := a.failed
	a.failed = fs.ErrClosed
	return failed
}
