package work

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/node/data/transfer"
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

var errNoClone = errors.New("the input can't be cloned")

// clone copies an input from the site's file system, by reflink if it can.
func (in *inputs) clone(ctx context.Context, s *despatch.Stage, r transfer.Request) error {
	to, err := tree.NewWriter(r.Dir)
	if err != nil {
		return err
	}
	c := &cloner{to: to, room: r.Limit}
	if s.InPlace.Parts != nil {
		err = in.cloneShared(ctx, s.InPlace, c)
	} else {
		err = in.cloneLocal(ctx, s, r, c)
	}
	if err := cmp.Or(err, to.Close()); err != nil {
		return err
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	in.cloned += r.Limit - c.room
	return nil
}

func (in *inputs) cloneLocal(ctx context.Context, s *despatch.Stage, r transfer.Request, c *cloner) error {
	local, err := in.findLocal(ctx, s, r)
	if err != nil {
		return err
	}
	from, err := tree.OpenRoot(local.Root)
	if err != nil {
		return err
	}
	defer from.Close()
	if s.Unpack {
		return c.directory(ctx, from, local.Path)
	}
	return c.file(ctx, from, local.Path, r.Name)
}

type cloner struct {
	to   *tree.Writer
	room int64 // bytes
}

func (c *cloner) directory(ctx context.Context, from *tree.Root, dir string) error {
	if dir == "." { // the top of a store also has others' unfinished uploads
		return errNoClone
	}
	return from.Walk(dir, tree.Visitor{Enter: func(n *tree.Node) error { return c.put(ctx, n, n.Path()[len(dir)+1:]) }})
}

func (c *cloner) file(ctx context.Context, from *tree.Root, path, name string) error {
	n, err := from.Lookup(path)
	if err != nil {
		return err
	}
	return c.put(ctx, n, name)
}

func (c *cloner) put(ctx context.Context, n *tree.Node, path string) error {
	e, err := n.Entry()
	e.Path = path
	switch c.room -= e.Size; {
	case err != nil || ctx.Err() != nil:
		return cmp.Or(err, ctx.Err())
	case c.room < 0, e.Kind == tree.Link && !tree.StaysInside(e): // only the node knows whether the user may follow it
		return errNoClone
	case e.Kind != tree.File:
		return c.to.Put(e, nil)
	}
	file, err := n.Open()
	if err != nil {
		return err
	}
	defer file.Close()
	return c.to.Clone(ctx, e, file)
}
