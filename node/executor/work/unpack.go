package work

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"starling/api/despatch"
	"starling/node/data/transfer"
	"starling/node/data/tree"
	"starling/node/executor"
)

// fetch stages what an action asks for: a file, or the archive of a directory.
// A transfer that fails in an outage of the directory is repeated.
func (in *inputs) fetch(ctx context.Context, s *despatch.Stage, r transfer.Request, where string) (transfer.Result, error) {
	if _, err := executor.AwaitDirectory(ctx); err != nil { // another copy may have taken long
		return transfer.Result{}, err
	}
	for {
		began := time.Now()
		got, failure := in.fetchOnce(ctx, s, r, where)
		if failure == nil {
			return got, nil
		}
		if hadOutage, err := executor.OutageSince(ctx, began); !hadOutage || err != nil {
			return got, cmp.Or(err, failure)
		}
		in.repeated.Store(true)
	}
}

func (a *Attempt) fetchOnce(ctx context.Context, s *despatch.Stage, r transfer.Request, where string) (transfer.Result, error) {
	if !s.Unpack {
		return a.Stager.Fetch(ctx, r)
	}
	got, err := a.unpack(ctx, r, where)
	return got, cmp.Or(err, a.checkMountPoints())
}

// checkMountPoints fails if what was staged has a link where a volume is to be made.
func (a *Attempt) checkMountPoints() error {
	for _, m := range a.Mounts {
		if link := a.Dir.link(m.Path); link != "" {
			return fmt.Errorf("volume /%s can't be created: the directory that you uploaded has a link at /%s", m.Path, link)
		}
	}
	return nil
}

// unpack stages the archive of a directory.
func (a *Attempt) unpack(ctx context.Context, from transfer.Request, where string) (transfer.Result, error) {
	if !slices.Contains(a.State.Unpacked, where) { // first, since half a directory is no result either
		a.State.Unpacked = append(a.State.Unpacked, where)
	}
	return a.extract(ctx, from, filepath.Join(a.Dir.Work(), where), "/"+where)
}

// extract unpacks an archive while it arrives, so that it takes no storage of its own. Errors call the directory shown.
func (a *Attempt) extract(ctx context.Context, from transfer.Request, to, shown string) (transfer.Result, error) {
	var size int64
	got, err := a.stream(ctx, from, func(archive io.Reader) (err error) {
		if size, err = tree.Extract(ctx, archive, to, a.room()); err != nil {
			return fmt.Errorf("the directory for %s can't be unpacked: %w", shown, err)
		}
		return nil
	})
	if err != nil {
		return got, err
	}
	got.Path, got.Bytes = to, size
	return got, nil
}

// stream passes an archive to read while it arrives. An error of read ends the transfer.
func (a *Attempt) stream(ctx context.Context, from transfer.Request, read func(archive io.Reader) error) (transfer.Result, error) {
	archive, feed := io.Pipe()
	done := make(chan error, 1)
	go func() {
		err := read(archive)
		if err == nil {
			_, err = io.Copy(io.Discard, archive) // the padding counts for the checksum
		}
		archive.CloseWithError(errExtraction)
		done <- err
	}()
	from.Limit = 0 // read bounds the files, which may be smaller than their archive
	got, err := a.Stager.Stream(ctx, from, &archiveFeed{to: feed})
	feed.Close()
	if failed := <-done; failed != nil && (err == nil || errors.Is(err, errExtraction)) {
		err = failed
	}
	return got, err
}

var (
	errExtraction = errors.New("the extraction has ended")
	// errReplaced is worth another attempt, in a fresh directory.
	errReplaced = errors.New("the directory changed while it was being fetched")
)

// archiveFeed passes each byte of an archive on once, also where its transfer begins anew.
type archiveFeed struct {
	to        io.Writer
	version   string
	fed, skip int64
}

// Restart implements transfer.Part.
func (f *archiveFeed) Restart(version string) error {
	if f.fed > 0 && version != f.version {
		return errReplaced
	}
	f.version, f.skip = version, f.fed
	return nil
}

func (f *archiveFeed) Write(p []byte) (int, error) {
	skipped := int(min(f.skip, int64(len(p))))
	f.skip -= int64(skipped)
	n, err := f.to.Write(p[skipped:])
	f.fed += int64(n)
	return skipped + n, err
}
