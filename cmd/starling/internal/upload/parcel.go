package upload

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/display"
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
	return checksum(ctx, content, size, func(int64) {})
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
	returned, location string // where Send said that it is, and where it is now
}

// worthTelling is from how many bytes on it is said that something is sent.
const worthTelling = 20 << 20

// Send sends the parcels that the node lacks, small ones many at a time, and returns the locations of all. The error is
// that of the first that fails.
func (s *Sender) Send(ctx context.Context, parcels []Parcel) (locations []string, err error) {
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
			source.Locations[i] = moved.Replace(location)
		}
	}
	return moved
}

// withoutName is a location up to its checksum, which no encoding of a request escapes.
func withoutName(location string) string {
	sent, _, _ := ivoa.ParseSent(location)
	prefix, _, _ := strings.Cut(location, sent.SHA256)
	return prefix + sent.SHA256
}

// read opens a parcel, and returns its content with the size and the checksum.
func (s *Sender) read(ctx context.Context, p Parcel, line *display.Progress) (content io.ReadSeekCloser, size int64, sum string, err error) {
	content, err = p.Open()
	if err != nil {
		return nil, 0, "", fmt.Errorf("read %s: %w", p.Label, err)
	}
	size, err = content.Seek(0, io.SeekEnd)
	if err == nil && size > s.room.LargestBytes {
		_ = content.Close()
		return nil, 0, "", TooLarge(p.Label, size, s.room.LargestBytes)
	}
	sum, err = checksum(ctx, content, size, progress(line, "reading "+p.Label, size))
	if err != nil {
		_ = content.Close()
		return nil, 0, "", fmt.Errorf("read %s: %w", p.Label, err)
	}
	return content, size, sum, nil
}

// send sends one parcel, and shows its progress on a line.
func (s *Sender) send(ctx context.Context, c *client.Client, p Parcel, line *display.Progress, contents *singleflight.Group) (location string, err error) {
	defer line.Clear()
	content, size, sum, err := s.read(ctx, p, line)
	if err == nil && len(p.grownFiles(content, size)) > 0 {
		// A file that was saved meanwhile may be cut off. There is only one more try, since a log never stops growing.
		_ = content.Close()
		content, size, sum, err = s.read(ctx, p, line)
		if err == nil && s.Warn != nil {
			line.Clear()
			s.warnOfGrownFiles(p.grownFiles(content, size))
		}
	}
	if err != nil {
		return "", err
	}
	defer content.Close()
	if _, err, _ = contents.Do(sum, func() (any, error) { // many files may have the same content
		if there, err := c.HasUpload(ctx, sum); err != nil || there {
			return nil, err
		}
		if size > worthTelling && s.Tell != nil && !s.Line.Terminal() {
			s.Tell("sending " + p.Label + ", " + display.Size(size))
		}
		if err := c.Upload(ctx, sum, content, size, progress(line, "sending "+p.Label, size)); err != nil {
			return nil, fmt.Errorf("send %s: %w", p.Label, err)
		}
		return nil, nil
	}); err != nil {
		return "", err
	}
	location = s.room.Location + sum + "/" + ivoa.SentFile{Name: p.Name}.PathName()
	return fmt.Sprintf("%s#size=%d", location, size), nil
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

// TooLarge says that a file is too large to be sent.
func TooLarge(label string, size, most int64) error {
	return fmt.Errorf("%s has %s, but this node accepts at most %s per file. Put it where sites can fetch it, and name its URL with --data",
		label, display.Size(size), display.Size(most))
}

// progress returns a function that shows how far something is, once that takes a while.
func progress(line *display.Progress, what string, size int64) func(done int64) {
	shown := time.Now()
	return func(done int64) {
		if time.Since(shown) >= display.ProgressInterval {
			shown = time.Now()
			line.Show(display.Transfer(what, done, size))
		}
	}
}

// checksum reads content for its SHA-256. It hashes one chunk while it reads the next.
func checksum(ctx context.Context, content io.ReadSeeker, size int64, progress func(int64)) (string, error) {
	if _, err := content.Seek(0, io.SeekStart); err != nil {
		return "", err
	}
	const chunkSize = 512 << 10
	hash, buffers := sha256.New(), make([]byte, 2*min(size, chunkSize))
	var hashing sync.WaitGroup
	defer hashing.Wait()
	for done, turn := int64(0), 0; done < size; turn++ {
		chunk := buffers[turn%2*len(buffers)/2:][:min(chunkSize, size-done)]
		if _, err := io.ReadFull(content, chunk); err != nil || ctx.Err() != nil {
			return "", cmp.Or(ctx.Err(), err)
		}
		hashing.Wait()
		hashing.Go(func() { hash.Write(chunk) })
		done += int64(len(chunk))
		progress(done)
	}
	hashing.Wait()
	return hex.EncodeToString(hash.Sum(nil)), nil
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
