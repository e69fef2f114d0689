package blob

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"starling/federation/identity"
)

// Tally counts files.
type Tally struct {
	Files int
	Bytes int64
}

// Removal is what was removed of a user's files, and what stays.
type Removal struct{ Removed, Kept Tally }

func (r *Removal) add(bytes int64, removed bool) {
	t := &r.Kept
	if removed {
		t = &r.Removed
	}
	t.Files++
	t.Bytes += bytes
}

// Expire removes every file that was neither written nor touched since a time, whole or
// not, but those to be kept.
func (s *Store) Expire(before time.Time, keep func(owner identity.UUID, sha256 string) bool) error {
	owners, err := s.owners()
	for _, owner := range owners {
		_, failed := s.Clear(owner, before, func(sha256 string) bool { return keep(owner, sha256) })
		err = errors.Join(err, failed)
	}
	return err
}

func (s *Store) owners() (all []identity.UUID, err error) {
	found, err := os.ReadDir(s.Dir)
	for _, dir := range found {
		if owner, err := identity.ParseUUID(dir.Name()); err == nil { // what isn't ours stays
			all = append(all, owner)
		}
	}
	return all, err
}

// Clear is Expire for one user. Keep is asked about whole files only.
func (s *Store) Clear(owner identity.UUID, before time.Time, keep func(sha256 string) bool) (r Removal, err error) {
	files, err := os.ReadDir(s.dir(owner))
	if errors.Is(err, fs.ErrNotExist) {
		return r, nil
	}
	for _, file := range files {
		info, gone := file.Info()
		if gone != nil {
			continue
		}
		removed := false
		if _, suffix, _ := strings.Cut(file.Name(), "."); info.ModTime().Before(before) && (suffix == partSuffix || !keep(suffix)) {
			var failed error
			removed, failed = s.expire(owner, file.Name(), before)
			err = errors.Join(err, failed)
		}
		r.add(info.Size(), removed)
	}
	return r, err
}

// Remove removes a file of a user, whole or not, unless it is being written or was touched since
// a time.
func (s *Store) Remove(f File, before time.Time) (r Removal, err error) {
	for _, path := range []string{s.partPath(f), s.wholePath(f, f.Name)} {
		if info, gone := os.Lstat(path); gone == nil {
			removed, failed := s.expire(f.Attempt, info.Name(), before)
			r.add(info.Size(), removed)
			err = errors.Join(err, failed)
		}
	}
	return r, err
}

// Discard removes what has come of a file that will never be whole.
func (s *Store) Discard(f File) error {
	_, err := s.expire(f.Attempt, filepath.Base(s.partPath(f)), time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC))
	return err
}

// Received is how many bytes there are of a file that isn't whole.
func (s *Store) Received(f File) int64 {
	info, err := os.Lstat(s.partPath(f))
	if err != nil {
		return 0
	}
	return info.Size()
}

// MakeRoom checks that a user's file of so many bytes fits into her limit, before any of it is
// taken. Where room is short, the parts of other files that weren't written since a time give way:
// her own for her limit, and everybody's for the store's space.
func (s *Store) MakeRoom(f File, bytes, limit int64, stale time.Time) error {
	done, err := s.begin(f) // or the bytes of another upload of it would count twice
	if err != nil {
		return err
	}
	defer done()
	if _, whole := s.Touch(f, f.Name); whole {
		return nil
	}
	missing := bytes - s.Received(f)
	if missing > s.Space-s.Used() {
		owners, _ := s.owners() // without them Put says that the store is full
		for _, owner := range owners {
			s.dropParts(owner, f, stale)
		}
	}
	used, err := s.UsedBy(f.Attempt)
	if err == nil && missing > limit-used {
		s.dropParts(f.Attempt, f, stale)
		used, err = s.UsedBy(f.Attempt)
	}
	if err == nil && missing > limit-used {
		return fmt.Errorf("%w: %d bytes", ErrTooLarge, limit)
	}
	return err
}

// dropParts removes a user's stale parts but one. What can't be removed is left to Expire.
func (s *Store) dropParts(owner identity.UUID, except File, stale time.Time) {
	if s.know(owner) != nil {
		return
	}
	s.mu.Lock()
	keys := slices.Collect(maps.Keys(s.attempts[owner].parts))
	s.mu.Unlock()
	for _, key := range keys {
		if owner != except.Attempt || key != except.key() {
			_, _ = s.expire(owner, key+"."+partSuffix, stale)
		}
	}
}

// expire removes a file, unless somebody goes on with it just now.
func (s *Store) expire(ref identity.UUID, name string, before time.Time) (removed bool, err error) {
	key, suffix, _ := strings.Cut(name, ".")
	done, _, err := s.claim(ref, key)
	if errors.Is(err, ErrBusy) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer done()
	path := filepath.Join(s.dir(ref), name)
	file, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !file.ModTime().Before(before) {
		return false, nil
	}
	if err = errors.Join(err, os.Remove(path)); err != nil {
		return false, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.used -= file.Size()
	u := s.attempts[ref]
	u.bytes -= file.Size()
	u.files--
	u.drop(key, suffix)
	return true, nil
}
