package work

import (
	"io/fs"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/node/data/tree"
)

// A writable input is a copy. If the program changes any of it, all of it is a result: the next step can do nothing
// with a part of a Measurement Set.

func (all Mounts) copies() Mounts {
	return slices.DeleteFunc(slices.Clone(all), func(m Mount) bool { return !m.Copy })
}

func (all Mounts) inCopy(path string) bool {
	m, _ := all.around(path)
	return m.Copy
}

// copyAt returns the path of the writable input that holds a path.
func (all Mounts) copyAt(path string) (input string, is bool) {
	m, _ := all.around(path)
	if !m.Copy || path == m.Path {
		return "", false
	}
	name, _, _ := strings.Cut(path[len(m.Path)+1:], "/")
	return tree.Join(m.Path, name), true
}

// walkCopies visits everything in the writable inputs.
func (a *Attempt) walkCopies(visit func(input string, n *tree.Node) error) error {
	if len(a.Mounts.copies()) == 0 {
		return nil
	}
	return tree.Walk(a.Dir.Work(), tree.Visitor{
		Enter: func(n *tree.Node) error {
			path := n.Path()
			if input, is := a.Mounts.copyAt(path); is {
				return visit(input, n)
			}
			if slices.ContainsFunc(a.Mounts, func(m Mount) bool { return m.Copy && below(m.Path, path) }) {
				return nil
			}
			return fs.SkipDir
		},
		Failed: func(*tree.Node, error) error { return nil }, // it is reported when the results are listed
	})
}

// unlockCopies lets the program write to copies of read-only files, as archives have them.
func (a *Attempt) unlockCopies() error {
	return a.walkCopies(func(_ string, n *tree.Node) error {
		if n.Kind() == tree.Link || n.Mode()&0o200 != 0 {
			return nil
		}
		return n.Chmod(n.Mode() | 0o200)
	})
}

func (a *Attempt) findChangedCopies() {
	a.changedCopies = map[string]bool{}
	_ = a.walkCopies(func(input string, n *tree.Node) error { // listing the results meets the same error
		a.changedCopies[input] = a.changedCopies[input] || a.State.Run && !n.Changed().Before(a.State.Sealed)
		if a.changedCopies[input] {
			return fs.SkipDir
		}
		return nil
	})
}

func (a *Attempt) warnOfUnchangedCopies() {
	var dropped []string
	for input, changed := range a.changedCopies {
		if !changed && !a.delivered(input) {
			dropped = append(dropped, input)
		}
	}
	if len(dropped) > 0 && a.State.Run {
		a.warn(despatch.UnchangedInputs + tree.Some(dropped) + "; with :rw,keep the next step gets such inputs too")
	}
}
