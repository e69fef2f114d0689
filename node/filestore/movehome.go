package filestore

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"starling/node/data/atomicfile"
)

// formerHome is the directory in a merged home that has the files whose paths were taken.
const formerHome = "former-home"

// HasHome reports whether a user's home has anything in it.
func (svc *Service) HasHome(user string) bool {
	if svc.homes == nil {
		return false
	}
	entries, err := os.ReadDir(svc.homes.userDir(user))
	return len(entries) > 0 || err != nil && !errors.Is(err, fs.ErrNotExist)
}

// MoveHome merges one user's home into another's, and overwrites nothing. It returns the directory in that home
// where files are left whose paths were taken, or "".
func (svc *Service) MoveHome(from, to string) (left string, err error) {
	if !svc.HasHome(from) {
		return "", nil
	}
	h := svc.homes
	old, home := h.userDir(from), h.userDir(to)
	defer func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		delete(h.used, old)
		delete(h.used, home)
	}()
	if err := os.Remove(home); err == nil || errors.Is(err, fs.ErrNotExist) { // running programs keep their mounts
		return "", errors.Join(os.Rename(old, home), atomicfile.SyncDirectory(h.dir))
	}
	root, err := os.OpenRoot(home)
	if err != nil {
		return "", err
	}
	defer root.Close()
	for left = formerHome; ; left += "_" {
		if _, err := root.Lstat(left); err != nil {
			break
		}
	}
	// After this step all files are hers, whatever becomes of the merge, and no link leads it out of her home.
	if err := os.Rename(old, filepath.Join(home, left)); err != nil {
		return "", err
	}
	if mergeDirectory(root, left, ".") {
		left = ""
	}
	return left, errors.Join(atomicfile.SyncDirectory(home), atomicfile.SyncDirectory(h.dir))
}

// mergeDirectory moves the entries of a directory into another, and removes it if none is left.
func mergeDirectory(root *os.Root, from, to string) (removed bool) {
	entries, _ := fs.ReadDir(root.FS(), from) // what can't be read or moved stays
	for _, entry := range entries {
		source, target := path.Join(from, entry.Name()), path.Join(to, entry.Name())
		switch taken, err := root.Lstat(target); {
		case errors.Is(err, fs.ErrNotExist):
			_ = root.Rename(source, target)
		case err == nil && taken.IsDir() && entry.IsDir() && target != from:
			mergeDirectory(root, source, target)
		}
	}
	return root.Remove(from) == nil
}
