package transfer

import (
	"context"
	"errors"
	"io"

	"starling/node/data/checksum"
	"starling/node/data/tree"
)

// MaxHashedFirst is the size up to which a single file is read for its checksum before it is sent, in bytes. That takes
// less than a round trip to a far site, and tells at once whether the receiver has the file.
const MaxHashedFirst = 32 << 20

// Source is a file that is hashed while it is sent. Bytes that are sent again aren't hashed again.
type Source struct {
	ctx     context.Context
	file    io.ReadSeeker
	size    int64
	changed func() bool
	hasher  *checksum.Hasher
	at      int64
	checked int64 // the offset at which changed was last called
	sum     string
	// Progress, if not nil, is told how far the file has been read for its checksum alone.
	Progress func(hashed int64)
}

// NewSource begins at the start of a file. Changed reports whether somebody has written to it since.
func NewSource(ctx context.Context, file io.ReadSeeker, size int64, changed func() bool) (*Source, error) {
	_, err := file.Seek(0, io.SeekStart)
	return &Source{ctx: ctx, file: file, size: size, changed: changed, hasher: checksum.NewHasher()}, err
}

// Read implements io.Reader. It ends at the size, also if the file has grown.
func (s *Source) Read(p []byte) (int, error) {
	if s.at >= s.size {
		return 0, io.EOF
	}
	n, err := s.file.Read(p[:min(int64(len(p)), s.size-s.at)])
	if known := s.hasher.Bytes() - s.at; known < int64(n) {
		s.hasher.Write(p[known:n])
	}
	s.at += int64(n)
	if err == io.EOF && s.at < s.size {
		err = tree.ErrChanged
	}
	// A file that is being written should fail early. For an archive each look is a walk, so they get rarer.
	if s.at >= max(2*s.checked, MaxHashedFirst) {
		s.checked = s.at
		if s.changed() {
			err = tree.ErrChanged
		}
	}
	return n, err
}

// Seek implements io.Seeker, from the start of the file only. It reads what it skips, which the checksum needs too.
func (s *Source) Seek(offset int64, whence int) (int64, error) {
	if whence != io.SeekStart {
		return 0, errors.ErrUnsupported
	}
	if hashed := min(offset, s.hasher.Bytes()); hashed != s.at {
		if _, err := s.file.Seek(hashed, io.SeekStart); err != nil {
			return 0, err
		}
		s.at = hashed
	}
	buffer := make([]byte, min(offset-s.at, copyBuffer))
	for s.at < min(offset, s.size) {
		if _, err := s.Read(buffer[:min(int64(len(buffer)), offset-s.at)]); err != nil && err != io.EOF {
			return 0, err
		}
		if s.Progress != nil {
			s.Progress(s.at)
		}
		if err := s.ctx.Err(); err != nil {
			return 0, err
		}
	}
	return offset, nil
}

// SHA256 reads what is left of the file, and returns its checksum. The error may be tree.ErrChanged.
func (s *Source) SHA256() (string, error) {
	if _, err := s.Seek(s.size, io.SeekStart); err != nil {
		return "", err
	}
	if s.changed() {
		return "", tree.ErrChanged
	}
	s.sum = s.hasher.SHA256()
	return s.sum, nil
}

// Known is what SHA256 has returned; "" before that.
func (s *Source) Known() string { return s.sum }

// Hash reads the first bytes of a file for their SHA-256. Progress may be nil.
func Hash(ctx context.Context, file io.ReadSeeker, size int64, progress func(hashed int64)) (string, error) {
	source, err := NewSource(ctx, file, size, unchanged) // the receiver would get another checksum
	if err != nil {
		return "", err
	}
	source.Progress = progress
	return source.SHA256()
}

// copyBuffer is how many bytes of a large file are read at a time.
const copyBuffer = 256 << 10

func unchanged() bool { return false }
