package upload

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/sync/singleflight"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/display"
	"starling/node/data/transfer"
	"starling/node/data/tree"
)

// A Parcel is one file that is to be sent: as it is, or made of several.
type Parcel struct {
	// Name is what it is called in the session, as ivoa.SentFile has it.
	Name string
	// Label is what it is called here.
	Label string
	// Bytes is how much room it takes in the session.
	Bytes int64
	Open  func() (io.ReadSeekCloser, error)
	// Source is shared by the parcels of one file or directory; nil if it can't be read again.
	Source *Source
}

// SHA256 reads a parcel for its checksum.
func (p Parcel) SHA256(ctx context.Context) (string, error) {
	content, err := p.Open()
	if err != nil {
		return "", err
	}
	defer content.Close()
	size, err := content.Seek(0, io.SeekEnd)
	if err != nil {
		return "", err
	}
	return transfer.Hash(ctx, content, size, nil)
}

// A Sender sends parcels to the user's node.
type Sender struct {
	Connect func() (*client.Client, error)
	// Tell hears what takes long.
	Tell func(string)
	// Warn hears which files may be incomplete.
	Warn func(string)
	// Line shows the progress; nil: nothing does.
	Line *display.Progress
	// Sent are the sources of what was sent, each with its locations.
	Sent []*Source

	node    string          // the URL of the node that has the uploads
	room    *client.Uploads // at that node
	uploads []upload
}

// upload is a parcel that was sent.
type upload struct {
	Parcel
	returned, location ivoa.Location // where Send said that it is, and where it is now
}

// worthTelling is from how many bytes on it is said that something is sent.
const worthTelling = 20 << 20

// Send sends the parcels that the node lacks, small ones many at a time, and returns the locations of all. The error is
// that of the first that fails.
func (s *Sender) Send(ctx context.Context, parcels []Parcel) (locations []ivoa.Location, err error) {
	if len(parcels) == 0 {
		return nil, nil
	}
	c, err := s.Connect()
	if err != nil {
		return nil, err
	}
	first := len(s.uploads)
	for _, p := range parcels {
		s.uploads = append(s.uploads, upload{Parcel: p})
	}
	if err := s.sendMissing(ctx, c, first); err != nil {
		s.uploads = s.uploads[:first]
		return nil, err
	}
	for i := range s.uploads[first:] {
		u := &s.uploads[first+i]
		u.returned, locations = u.location, append(locations, u.location)
		if u.Source != nil {
			if u.Source.Locations = append(u.Source.Locations, u.location); len(u.Source.Locations) == 1 {
				s.Sent = append(s.Sent, u.Source)
			}
		}
	}
	return locations, nil
}

// sendMissing sends the uploads from one on. After a failover it sends all again: no job could read the others.
func (s *Sender) sendMissing(ctx context.Context, c *client.Client, from int) (err error) {
	for {
		if s.node != c.Current() {
			if s.room, err = c.Uploads(ctx); client.NotFound(err) {
				return fmt.Errorf("%s can't be sent: the node runs an earlier release that doesn't accept uploads", s.uploads[0].Label)
			} else if err != nil {
				return err
			}
			s.node, from = c.Current(), 0
		}
		if err := s.sendMany(ctx, c, s.uploads[from:]); err != nil || s.node == c.Current() {
			return err
		}
	}
}

// Relocate returns what corrects the locations that Send returned before a failover. It corrects those of Sent itself.
func (s *Sender) Relocate() *strings.Replacer {
	var pairs []string
	for _, u := range s.uploads {
		if u.returned != u.location {
			pairs = append(pairs, withoutName(u.returned), withoutName(u.location))
		}
	}
	moved := strings.NewReplacer(pairs...)
	for _, source := range s.Sent {
		for i, location := range source.Locations {
			source.Locations[i] = location.Rewrite(moved.Replace)
		}
	}
	return moved
}

// withoutName is a location up to its checksum, which no encoding of a request escapes.
func withoutName(location ivoa.Location) string {
	sent, _ := location.Upload()
	prefix, _, _ := strings.Cut(location.Unredacted(), sent.SHA256)
	return prefix + sent.SHA256
}

// open opens a parcel, and returns its content with the size.
func (s *Sender) open(p Parcel) (content io.ReadSeekCloser, size int64, err error) {
	content, err = p.Open()
	if err != nil {
		return nil, 0, fmt.Errorf("read %s: %w", p.Label, err)
	}
	size, err = content.Seek(0, io.SeekEnd)
	if err == nil && size > s.room.LargestBytes {
		err = TooLarge(p.Label, size, s.room.LargestBytes)
	}
	if err != nil {
		_ = content.Close()
		return nil, 0, err
	}
	return content, size, nil
}

// send sends one parcel, and shows its progress on a line.
func (s *Sender) send(ctx context.Context, c *client.Client, p Parcel, line *display.Progress, contents *singleflight.Group) (location ivoa.Location, err error) {
	defer line.Clear()
	t := &sending{Sender: s, Parcel: p, client: c, line: line, contents: contents}
	// A file that was saved meanwhile may be cut off. There is only one more try, since a log never stops growing.
	if err = t.try(ctx, false); errors.Is(err, tree.ErrChanged) {
		err = t.try(ctx, true)
	}
	if err != nil {
		return location, err
	}
	return s.room.Location.Below(t.sum + "/" + p.Name).WithBytes(t.size), nil
}

// TooLarge says that a file is too large to be sent.
func TooLarge(label string, size, most int64) error {
	return fmt.Errorf("%s has %s, but this node accepts at most %s per file. Put it where sites can fetch it, and name its URL with --data",
		label, display.Size(size), display.Size(most))
}

// File is a file as it is.
func File(path, name string, size int64) Parcel {
	return Parcel{
		Name: name, Label: path, Bytes: size, Open: func() (io.ReadSeekCloser, error) { return os.Open(path) },
		Source: &Source{Name: name, Label: path, File: absolute(path)},
	}
}

// InMemory is a file that this program has made.
func InMemory(label, name string, content []byte) Parcel {
	open := func() (io.ReadSeekCloser, error) { return memoryFile{bytes.NewReader(content)}, nil }
	return Parcel{Name: name, Label: label, Bytes: int64(len(content)), Open: open}
}

type memoryFile struct{ io.ReadSeeker }

func (memoryFile) Close() error { return nil }
