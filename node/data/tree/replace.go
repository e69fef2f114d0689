package tree

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

// This file has the rules for what may replace what among a user's own files. They add to those of the file system,
// which lets no file or link take the place of a directory, and no directory that of a file or a link.

var (
	// ErrLinkOverFile refuses a link that may be all that its sender has of the file that it would replace.
	ErrLinkOverFile = errors.New("a link replaces a file only if it leads to another file there, " +
		"and this link doesn't; remove the file first if you don't need it")
	// ErrSameFile refuses to move a file onto itself, or onto another hard link to it.
	ErrSameFile = errors.New("the source and the target are the same file")

	errOverDirectory = fmt.Errorf("the target %w, which a file can't replace", unix.EISDIR)
)

// CheckReplace says why a copy may not put an entry in the place of what the root has at its path.
func (r *Root) CheckReplace(e Entry) error {
	if e.Kind == Directory {
		return nil
	}
	switch there := r.EntryAt(e.Path); {
	case there.Kind == Directory:
		return errOverDirectory
	case e.Kind == Link:
		return checkLink(e, there, r.EntryAt)
	case there.Kind == Link && Follow(there.Path, r.EntryAt).Kind == Directory:
		return errOverDirectory
	}
	return nil
}

// IsLinkOverFile reports whether an entry is a link, and the root has a file at its path. A copy makes such links last,
// since CheckReplace wants to find what they lead to.
func (r *Root) IsLinkOverFile(e Entry) bool { return e.Kind == Link && r.EntryAt(e.Path).Kind == File }

// checkLink lets a link replace a file if it then leads to something within the tree. It is not enough that it doesn't
// lead to itself: a job knows the same file by another path, such as /input/cube.fits.
func checkLink(link, there Entry, at func(path string) Entry) error {
	if there.Kind != File {
		return nil
	}
	afterwards := func(path string) Entry {
		if path == link.Path {
			return link
		}
		return at(path)
	}
	if Follow(link.Path, afterwards).Kind == 0 {
		return ErrLinkOverFile
	}
	return nil
}

// checkRename says why what is at a path of one root may not replace what is at a path of another.
func checkRename(source *Root, from string, target *Root, to string) error {
	there, err := target.Lookup(to)
	if err != nil {
		return nil // nothing is replaced, or the rename says what is wrong
	}
	isThere := func(path string) bool {
		n, err := source.Lookup(path)
		return err == nil && n.Stat.Dev == there.Stat.Dev && n.Stat.Ino == there.Stat.Ino
	}
	moved := source.EntryAt(from)
	switch {
	case isThere(from):
		return ErrSameFile
	case moved.Kind != Link || there.Kind() != File:
		return nil
	case isThere(Follow(from, source.EntryAt).Path):
		return ErrLinkOverFile
	}
	moved.Path = to
	return target.CheckReplace(moved)
}

// EntryAt describes what is at a path. Its kind is 0 if there is nothing, or that can't be told.
func (r *Root) EntryAt(path string) Entry {
	n, err := r.Lookup(path)
	if err != nil {
		return Entry{}
	}
	e, err := n.Entry()
	if err != nil {
		return Entry{}
	}
	return e
}
