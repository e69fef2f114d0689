package blob

import (
	"crypto/sha256"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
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

// Expire removes every file that was neither written nor touched since a time, whole or
// not, but those to be kept.
func (s *Store) Expire(before time.Time, keep func(owner identity.UUID, sha256 string) bool) error {
	owners, err := os.ReadDir(s.Dir)
	if err != nil {
		return err
	}
	var errs []error
	for _, owner := range owners {
		ref, err := identity.ParseUUID(owner.Name())
		if err != nil {
			continue // what isn't ours stays
		}
		files, err := os.ReadDir(s.dir(ref))
		errs = append(errs, err)
		for _, file := range files {
			_, sum, _ := strings.Cut(file.Name(), ".")
			info, err := file.Info()
			if err != nil || !info.ModTime().Before(before) || keep(ref, sum) {
				continue
			}
			errs = append(errs, s.expire(ref, file.Name(), before))
		}
	}
	return errors.Join(errs...)
}

// expire removes a file, unless somebody goes on with it just now.
func (s *Store) expire(ref identity.UUID, name string, before time.Time) error {
	key, _, _ := strings.Cut(name, ".")
	done, err := s.claim(ref, key)
	if errors.Is(err, ErrBusy) {
		return nil
	}
	if err != nil {
		return err
	}
	defer done()
	path := filepath.Join(s.dir(ref), name)
	file, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !file.ModTime().Before(before) {
		return nil
	}
	if err = errors.Join(err, os.Remove(path)); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.used -= file.Size()
	if u := s.attempts[ref]; u != nil {
		u.bytes -= file.Size()
		u.files--
	}
	return nil
}
