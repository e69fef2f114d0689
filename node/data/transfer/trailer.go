package transfer

import (
	"context"
	"errors"
	"io"
	"strings"

	"starling/node/data/tree"
)

// TrailerSize is how many bytes follow a file that is hashed while it is sent: its SHA-256 in hexadecimal, or as many
// dashes if its sender can't tell it. They are part of the body, since proxies drop HTTP's own trailers.
const TrailerSize = 64

// trailed is a file and its trailer.
type trailed struct {
	content  io.ReadSeeker
	size, at int64 // without the trailer, and with it
	sum      func() (string, error)
	trailer  string
}

// WithTrailer is for an Upload. Reading the trailer fails if the file has changed.
func (s *Source) WithTrailer() io.ReadSeeker {
	return &trailed{content: s, size: s.size, sum: s.SHA256}
}

// ServeWithTrailer is for an answer, which may be a range. Its trailer is blank if the file has changed, or if not all
// of it was read: the client would wait too long for the rest. It can ask for the checksum instead.
func ServeWithTrailer(ctx context.Context, file io.ReadSeeker, size int64, changed func() bool) (io.ReadSeeker, error) {
	source, err := NewSource(ctx, file, size, unchanged) // a log that grows is sent as it was listed
	content := &served{ReadSeeker: source, file: file}
	return &trailed{content: content, size: size, sum: func() (string, error) {
		if content.isRange || changed() {
			return strings.Repeat("-", TrailerSize), nil
		}
		return source.hasher.SHA256(), nil
	}}, err
}

// served is a Source until a range is asked for, and then its plain file.
type served struct {
	io.ReadSeeker
	file    io.ReadSeeker
	isRange bool
}

func (s *served) Seek(offset int64, whence int) (int64, error) {
	if offset > 0 {
		s.ReadSeeker, s.isRange = s.file, true
	}
	return s.ReadSeeker.Seek(offset, whence)
}

func (t *trailed) Read(p []byte) (n int, err error) {
	switch {
	case t.at >= t.size+TrailerSize:
		return 0, io.EOF
	case t.at < t.size:
		n, err = t.content.Read(p[:min(int64(len(p)), t.size-t.at)])
		t.at += int64(n)
		if err == io.EOF && t.at == t.size {
			err = nil
		}
		return n, err
	case t.trailer == "":
		if t.trailer, err = t.sum(); err != nil {
			return 0, err
		}
	}
	n = copy(p, t.trailer[t.at-t.size:])
	t.at += int64(n)
	return n, nil
}

func (t *trailed) Seek(offset int64, whence int) (int64, error) {
	switch {
	case whence == io.SeekEnd && offset == 0: // how http.ServeContent finds the size
		t.at = t.size + TrailerSize
		return t.at, nil
	case whence != io.SeekStart:
		return 0, errors.ErrUnsupported
	}
	t.at = offset
	_, err := t.content.Seek(min(offset, t.size), io.SeekStart)
	return offset, err
}

// ReadTrailer returns the checksum that follows a file, or "" if the trailer has none.
func ReadTrailer(r io.Reader) (string, error) {
	var trailer [TrailerSize]byte
	_, err := io.ReadFull(r, trailer[:])
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	if err != nil || !tree.IsChecksum(string(trailer[:])) {
		return "", err
	}
	return string(trailer[:]), nil
}
