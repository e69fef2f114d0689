package blob

import (
	"crypto/sha256"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"starling/federation/identity"
	"starling/node/data/checksum"
)

// Files that users send are kept in the same way: all of a user's are those of one
// attempt that there never is, and each is called by its checksum.

// RoleUser is the role of such files.
const RoleUser = "user"

// OfUser names a file that a user has sent.
func OfUser(user, sha256 string) File {
	return File{Attempt: Owner(user), Role: RoleUser, Name: sha256}
}

// Owner stands for a user among the attempts.
func Owner(user string) identity.UUID {
	sum := sha256.Sum256([]byte("user\x00" + user))
	return identity.UUID(sum[:16])
}

// UsedBy is how many bytes the files of an attempt have.
func (s *Store) UsedBy(ref identity.UUID) (int64, error) {
	if err := s.know(ref); err != nil {
		return 0, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.attempts[ref].bytes, nil
}

// Touch says that a whole file is still wanted. It returns its size; found is false where
// it isn't there.
func (s *Store) Touch(f File, sum string) (size int64, found bool) {
	path, now := s.wholePath(f, sum), time.Now()
	if os.Chtimes(path, now, now) != nil {
		return 0, false
	}
	info, err := os.Stat(path)
	if err != nil {
		return 0, false
	}
	return info.Size(), true
}

// Rename completes a user's file that was sent under a provisional name, before its checksum was known. It returns how
// many bytes there are; the file is whole if those are all.
func (s *Store) Rename(part, f File, bytes int64) (have int64, err error) {
	for _, claimed := range slices.Compact([]File{part, f}) {
		done, err := s.begin(claimed)
		if err != nil {
			return 0, err
		}
		defer done()
	}
	have = s.Received(part)
	if size, whole := s.Touch(f, f.Name); whole { // another upload was faster
		if have > 0 {
			err = s.discard(part, have)
		}
		return size, err
	}
	if have == 0 || have < bytes {
		return have, nil
	}
	out, err := os.OpenFile(s.partPath(part), os.O_RDWR, 0)
	if err != nil {
		return 0, err
	}
	defer out.Close()
	return have, s.seal(part, f, out, Piece{Bytes: bytes, SHA256: f.Name})
}

// HasSimilar reports whether a user has a whole file with a size and a checksum.Sample.
func (s *Store) HasSimilar(owner identity.UUID, bytes int64, sample string) bool {
	files, _ := os.ReadDir(s.dir(owner)) // what can't be read is sent again
	return slices.ContainsFunc(files, func(entry fs.DirEntry) bool {
		key, sum, _ := strings.Cut(entry.Name(), ".")
		if info, err := entry.Info(); err != nil || info.Size() != bytes || key != (File{Role: RoleUser, Name: sum}).key() {
			return false
		}
		file, err := os.Open(filepath.Join(s.dir(owner), entry.Name()))
		if err != nil {
			return false
		}
		defer file.Close()
		found, err := checksum.Sample(file, bytes)
		return err == nil && found == sample
	})
}
