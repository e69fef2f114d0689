package transfer

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// Directories are those of this machine from which data may be read in place.
type Directories struct {
	// Elements are those of storage elements. A link in one may lead into another, as the links of a
	// staging service do.
	Elements []string
	// Stores are those in which users' files lie. No link leads out of one.
	Stores []string
	// AsUser are those of stores that only the users' own logins may open.
	AsUser []string
	// Shared is the site's shared directory; "": this executor doesn't have it.
	Shared string
}

// All lists those of elements and stores.
func (d Directories) All() []string { return slices.Concat(d.Elements, d.Stores) }

// Local is a file or a directory of this machine.
type Local struct {
	Root string `json:"root"`
	Path string `json:"path"` // below it, without links
}

// Name is its absolute path.
func (l Local) Name() string { return filepath.Join(l.Root, l.Path) }

// Resolve follows the links of a path below one of the directories. Its errors don't name the machine's paths.
func (d Directories) Resolve(root, path string) (Local, fs.FileInfo, error) {
	within := []string{root}
	if slices.Contains(d.Elements, root) {
		within = append(within, d.Elements...)
	} else if !slices.Contains(d.Stores, root) {
		return Local{}, nil, errors.New("this executor doesn't have its directory")
	}
	target, err := filepath.EvalSymlinks(filepath.Join(root, path))
	var info fs.FileInfo
	if err == nil {
		info, err = os.Lstat(target)
	}
	if failed := new(fs.PathError); errors.As(err, &failed) {
		err = failed.Err
	}
	if err != nil {
		return Local{}, nil, fmt.Errorf("on the site's file system: %w", err)
	}
	for _, dir := range within {
		top, err := filepath.EvalSymlinks(dir)
		if below, outside := filepath.Rel(top, target); err == nil && outside == nil && filepath.IsLocal(below) {
			return Local{dir, below}, info, nil
		}
	}
	return Local{}, nil, errors.New("it is a link that leads out of the site's storage")
}
