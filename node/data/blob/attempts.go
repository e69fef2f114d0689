package blob

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"starling/federation/identity"
)

// Attempts lists those that have files.
func (s *Store) Attempts() ([]identity.UUID, error) { return s.owners() }

// Sent is how many bytes an attempt in progress has sent. It doesn't read the disk, and so is 0 for one that has sent
// nothing since the start.
func (s *Store) Sent(ref identity.UUID) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if u := s.attempts[ref]; u != nil {
		return u.bytes
	}
	return 0
}

// Size is how many bytes the files of an attempt have on the disk.
func (s *Store) Size(ref identity.UUID) (int64, error) {
	u, err := count(s.dir(ref))
	if err != nil {
		return 0, err
	}
	return u.bytes, nil
}

// Renew has Sweep take the files of an attempt for as new as a time.
func (s *Store) Renew(ref identity.UUID, at time.Time) error {
	info, err := os.Lstat(s.dir(ref))
	if err != nil || info.ModTime().After(at) {
		return unlessMissing(err)
	}
	return unlessMissing(os.Chtimes(s.dir(ref), at, at))
}

// Prune removes all but some files of an attempt that has ended, and returns how many bytes those have. They expire no
// later for it.
func (s *Store) Prune(ref identity.UUID, stay []File) (left int64, err error) {
	dir, err := os.Lstat(s.dir(ref))
	if err != nil {
		return 0, unlessMissing(err)
	}
	files, err := os.ReadDir(s.dir(ref))
	for _, file := range files {
		info, gone := file.Info()
		if gone != nil {
			continue
		}
		key, _, _ := strings.Cut(file.Name(), ".")
		if slices.ContainsFunc(stay, func(f File) bool { return f.key() == key }) {
			left += info.Size()
		} else if failed := os.Remove(filepath.Join(s.dir(ref), file.Name())); failed != nil {
			err = errors.Join(err, unlessMissing(failed))
		} else {
			s.giveBack(File{Attempt: ref}, info.Size())
		}
	}
	return left, errors.Join(err, unlessMissing(os.Chtimes(s.dir(ref), dir.ModTime(), dir.ModTime())))
}

func unlessMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
