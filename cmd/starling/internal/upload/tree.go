package upload

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"starling/cmd/starling/internal/display"
	"starling/node/data/tree"
)

// Tree is a directory of this machine as it was when it was read, ready to be sent.
type Tree struct {
	Dir string // absolute, without links; "": it has single files
	// LeftOut says what isn't sent, and why.
	LeftOut []string

	entries []tree.Entry // in the order of tree.Compare
	changed []time.Time  // of each entry
	// sources are the files that don't lie at their paths below Dir, and skipped how many bytes at
	// the beginning of a file aren't sent.
	sources   map[string]string
	skipped   map[string]int64
	omitted   []Leftover
	isProject bool
}

func newTree(dir string) *Tree {
	return &Tree{Dir: dir, sources: map[string]string{}, skipped: map[string]int64{}}
}

// Directory finds all that lies in a directory, but for what an IgnoreFile names.
func Directory(dir string) (*Tree, error) { return scanDirectory(dir, false) }

// Project is Directory without virtual environments, which work only where they were made.
func Project(dir string) (*Tree, error) { return scanDirectory(dir, true) }

func scanDirectory(dir string, isProject bool) (*Tree, error) {
	top, err := Absolute(dir)
	if err == nil {
		top, err = filepath.EvalSymlinks(top)
	}
	if err != nil {
		return nil, err
	}
	s := &scan{Tree: newTree(top)}
	s.isProject = isProject
	if err := s.readRules(""); err != nil {
		return nil, err
	}
	err = tree.Walk(top, tree.Visitor{Enter: s.enter, Leave: s.leave})
	if errors.Is(err, fs.ErrPermission) {
		return nil, fmt.Errorf("%w; add it to %s to leave it out", err, IgnoreFile)
	}
	if len(s.ignored) > 0 {
		s.LeftOut = append(s.LeftOut, fmt.Sprintf("%s, as %s says", display.Some(s.ignored, 5), IgnoreFile))
	}
	return s.Tree, err
}

// scan is a tree that is being read.
type scan struct {
	*Tree
	rules   rules
	ignored []string
}

func (s *scan) readRules(dir string) error {
	more, err := readRules(filepath.Join(s.Dir, dir, IgnoreFile), dir)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENAMETOOLONG) {
		return nil
	}
	s.rules = append(s.rules, more...)
	return err
}

func (s *scan) enter(n *tree.Node) error {
	e, err := n.Entry()
	switch {
	case err != nil:
		return err
	case s.rules.ignore(e.Path, e.Kind == tree.Directory):
		s.ignored = append(s.ignored, e.Path)
		return fs.SkipDir
	case s.isProject && e.Kind == tree.Directory && isEnvironment(filepath.Join(s.Dir, e.Path)):
		s.LeftOut = append(s.LeftOut, e.Path+" for the installation, since the site builds its own environment")
		return fs.SkipDir
	case len(s.entries) == tree.MaxEntries:
		return fmt.Errorf("%s has more than %d files: name a smaller directory, or leave some out with %s", s.Dir, tree.MaxEntries, IgnoreFile)
	case len(e.Path) > tree.MaxPath:
		return fmt.Errorf("%.100s… has a path of more than %d bytes: add it to %s to leave it out", e.Path, tree.MaxPath, IgnoreFile)
	case e.Kind == tree.Omitted:
		s.LeftOut = append(s.LeftOut, e.Path+": "+e.Reason)
		return nil
	case e.Kind == tree.Link:
		e = s.link(e)
	case e.Kind == tree.Directory:
		err = s.readRules(e.Path)
	}
	s.entries, s.changed = append(s.entries, e), append(s.changed, n.Changed())
	return err
}

func isEnvironment(dir string) bool {
	return slices.ContainsFunc([]string{"pyvenv.cfg", "conda-meta"}, func(mark string) bool {
		_, err := os.Lstat(filepath.Join(dir, mark))
		return err == nil
	})
}

func (s *scan) leave(n *tree.Node) error {
	dir := n.Path()
	s.rules = slices.DeleteFunc(s.rules, func(r rule) bool { return r.dir == dir })
	return nil
}

// link makes a link work at another machine. It stays as it is, unless it reaches into the tree
// from outside, or leads to a file outside: it is sent as that file then.
func (s *scan) link(e tree.Entry) tree.Entry {
	to, err := filepath.EvalSymlinks(filepath.Join(s.Dir, e.Path))
	if err != nil {
		return e
	}
	if inside, err := filepath.Rel(s.Dir, to); err == nil && filepath.IsLocal(inside) {
		if !tree.StaysInside(e) {
			e.Target, _ = filepath.Rel(filepath.Dir(e.Path), inside) // both are relative
		}
		return e
	}
	if info, err := os.Stat(to); err == nil && info.Mode().IsRegular() {
		s.sources[e.Path] = to
		return fileEntry(e.Path, info)
	}
	s.LeftOut = append(s.LeftOut, fmt.Sprintf("%s, to which the link %s leads; --data %s sends it", to, e.Path, to))
	return e
}

func fileEntry(path string, info fs.FileInfo) tree.Entry {
	return tree.Entry{Path: path, Kind: tree.File, Mode: info.Mode().Perm(), Modified: info.ModTime(), Size: info.Size()}
}

// Files is a tree of some files alone, by their names from a directory.
func Files(names []string) (*Tree, error) {
	t := newTree("")
	for _, name := range names {
		if err := t.add(name, filepath.Clean(name)); err != nil {
			return nil, err
		}
	}
	slices.SortFunc(t.entries, func(a, b tree.Entry) int { return tree.Compare(a.Path, b.Path) })
	return t, nil
}

// Renamed is a tree of some files, by the paths that they get in it.
func Renamed(files map[string]string) (*Tree, error) {
	t := newTree("")
	for _, path := range slices.SortedFunc(maps.Keys(files), tree.Compare) {
		if err := t.add(files[path], path); err != nil {
			return nil, err
		}
	}
	return t, nil
}

func (t *Tree) add(file, path string) error {
	info, err := os.Stat(file)
	if _, twice := t.sources[path]; err == nil && !twice {
		t.entries, t.sources[path] = append(t.entries, fileEntry(path, info)), file
	}
	return err
}

// Skip leaves out so many bytes at the beginning of a file.
func (t *Tree) Skip(file string, bytes int64) {
	info, err := os.Stat(file)
	if err != nil {
		return
	}
	for i, e := range t.entries {
		if e.Kind != tree.File || e.Size != info.Size() || !e.Modified.Equal(info.ModTime()) {
			continue
		}
		if same, err := os.Stat(cmp.Or(t.sources[e.Path], filepath.Join(t.Dir, e.Path))); err == nil && os.SameFile(info, same) {
			t.skipped[e.Path] = bytes
			t.entries[i].Size -= bytes
		}
	}
}

// Sent returns the entry that was sent for a path, and when that had last been changed here.
func (t *Tree) Sent(path string) (e tree.Entry, changed time.Time, found bool) {
	i, found := slices.BinarySearchFunc(t.entries, path, func(e tree.Entry, path string) int { return tree.Compare(e.Path, path) })
	if !found {
		return e, changed, false
	}
	return t.entries[i], t.changed[i], true
}
