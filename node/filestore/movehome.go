package filestore

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"starling/node/data/atomicfile"
)

// formerHome is the directory in a merged home that has the files whose paths were taken.
const formerHome = "former-home"

// HasHome reports whether a user's home or its trash has anything in it, or may have.
func (svc *Service) HasHome(user string) bool {
	h := svc.homes
	if h == nil {
		return false
	}
	has, err := onHomes(context.Background(), h, "home has files", h.hasFiles, nameOf(user))
	return has || err != nil
}

func (h *homes) hasFiles(_ context.Context, name string) (bool, error) {
	entries, err := os.ReadDir(filepath.Join(h.dir, name))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return len(entries) > 0 || len(h.daysInTrash(name)) > 0, err
}

// MoveHome merges one user's home into another's, and overwrites nothing. It returns the directory in that home
// where files are left whose paths were taken, or "".
func (svc *Service) MoveHome(from, to string) (left string, err error) {
	if !svc.HasHome(from) {
		return "", nil
	}
	return onHomes(context.Background(), svc.homes, "merge homes", svc.homes.mergeHomes, merging{nameOf(from), nameOf(to)})
}

type merging struct{ From, To string }

func (h *homes) mergeHomes(_ context.Context, m merging) (left string, err error) {
	defer h.changed(m.From)
	if err := h.mergeTrash(m.From, m.To); err != nil {
		return "", err
	}
	_, _ = os.Remove(useMark(filepath.Join(h.dir, m.From))), h.removeCount(m.From)
	return h.merge(filepath.Join(h.dir, m.From), m.To)
}

// merge moves all that a directory has into a home.
func (h *homes) merge(old, name string) (left string, err error) {
	defer h.changed(name)
	if err := os.MkdirAll(h.dir, 0o700); err != nil {
		return "", err
	}
	home := filepath.Join(h.dir, name)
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
