package site

import (
	"errors"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"starling/node/data/shared"
	"starling/node/data/tree"
	"starling/node/problem"
	"starling/node/store"
)

// Areas are the directories in which built-in executors keep the files of all sessions. No link
// in them is followed: a program may have put one to another user's file where its own was listed.

// Elsewhere is the error of a file that this node doesn't have.
func Elsewhere() error {
	return problem.New(problem.CodeNotFound, "this node doesn't have the file; the executor keeps it elsewhere")
}

// Believed returns a location that an attempt's executor has reported, or "" if its files can't lie there. A separate
// executor may name only what it can read itself.
func (n *Node) Believed(by store.AttemptRef, location string) string {
	if _, is := n.SharedPath(location); !by.BuiltIn && !is {
		return ""
	}
	return location
}

// SharedPath returns the path of a location in the shared directory, if it is among the attempts there.
func (n *Node) SharedPath(location string) (path string, is bool) {
	u, err := url.Parse(location)
	if err != nil || u.Scheme != "file" {
		return "", false
	}
	path, is = shared.Below(n.Shared.Directory, u.Path)
	return path, is && tree.Within(path, shared.Jobs)
}

// OpenArea opens the area of a file: URL, and returns the path within it.
func (n *Node) OpenArea(location string) (root *tree.Root, path string, err error) {
	u, err := url.Parse(location)
	if err != nil || u.Scheme != "file" || u.Host != "" {
		return nil, "", Elsewhere()
	}
	for _, area := range n.Areas {
		if path, inside := insideOf(area, filepath.Clean(u.Path)); inside {
			root, err := tree.OpenRoot(area)
			return root, path, Unreadable(err)
		}
	}
	return nil, "", Elsewhere()
}

// OpenLocation opens a file of an area.
func (n *Node) OpenLocation(location string) (*os.File, error) {
	root, path, err := n.OpenArea(location)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	file, err := root.Open(path)
	return file, Unreadable(err)
}

// Unreadable tells users why a file of an area can't be opened, without a path of this machine.
func Unreadable(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, fs.ErrNotExist):
		return problem.New(problem.CodeGone, "this file was deleted")
	case errors.Is(err, tree.ErrNoFile):
		return problem.New(problem.CodeNotFound, "this is not a regular file")
	}
	return problem.New(problem.CodeNotFound, "this file can't be read")
}

// insideOf is the path of a file within an area. Locations are recorded as they were: where the data
// directory has been moved since, they end with the area's own name and the path within it.
func insideOf(area, path string) (inside string, is bool) {
	area = filepath.Clean(area)
	if inside, is = strings.CutPrefix(path, area+string(filepath.Separator)); is {
		return inside, true
	}
	name := string(filepath.Separator) + filepath.Base(area) + string(filepath.Separator)
	for {
		if _, inside, is = strings.Cut(path, name); !is {
			return "", false
		}
		if _, err := os.Lstat(filepath.Join(area, inside)); err == nil {
			return inside, true
		}
		path = string(filepath.Separator) + inside
	}
}
