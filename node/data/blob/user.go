package blob

import (
	"crypto/sha256"
	"os"
	"time"

	"starling/federation/identity"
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
