package blob

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"starling/node/data/atomicfile"
	"starling/node/data/checksum"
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

// seal compares a part with what its sender said of it, and makes it the whole file f. One that differs is removed:
// nothing of it can be trusted.
func (s *Store) seal(part, f File, out *os.File, p Piece) error {
	arrived, err := s.contentOf(part, out)
	if err != nil {
		return err
	}
	sum := arrived.Sums[checksum.SHA256]
	if p.Whole {
		p.SHA256 = sum
	}
	if checksum.Of(p.Bytes, p.SHA256).Verify(arrived) != nil || arrived.Bytes != p.Bytes {
		return errors.Join(fmt.Errorf("%w: it has %d bytes with SHA-256 %s", ErrDiffers, arrived.Bytes, sum), s.discard(part, arrived.Bytes))
	}
	if err := out.Sync(); err != nil {
		return err
	}
	// The checksum is noted first, so that a reader who misses the part finds the whole file.
	s.note(f, func(u *usage) { u.add(f.key(), sum) })
	if err := os.Rename(s.partPath(part), s.wholePath(f, sum)); err != nil {
		return err
	}
	s.note(f, func(u *usage) { u.drop(part.key(), partSuffix) })
	return atomicfile.SyncDirectory(s.dir(f.Attempt))
}

func (s *Store) contentOf(f File, part *os.File) (checksum.Content, error) {
	info, err := part.Stat()
	if err != nil {
		return checksum.Content{}, err
	}
	hasher := s.hasherOf(f, info.Size())
	if hasher == nil {
		hasher = checksum.NewHasher()
		_, err = io.Copy(hasher, io.NewSectionReader(part, 0, info.Size()))
	}
	return hasher.Content(), err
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
