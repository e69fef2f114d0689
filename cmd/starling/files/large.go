package files

import (
	"context"
	"errors"
	"io"
	"os"
	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/node/data/transfer"
	"starling/node/data/tree"
	"time"
)

// sendFile sends a file that is too large for a batch.
func (u *uploader) sendFile(ctx context.Context, e tree.Entry) error {
	ctx, leave, err := u.client.Window.Enter(ctx, e.Size)
	if err != nil {
		return err
	}
	defer leave()
	position := &transfer.Position{Progress: u.progress}
	send := u.sendLocal
	if u.from.local == "" {
		send = u.sendRemote
	}
	if err := send(ctx, e, position); err != nil {
		return err
	}
	position.Jump(e.Size)
	return nil
}

func (u *uploader) sendLocal(ctx context.Context, e tree.Entry, position *transfer.Position) error {
	u.opening.Lock()
	file, err := u.from.openLocal(e)
	u.opening.Unlock()
	if err != nil {
		return err
	}
	defer file.Close()
	if e.Size > transfer.MaxHashedFirst && !u.targetResembles(ctx, e, file) {
		err := u.sendUnhashed(ctx, e, file, position)
		// A file whose times, mode or name have changed meanwhile may have only to be read again.
		if !errors.Is(err, client.ErrOlderNode) && (!errors.Is(err, tree.ErrChanged) || !hasSize(file, e.Size)) {
			return err
		}
		if info, err := file.Stat(); err == nil && !info.ModTime().Equal(e.Modified) {
			e.Modified = info.ModTime()
			u.line.Clear()
			cli.Say(u.app.Err, "warning: %s was touched or rewritten meanwhile, and is read again", u.from.labelOf(e))
		}
	}
	var report func(int64)
	if e.Size > transfer.MaxHashedFirst && u.from.top.Kind == tree.File { // the files of a directory would fight for the line
		report = (&transfer.Position{Progress: display.NewTransfer(u.line, time.Now, "comparing "+u.from.label, e.Size)}).Move
	}
	if e.SHA256, err = transfer.Hash(ctx, file, e.Size, report); err != nil {
		return err
	}
	if !hasSize(file, e.Size) {
		return tree.ErrChanged
	}
	return u.client.SendLarge(ctx, u.placeOf(e), e, file, position)
}

func (u *uploader) sendUnhashed(ctx context.Context, e tree.Entry, file *os.File, position *transfer.Position) error {
	source, err := transfer.NewSource(ctx, file, e.Size, tree.Watch(file))
	if err != nil {
		return err
	}
	if !hasSize(file, e.Size) {
		return tree.ErrChanged
	}
	source.Progress = position.Jump
	return u.client.SendUnhashed(ctx, u.placeOf(e), e, source, position)
}

func hasSize(file *os.File, size int64) bool {
	info, err := file.Stat()
	return err == nil && info.Size() == size
}

// sendRemote sends a file of another site: from there if it can, and else through this machine.
func (u *uploader) sendRemote(ctx context.Context, e tree.Entry, position *transfer.Position) (err error) {
	file := u.from.fetcher.Open(ctx, e)
	defer file.Close()
	// A bucket keeps no part, so after one broken connection it would need all of an unhashed file again.
	if e.SHA256 == "" && !u.filesOnly && !u.targetResembles(ctx, e, file) && u.sendDirectly(ctx, e, position) == nil {
		return nil
	}
	if e, err = u.from.fetcher.Hashed(ctx, e); err != nil {
		return err
	}
	if u.sendDirectly(ctx, e, position) == nil {
		return nil
	}
	u.direct.failed.Store(true)
	file = u.from.fetcher.Open(ctx, e)
	defer file.Close()
	return u.client.SendLarge(ctx, u.placeOf(e), e, file, position)
}

// targetResembles reports whether the store may have a file already, so that its checksum is worth waiting for.
func (u *uploader) targetResembles(ctx context.Context, e tree.Entry, file io.ReadSeeker) bool {
	if u.filesOnly {
		return false // it would be sent all the same
	}
	there, err := u.client.Stat(ctx, u.placeOf(e))
	if err != nil || there.Bytes != e.Size {
		return false
	}
	return e.Size <= transfer.MaxHashedFirst || u.client.StoreDownload(u.placeOf(e)).Resembles(ctx, tree.Entry{Size: e.Size}, file)
}

func (u *uploader) placeOf(e tree.Entry) ivoa.Stored { return u.to.With(u.pathOf(e)).Stored }
