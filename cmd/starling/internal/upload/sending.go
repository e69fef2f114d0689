package upload

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"starling/api/client"
	"starling/cmd/starling/internal/display"
	"starling/node/data/checksum"
	"starling/node/data/transfer"
	"starling/node/data/tree"
	"time"

	"golang.org/x/sync/singleflight"
)

// sending is one parcel on its way.
type sending struct {
	*Sender
	Parcel
	client   *client.Client
	line     *display.Progress
	contents *singleflight.Group // many files may have the same content

	size      int64
	sum       string
	announced bool
}

// try sends the parcel as it is now. The last try takes a file that still grows as far as it has been read.
func (t *sending) try(ctx context.Context, isLast bool) error {
	content, size, err := t.open(t.Parcel)
	if err != nil {
		return err
	}
	defer content.Close()
	t.size = size
	if size > transfer.MaxHashedFirst && !isLast {
		switch err := t.sendUnhashed(ctx, content); {
		case err == nil:
			return nil
		case !errors.Is(err, client.ErrSimilar) && !errors.Is(err, client.ErrOlderNode):
			return fmt.Errorf("send %s: %w", t.Label, err)
		}
	}
	read := &transfer.Position{Progress: display.NewTransfer(t.line, time.Now, "reading "+t.Label, size).Delayed()}
	if t.sum, err = transfer.Hash(ctx, content, size, read.Move); err != nil {
		return fmt.Errorf("read %s: %w", t.Label, err)
	}
	grown := t.grownFiles(content, size)
	if len(grown) > 0 && !isLast {
		return tree.ErrChanged
	}
	if len(grown) > 0 && t.Warn != nil {
		t.line.Clear()
		t.warnOfGrownFiles(grown)
	}
	return t.sendHashed(ctx, content)
}

func (t *sending) sendUnhashed(ctx context.Context, content io.ReadSeeker) (err error) {
	version, changed := watch(content, t.size)
	u := client.UnhashedUpload{Size: t.size}
	if u.Sample, err = checksum.Sample(content, t.size); err != nil {
		return tree.ErrChanged // or the next try says what is wrong
	}
	u.Name = checksum.OfBytes(fmt.Append(nil, t.size, u.Sample, version)).Sums[checksum.SHA256]
	if u.Source, err = transfer.NewSource(ctx, content, t.size, changed); err != nil {
		return err
	}
	position := t.sent()
	u.Source.Progress = position.Jump
	t.sum, err = t.client.UploadUnhashed(ctx, u, position)
	return err
}

// watch returns what tells a parcel's content from other versions of it, and a function that reports whether it has changed since.
func watch(content io.Reader, size int64) (version string, changed func() bool) {
	switch c := content.(type) {
	case openArchive:
		return c.Version(), c.changed
	case *os.File:
		changed = tree.Watch(c)
		if info, err := c.Stat(); err == nil && info.Size() == size {
			return fmt.Sprint(c.Name(), info.ModTime().UnixNano()), changed
		}
		return "", func() bool { return true }
	}
	return "", func() bool { return false }
}

func (t *sending) sendHashed(ctx context.Context, content io.ReadSeeker) error {
	_, err, _ := t.contents.Do(t.sum, func() (any, error) {
		if there, err := t.client.HasUpload(ctx, t.sum); err != nil || there {
			return nil, err
		}
		if err := t.client.Upload(ctx, t.sum, content, t.size, t.sent()); err != nil {
			return nil, fmt.Errorf("send %s: %w", t.Label, err)
		}
		return nil, nil
	})
	return err
}

// sent returns what shows how far the parcel has been sent.
func (t *sending) sent() *transfer.Position {
	return &transfer.Position{Progress: announcing{display.NewTransfer(t.line, time.Now, "sending "+t.Label, t.size).Delayed(), t}}
}

// announcing says once that a large parcel is being sent, where no line shows it.
type announcing struct {
	*display.Transfer
	of *sending
}

func (a announcing) Add(bytes int64) {
	if t := a.of; bytes > 0 && !t.announced && t.size > worthTelling && t.Tell != nil && !t.Line.Terminal() {
		t.announced = true
		t.Tell("sending " + t.Label + ", " + display.Size(t.size))
	}
	a.Transfer.Add(bytes)
}

// grownFiles returns the files of a parcel that have grown since its content was read, with some size.
func (p Parcel) grownFiles(content io.Seeker, size int64) []string {
	archive, isArchive := content.(openArchive)
	if isArchive {
		return archive.grownFiles()
	}
	end, err := content.Seek(0, io.SeekEnd)
	if err == nil && end > size {
		return []string{p.Label}
	}
	return nil
}

func (s *Sender) warnOfGrownFiles(paths []string) {
	for _, path := range paths {
		s.Warn(display.Clean(path) + " keeps changing, so its uploaded copy may be cut off. If the job needs the whole file, submit it again when the file is complete")
	}
}
