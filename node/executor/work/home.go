package work

import (
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"starling/node/data/tree"
)

// maxDropped bounds the search for files that are dropped with HOME. The warning names only a few.
const maxDropped = 1000

// warnOfHome names the files that a program has written into its HOME, if it started elsewhere and HOME isn't kept.
// Names that begin with a dot are left out: programs keep their caches and settings there.
func (a *Attempt) warnOfHome() {
	workdir, _ := a.onlyProgram()
	if !a.Home || !a.State.Run || a.homeIsOutput() || workdir == "" {
		return
	}
	var dropped []string
	enter := func(n *tree.Node) error {
		path := n.Path()
		_, mounted := a.Mounts.around(path)
		switch {
		case mounted || strings.HasPrefix(path, ".") && path != "." || len(dropped) == maxDropped:
			if n.Kind() == tree.Directory {
				return fs.SkipDir
			}
		case n.Kind() == tree.File && !slices.Contains(a.State.Staged, path):
			dropped = append(dropped, "~/"+path)
		}
		return nil
	}
	_ = tree.Walk(a.Dir.Work(), tree.Visitor{Enter: enter}) // what can't be read isn't named
	a.warnOfDropped(dropped, "write them into the working directory")
}

// ScratchPrefix begins the name of the directory in Dir.Tmp that a container has at a path.
func ScratchPrefix(at string) string { return filepath.Base(at) + "-" }

// warnOfLentHome is warnOfHome for a container that has just ended. Some images start in HomePath.
func (a *Attempt) warnOfLentHome() {
	var dropped []string
	enter := func(n *tree.Node) error {
		scratch, path, _ := strings.Cut(n.Path(), "/")
		switch {
		case !strings.HasPrefix(scratch, ScratchPrefix(HomePath)) || strings.HasPrefix(path, ".") || len(dropped) == maxDropped:
			return fs.SkipDir
		case n.Kind() == tree.File:
			dropped = append(dropped, "~/"+path)
		}
		return nil
	}
	_ = tree.Walk(a.Dir.Tmp(), tree.Visitor{Enter: enter}) // what can't be read isn't named
	a.warnOfDropped(dropped, "write them to --output, or start in a directory of your own with --workdir .")
}

func (a *Attempt) warnOfDropped(files []string, advice string) {
	if len(files) > 0 {
		a.warn("the job's HOME isn't kept, so these files are lost: " + tree.Some(files) + "; " + advice)
	}
}
