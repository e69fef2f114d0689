package work

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"starling/node/data/tree"
)

// finder finds an attempt's results: what its program has made or changed where it could write.
type finder struct {
	*Attempt
	staged  map[string]bool
	found   []tree.Entry
	parents []parent // of the entry that is being visited
	hidden  []string // directories that were left out as private
	lost    []tree.Entry
	was     map[string]string // former versions, by paths in the tracked directory; nil: there is no baseline
	deleted []tree.Entry
	waited  bool // for disk space

	mirrors  []string // mount points at which the program has seen other volumes
	unlocked bool     // the program had locked a directory, whose files could not be measured
}

// parent is a directory that is being visited.
type parent struct {
	index int // in found; -1: it is no result, though it holds some
	// optional says that it is listed only for the sake of results in it.
	optional bool
	partial  bool
	tooDeep  bool // it holds something whose path is too long
}

var errTooMany = fmt.Errorf("there are more than %d results; put them into an archive", tree.MaxEntries)

func (a *Attempt) newFinder() *finder {
	f := &finder{Attempt: a, staged: map[string]bool{}}
	for _, name := range a.State.Staged {
		f.staged[name] = true
	}
	return f
}

// findKeptInputs notes the inputs that are results whatever their own times say. Attempt.unchanged depends on it.
func (f *finder) findKeptInputs() {
	f.mirrors = f.removedMirrors()
	f.findMoved()
	f.findLinked()
	f.findChangedCopies()
}

func (a *Attempt) findResults() (*finder, error) {
	f := a.newFinder()
	f.unlockWork()
	a.removeMirrors()
	if err := a.touchChanged(); err != nil {
		return f, err
	}
	f.findKeptInputs()
	a.warnOfUnchangedCopies()
	a.warnOfHome()
	f.findMissingVolumes()
	err := tree.Walk(a.Dir.Work(), tree.Visitor{Enter: f.enter, Leave: f.leave, Failed: f.failed})
	if errors.Is(err, errTooMany) {
		err = nil
	}
	return f, cmp.Or(err, f.compareWithBaseline())
}

// unlockWork is letOwner for the work directory itself, which is a process's HOME.
func (f *finder) unlockWork() {
	if info, err := os.Stat(f.Dir.Work()); err == nil && info.Mode()&0o500 != 0o500 {
		f.unlocked = os.Chmod(f.Dir.Work(), info.Mode()|0o500) == nil
	}
}

// findMissingVolumes notes the outputs that have left the results. A program can't rename a mount point, but it can
// rename the directory around one.
func (f *finder) findMissingVolumes() {
	for _, m := range f.Mounts {
		around := filepath.Dir(m.Path)
		if !f.State.Run || !f.holdsResults(m.Path) || f.holdsResults(around) {
			continue
		}
		if _, err := os.Lstat(filepath.Join(f.Dir.Work(), around)); errors.Is(err, fs.ErrNotExist) {
			f.lost = append(f.lost, tree.Entry{Path: m.Path, Kind: tree.Omitted, Reason: "the program has moved or removed the directory around it"})
		}
	}
}

func (f *finder) enter(n *tree.Node) error {
	if n.PathLength() > tree.MaxPath {
		f.parents[len(f.parents)-1].tooDeep = true
		return fs.SkipDir
	}
	path := n.Path()
	if n.Kind() == tree.Directory && f.private(path) {
		f.hidden = append(f.hidden, path)
		return fs.SkipDir
	}
	if !f.holdsResults(path) {
		if n.Kind() != tree.Directory || !f.Mounts.holdsWritable(path) {
			return fs.SkipDir
		}
		f.parents = append(f.parents, parent{index: -1})
		return nil
	}
	unchanged := f.unchanged(path, n)
	if n.Kind() != tree.Directory && unchanged {
		f.markPartial()
		return nil
	}
	return f.add(n, unchanged)
}

func (f *finder) add(n *tree.Node, unchanged bool) error {
	e, err := n.Entry()
	if len(f.found) == tree.MaxEntries {
		f.lose(e.Path, errTooMany.Error())
		return errTooMany
	}
	if err != nil {
		return f.failed(n, err)
	}
	switch e.Kind {
	case tree.Directory:
		ours := slices.ContainsFunc(f.Mounts, func(m Mount) bool { return below(m.Path, e.Path) })
		f.parents = append(f.parents, parent{index: len(f.found), optional: unchanged || ours})
		f.unlocked = f.unlocked || n.Mode()&0o500 != 0o500
		letOwner(n, 0o500)
	case tree.File:
		letOwner(n, 0o400)
	case tree.Link:
		if target := f.portable(e); target != e.Target {
			e.Target = target
			if err := n.Relink(target); err != nil && f.Despatch.Shared { // where later jobs mount it
				return f.failed(n, err)
			}
		}
	}
	f.found = append(f.found, e)
	return nil
}

// letOwner lets this user read a result that its program has locked. The entry has the true mode.
func letOwner(n *tree.Node, bits fs.FileMode) {
	if n.Mode()&bits != bits && os.Geteuid() != 0 {
		_ = n.Chmod(n.Mode() | bits) // else reading fails, and says so
	}
}

func (f *finder) leave(n *tree.Node) error {
	done := f.parents[len(f.parents)-1]
	f.parents = f.parents[:len(f.parents)-1]
	if done.index < 0 {
		return nil
	}
	e := &f.found[done.index]
	if done.tooDeep {
		f.found = f.found[:done.index]
		f.lose(n.Path(), fmt.Sprintf("it holds paths of more than %d bytes", tree.MaxPath))
		return nil
	}
	volume := slices.ContainsFunc(f.Mounts, func(m Mount) bool { return m.Path == e.Path })
	e.Partial = done.partial && !volume // everybody expects that of the directory that was sent
	if done.optional && done.index == len(f.found)-1 && e.Kind == tree.Directory {
		done.partial = done.partial || f.unchanged(e.Path, n)
		f.found = f.found[:done.index]
	}
	if done.partial {
		f.markPartial()
	}
	return nil
}

func (f *finder) markPartial() {
	if len(f.parents) > 0 {
		f.parents[len(f.parents)-1].partial = true
	}
}

func (f *finder) failed(n *tree.Node, err error) error {
	why := "it can't be read: " + tree.Cause(err).Error()
	if last := len(f.found) - 1; last >= 0 && f.found[last].Path == n.Path() { // a directory
		f.found = f.found[:last]
	}
	f.lose(n.Path(), why)
	return nil
}

// lose lists something that has content, and can't be kept.
func (f *finder) lose(path, why string) {
	e := tree.Entry{Path: path, Kind: tree.Omitted, Reason: why}
	f.found, f.lost = append(f.found, e), append(f.lost, e)
}

// holdsResults reports whether what is at a path of the work directory may be a result.
func (f *finder) holdsResults(path string) bool {
	if m, mounted := f.Mounts.around(path); mounted {
		return m.Writable && m.Live == nil
	}
	return f.homeIsOutput() && !f.staged[path]
}

// private reports whether a directory is one that programs leave for themselves in their home
// directory, such as a cache: there, they have names that begin with a dot. A file of such a
// name may be a result, as R's .RData is.
func (a *Attempt) private(name string) bool {
	return a.homeIsOutput() && name != "." && strings.HasPrefix(name, ".")
}

// Home is where a sandboxed program finds its work directory.
const Home = "/session"

// portable is the target of a link, made relative where it is an absolute path among the results:
// that path exists in the session alone. So does a path that climbs to the session's root.
func (f *finder) portable(link tree.Entry) string {
	absolute := fromRoot(link)
	if absolute == "" {
		return link.Target
	}
	target, rest := f.cutAfterLink(absolute)
	path, known := f.inWork(target)
	relative, err := filepath.Rel(filepath.Dir(link.Path), path)
	if !known || !f.holdsResults(path) || err != nil {
		return link.Target
	}
	return relative + rest
}

// fromRoot returns a link's target as an absolute path, if it is one or begins with more ".." than the link has
// directories above it; else "". For the program those end at the root, from a volume and from Home.
func fromRoot(link tree.Entry) string {
	if filepath.IsAbs(link.Target) {
		return link.Target
	}
	names, depth := strings.Split(link.Target, "/"), strings.Count(link.Path, "/")
	for len(names) > 0 && slices.Contains([]string{"..", ".", ""}, names[0]) {
		if names[0] == ".." {
			depth--
		}
		names = names[1:]
	}
	if depth >= 0 || len(names) == 0 {
		return ""
	}
	return "/" + strings.Join(names, "/")
}

// cutAfterLink splits a path before the first ".." that follows a link. Cleaning that part would name another file.
func (f *finder) cutAfterLink(target string) (head, rest string) {
	for i := 1; i < len(target); i++ {
		if target[i:] != "/.." && !strings.HasPrefix(target[i:], "/../") {
			continue
		}
		if path, known := f.inWork(target[:i]); known && f.Dir.link(path) != "" {
			return target[:i], target[i:]
		}
	}
	return target, ""
}

// inWork returns where an absolute path of the program lies in the work directory.
func (f *finder) inWork(target string) (path string, known bool) {
	target = filepath.Clean(target)
	path, known = strings.CutPrefix(target, f.Dir.Work()+"/")
	if !known {
		path, known = strings.CutPrefix(target, Home+"/")
	}
	if !known {
		path = target[1:]
		_, known = f.Mounts.around(path)
	}
	for _, mirror := range f.mirrors {
		if tree.Within(path, mirror) {
			return strings.TrimPrefix(path, filepath.Dir(mirror)+"/"), known
		}
	}
	return path, known
}
