package tree

import (
	"cmp"
	"errors"
	"io/fs"
	"path/filepath"
)

// RemoveAll removes a path with all that is below it, read-only directories too. A path that
// doesn't exist is no error.
func RemoveAll(path string) error {
	path = filepath.Clean(path)
	root, err := OpenRoot(filepath.Dir(path))
	if err != nil {
		return unlessMissing(err)
	}
	defer root.Close()
	return root.RemoveAll(filepath.Base(path))
}

// RemoveAll removes a path of the root with all that is below it. It removes as much as it can, and
// returns the first error.
func (r *Root) RemoveAll(path string) error {
	defer r.forget()
	var first error
	remove := func(n *Node) error {
		first = cmp.Or(first, unlessMissing(n.Remove()))
		return nil
	}
	top, err := r.Lookup(path)
	if err != nil {
		return unlessMissing(err)
	}
	if top.Kind() != Directory {
		return top.Remove()
	}
	unlock(top)
	err = r.Walk(path, Visitor{
		Enter: func(n *Node) error {
			if n.Kind() != Directory {
				return remove(n)
			}
			unlock(n)
			return nil
		},
		Leave:  remove,
		Failed: func(*Node, error) error { return nil }, // removing its directory fails, and says so
	})
	if err == nil {
		top, err = r.Lookup(path)
	}
	if err == nil {
		err = remove(top)
	}
	return cmp.Or(first, unlessMissing(err))
}

// unlock lets the owner read and change a directory. If that fails, so does what it was needed for.
func unlock(dir *Node) {
	if dir.Mode()&0o700 != 0o700 {
		_ = dir.Chmod(dir.Mode() | 0o700)
	}
}

func unlessMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
