package workflow

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"starling/node/data/tree"
)

// mostFiles go along with a workflow one by one.
const mostFiles = 1000

// files are those that go along with a workflow: their bytes, by their absolute paths.
type files map[string]int64

// wholeDirectory stands in the place of the bytes of a directory that is sent as a tree.
const wholeDirectory = -1

// add takes a file, or all that lies in a directory, and reports whether it is new.
func (f files) add(path string) (fresh bool, err error) {
	info, err := os.Stat(path)
	if _, there := f[path]; err != nil || there {
		return false, err
	}
	if info.Mode().IsRegular() {
		f[path] = info.Size()
		return true, nil
	}
	plain, err := plainFiles(path)
	if plain == nil || len(f)+len(plain) > mostFiles {
		f[path] = wholeDirectory
		return false, err
	}
	maps.Copy(f, plain)
	return false, err
}

// plainFiles lists a directory that can be sent file by file, which nodes of every release take.
// It is nil for one that would lose something: a link, an empty directory, or a program's mode.
func plainFiles(dir string) (files, error) {
	plain, empty := files{}, true // the directory that was entered last
	errNotPlain := errors.New("not plain")
	err := tree.Walk(dir, tree.Visitor{
		Enter: func(n *tree.Node) error {
			if empty = n.Kind() == tree.Directory; empty {
				return nil
			}
			if n.Kind() != tree.File || n.Mode()&0o111 != 0 || len(plain) == mostFiles {
				return errNotPlain
			}
			plain[filepath.Join(dir, n.Path())] = n.Stat.Size
			return nil
		},
		Leave: func(*tree.Node) error {
			if empty {
				return errNotPlain
			}
			return nil
		},
	})
	if err == errNotPlain || err == nil && empty {
		return nil, nil
	}
	return plain, err
}

// top is the innermost directory with all the files: relative paths go on leading from one to
// another below it.
func (f files) top(from string) string {
	for path := range f {
		for !within(path, from) {
			from = filepath.Dir(from)
		}
	}
	return from
}

func within(path, dir string) bool {
	relative, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(relative)
}

func (f files) sorted() []string { return slices.Sorted(maps.Keys(f)) }

// here is the path of what a document names, from the directory of the document; "": it is
// elsewhere.
func here(name, dir string) string {
	name = strings.TrimPrefix(name, "file://")
	name, _, _ = strings.Cut(name, "#")
	switch {
	case name == "" || strings.Contains(name, "://"):
		return ""
	case filepath.IsAbs(name):
		return filepath.Clean(name)
	}
	return filepath.Join(dir, name)
}

// absent reports whether there is no such file.
func absent(err error) bool { return errors.Is(err, fs.ErrNotExist) }
