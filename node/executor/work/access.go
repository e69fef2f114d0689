package work

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"slices"

	"starling/api/despatch"
	"starling/node/data/tree"
)

// Access says what a program needs of the modes of its files.
type Access int

const (
	// AsOwner is a program of this user behind read-only mounts: modes stay as they were sent.
	AsOwner Access = iota
	// Unconfined is a program of this user without mounts: modes protect its inputs.
	Unconfined
	// AsOtherUser is a program that may be of any user: everybody gets access, and nobody else
	// comes past the attempt's own directory. Its results get their modes back.
	AsOtherUser
)

// modesFile is a manifest of the modes that were widened.
const modesFile = "modes"

// grantAccess changes the modes in the volumes as far as the program needs it.
func (a *Attempt) grantAccess() error {
	reused := slices.ContainsFunc(a.Despatch.Storage, func(s despatch.Storage) bool { return s.Existing })
	if len(a.Mounts) == 0 || a.Access == AsOwner && !reused {
		return nil
	}
	file, err := os.Create(a.Dir.Join(modesFile))
	if err != nil {
		return err
	}
	defer file.Close()
	original, owner := tree.NewManifestWriter(file), uint32(os.Geteuid())
	err = tree.Walk(a.Dir.Work(), tree.Visitor{Enter: func(n *tree.Node) error {
		if n.PathLength() > tree.MaxPath {
			return fs.SkipDir
		}
		path, kind := n.Path(), n.Kind()
		m, mounted := a.Mounts.around(path)
		other := a.Access == AsOtherUser || n.Stat.Uid != owner // storage may have been another user's
		switch {
		case !mounted || kind != tree.File && kind != tree.Directory:
			return nil
		case other && m.Writable:
			return cmp.Or(original.Add(tree.Entry{Path: path, Kind: kind, Mode: n.Mode()}), unlessForeign(n.Chmod(widened(kind, n.Mode()))))
		case other:
			return unlessForeign(n.Chmod(widened(kind, n.Mode()) &^ 0o222))
		case a.Access == Unconfined && !m.Writable:
			return n.Chmod(n.Mode() &^ 0o222)
		}
		return nil
	}})
	return cmp.Or(err, original.Flush())
}

// unlessForeign passes over what only another user may change. The program says so if it needs it.
func unlessForeign(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return err
}

// widened is a mode that lets everybody read and write, and execute what somebody could.
func widened(kind tree.Kind, mode fs.FileMode) fs.FileMode {
	if kind == tree.Directory || mode&0o111 != 0 {
		return 0o777
	}
	return 0o666
}

// restoreModes gives results the original modes that a manifest has, unless the program has
// set others.
func (a *Attempt) restoreModes(manifest string, results []tree.Entry) error {
	file, err := os.Open(a.Dir.Join(manifest))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer file.Close()
	for original, err := range tree.ReadManifest(file) {
		if err != nil {
			return err
		}
		i, found := slices.BinarySearchFunc(results, original.Path, func(e tree.Entry, path string) int { return tree.Compare(e.Path, path) })
		if found && results[i].Kind == original.Kind && results[i].Mode == widened(original.Kind, original.Mode) {
			results[i].Mode = original.Mode
		}
	}
	return nil
}
