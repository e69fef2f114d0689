package blob

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"path/filepath"
	"time"

	"starling/node/data/atomicfile"
	"starling/node/data/tree"
)

// key is what a file is called in its attempt's directory.
func (f File) key() string {
	sum := sha256.Sum256([]byte(f.Role + "\x00" + f.Name))
	return hex.EncodeToString(sum[:16])
}

// partSuffix stands in the place of the checksum in the name of a file that isn't whole.
const partSuffix = "part"

func (s *Store) partPath(f File) string {
	return filepath.Join(s.dir(f.Attempt), f.key()+"."+partSuffix)
}

// wholePath is where a file with a checksum is; the caller has made sure that it
// is one (see Checksum).
func (s *Store) wholePath(f File, sum string) string {
	return filepath.Join(s.dir(f.Attempt), f.key()+"."+sum)
}

// Checksum reports whether a text is a SHA-256 in lower-case hexadecimal.
func Checksum(text string) bool { return tree.IsChecksum(text) }

// seal compares a file with what its sender said of it. One that differs is
// removed: no part of it can be trusted. Content is its SHA-256, or nil if that must be read.
func (s *Store) seal(f File, out *os.File, have int64, p Piece, content hash.Hash) error {
	if content == nil {
		content = sha256.New()
		if _, err := io.Copy(content, io.NewSectionReader(out, 0, have)); err != nil {
			return err
		}
	}
	sum := hex.EncodeToString(content.Sum(nil))
	if p.Whole {
		p.SHA256 = sum
	}
	if sum != p.SHA256 || have != p.Bytes {
		return errors.Join(fmt.Errorf("%w: it has %d bytes with SHA-256 %s", ErrDiffers, have, sum), s.discard(f, have))
	}
	if err := out.Sync(); err != nil {
		return err
	}
	// The checksum is noted first, so that a reader who misses the part finds the whole file.
	s.note(f, func(u *usage) { u.add(f.key(), sum) })
	if err := os.Rename(s.partPath(f), s.wholePath(f, sum)); err != nil {
		return err
	}
	s.note(f, func(u *usage) { u.drop(f.key(), partSuffix) })
	return atomicfile.SyncDirectory(s.dir(f.Attempt))
}

// note changes what is known of the attempt of a file that has been claimed.
func (s *Store) note(f File, change func(*usage)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(s.attempts[f.Attempt])
}

func (s *Store) discard(f File, have int64) error {
	if err := os.Remove(s.partPath(f)); err != nil {
		return err
	}
	s.giveBack(f, have)
	s.note(f, func(u *usage) {
		u.files--
		u.drop(f.key(), partSuffix)
	})
	return nil
}

// Open opens a file: the whole one with a checksum, or without one, the file as
// far as it is there. The error is fs.ErrNotExist where there is none.
func (s *Store) Open(f File, sum string) (*os.File, error) {
	if Checksum(sum) {
		return os.Open(s.wholePath(f, sum))
	}
	file, err := os.Open(s.partPath(f))
	if err == nil || !errors.Is(err, os.ErrNotExist) {
		return file, err
	}
	return s.openWhole(f)
}

// openWhole opens a whole file whose checksum the caller doesn't know.
func (s *Store) openWhole(f File) (*os.File, error) {
	sum, err := s.checksumOf(f)
	if err != nil {
		return nil, err
	}
	if !Checksum(sum) {
		return nil, os.ErrNotExist
	}
	return os.Open(s.wholePath(f, sum))
}

// checksumOf is "" where the file isn't whole.
func (s *Store) checksumOf(f File) (string, error) {
	if f.Role == RoleUser {
		return f.Name, nil
	}
	s.mu.Lock()
	if u := s.attempts[f.Attempt]; u != nil {
		defer s.mu.Unlock()
		return u.sums[f.key()], nil
	}
	s.mu.Unlock()
	u, err := count(s.dir(f.Attempt)) // rare: an attempt that has ended has listed its checksums
	if err != nil {
		return "", err
	}
	return u.sums[f.key()], nil
}

// Whole opens a file of a user that is whole, and notes that it is still wanted; nil where it isn't.
func (s *Store) Whole(f File) (*os.File, error) {
	if err := s.know(f.Attempt); err != nil {
		return nil, err
	}
	file, err := s.openWhole(f)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	now := time.Now()
	_ = os.Chtimes(file.Name(), now, now) // else it goes earlier
	return file, err
}
