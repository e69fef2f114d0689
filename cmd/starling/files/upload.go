package files

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/place"
	"starling/node/data/transfer"
	"starling/node/data/tree"
)

// uploader writes one source into a store: first its directories and small files in batches, then the large files,
// several at a time, then the links, which may replace a file only if they lead to another. The modes and times of
// the directories come last, since those must stay writable until then.
type uploader struct {
	*copier
	from      *source
	to        place.Place // what the source is called there
	filesOnly bool
	direct    direct
	opening   sync.Mutex // a tree.Root is for one goroutine at a time

	batch     []tree.Entry      // with their paths in the store
	contents  map[string][]byte // of its files
	batchSize int64
}

func (u *uploader) run(ctx context.Context) error {
	if err := u.skipExistingInStore(ctx); err != nil {
		return err
	}
	entries := u.from.entries
	if u.from.top.Kind == tree.Directory && u.from.name != "" {
		entries = slices.Insert(entries, 0, u.from.top)
	}
	var large, links, directories []tree.Entry
	for _, e := range entries {
		var content []byte
		err := u.refusal(e)
		switch {
		case err != nil:
		case e.Kind == tree.Directory:
			directories = append(directories, e)
			e.Mode |= 0o700
		case e.Kind == tree.Link:
			links = append(links, e)
			continue
		case e.Size > tree.MaxPacked:
			large = append(large, e)
			continue
		case e.Kind == tree.File:
			content, err = u.from.read(ctx, e)
		}
		switch {
		case ctx.Err() != nil || isOutage(err):
			return errors.Join(ctx.Err(), err)
		case err != nil:
			u.failEntry(u.from, e, err)
		default:
			if err := u.add(ctx, e, content); err != nil {
				return err
			}
		}
	}
	if err := u.flush(ctx, len(entries) == 0); err != nil {
		return err
	}
	if err := u.sendLarge(ctx, large); err != nil {
		return err
	}
	slices.Reverse(directories) // the innermost first
	return u.finish(ctx, slices.Concat(links, directories))
}

func (u *uploader) skipExistingInStore(ctx context.Context) error {
	if u.overwrite == tree.OverwriteAll {
		return nil
	}
	at := u.to
	if u.from.top.Kind == tree.Directory {
		at = at.AsDirectory()
	}
	there, err := u.client.Existing(ctx, at.Stored)
	if errors.Is(err, client.ErrOlderNode) {
		return fmt.Errorf("node %s runs a release that is too old for -n and -u", at.Node)
	}
	if err == nil {
		u.skipExisting(u.from, there)
	}
	return err
}

// pathOf is where an entry lies in the store.
func (u *uploader) pathOf(e tree.Entry) string {
	if u.from.top.Kind != tree.Directory || e.Path == "" {
		return u.to.Path
	}
	return tree.Join(u.to.Path, e.Path)
}

// refusal says why the store can't take an entry. In a batch it would fail the others too.
func (u *uploader) refusal(e tree.Entry) error {
	switch {
	case e.Kind == tree.Omitted:
		return errors.New(e.Reason)
	case e.Kind == tree.Link && u.filesOnly:
		return errors.New("it is a link, which this store can't hold")
	}
	return ivoa.CheckStoredPath(u.pathOf(e))
}

func (u *uploader) add(ctx context.Context, e tree.Entry, content []byte) error {
	const (
		archiveEnd = 1024 // bytes
		maxEntries = 500  // so that a bucket writes them well within a timeout
	)
	e.Path = u.pathOf(e)
	if u.batchSize+tree.ArchivedSize(e)+archiveEnd > client.MaxBatch || len(u.batch) == maxEntries {
		if err := u.flush(ctx, false); err != nil {
			return err
		}
	}
	if u.contents == nil {
		u.contents = map[string][]byte{}
	}
	u.batch, u.contents[e.Path], u.batchSize = append(u.batch, e), content, u.batchSize+tree.ArchivedSize(e)
	return nil
}

// flush sends the batch. An empty one is sent only on demand, and makes the target directory.
func (u *uploader) flush(ctx context.Context, evenEmpty bool) error {
	if len(u.batch) == 0 && !evenEmpty {
		return nil
	}
	batch, contents := u.batch, u.contents
	u.batch, u.contents, u.batchSize = nil, nil, 0
	archive, err := tree.NewArchive(batch, func(e tree.Entry) (io.ReadSeekCloser, error) { return inMemory{bytes.NewReader(contents[e.Path])}, nil })
	if err != nil {
		return err
	}
	defer archive.Close()
	body, err := io.ReadAll(archive)
	if err != nil {
		return err
	}
	dir := u.to.Path
	if u.from.name != "" { // the node follows links in this path, and a link of the source's own name must not be
		dir, _ = tree.Split(dir)
	}
	if err := u.client.SendBatch(ctx, u.to.With(dir).AsDirectory().Stored, body); err != nil {
		if u.from.top.Kind == tree.Directory && !isOutage(err) {
			return fmt.Errorf("%w\nthe rest of this directory was not copied", err)
		}
		return err
	}
	for _, e := range batch {
		u.progress.Add(e.Size)
	}
	return nil
}

type inMemory struct{ *bytes.Reader }

func (inMemory) Close() error { return nil }

func (u *uploader) sendLarge(ctx context.Context, files []tree.Entry) error {
	sending, stop := context.WithCancelCause(ctx) // in an outage, each would use up its tries
	defer stop(nil)
	return client.InOrder(sending, files, transfer.FilesAtOnce, func(ctx context.Context, e tree.Entry) error {
		err := u.sendFile(ctx, e)
		if isOutage(err) {
			stop(err)
		}
		return err
	}, func(e tree.Entry, err error) error {
		return u.note(ctx, u.from, e, cmp.Or(context.Cause(sending), err))
	})
}

// finish sends the links, and the directories with their own modes and times.
func (u *uploader) finish(ctx context.Context, entries []tree.Entry) error {
	if u.filesOnly {
		return nil
	}
	for _, e := range entries {
		if err := u.add(ctx, e, nil); err != nil {
			return err
		}
	}
	return u.flush(ctx, false)
}
