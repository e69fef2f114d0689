package work

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"sync"
	"time"

	"starling/api/despatch"
	"starling/federation/backoff"
	"starling/federation/text"
	"starling/node/data/shared"
	"starling/node/data/transfer"
	"starling/node/data/tree"
)

// A writable input that lies on the site's file system is copied from there, by reflink if possible.

const (
	copyFile = "copy.json"
	// minBulk is the size in bytes from which a copy is worth a job of its own.
	minBulk = 256 << 20
	// copyReminder is how often a copy is reported. The node gives up an attempt that says nothing for ten minutes.
	copyReminder = 2 * time.Minute
)

var errNoClone = errors.New("the input can't be cloned")

// clone is a copy that any machine with the file system can make.
type clone struct {
	Root  string               `json:"root"`
	Parts []despatch.InputPart `json:"parts"`
	Dir   string               `json:"dir"`
	Room  int64                `json:"room"` // bytes that it may still take

	to *tree.Writer
}

func (in *inputs) clone(ctx context.Context, s *despatch.Stage, r transfer.Request) error {
	c, err := in.cloneOf(ctx, s, r)
	if err != nil {
		return err
	}
	reminding, done := context.WithCancel(ctx)
	var reminder sync.WaitGroup
	defer reminder.Wait()
	defer done()
	reminder.Go(func() {
		for began := time.Now(); backoff.Sleep(reminding, copyReminder); {
			in.Report.Progress(in.action, 0, "copying for "+text.Duration(time.Since(began).Round(time.Minute)))
		}
	})
	if !in.cloneElsewhere(ctx, &c, s.InPlace.Bytes) {
		if err := c.make(ctx); err != nil {
			return err
		}
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	in.cloned += r.Limit - c.Room
	return nil
}

func (in *inputs) cloneOf(ctx context.Context, s *despatch.Stage, r transfer.Request) (clone, error) {
	c := clone{Root: s.InPlace.Root, Parts: s.InPlace.Parts, Dir: r.Dir, Room: r.Limit}
	if c.Parts != nil {
		for _, p := range c.Parts {
			if path.Dir(p.Path) == shared.Homes { // a whole home also has unfinished uploads
				return c, errNoClone
			}
		}
		return c, in.checkShared(s.InPlace)
	}
	local, err := in.findLocal(ctx, s, r)
	if local.Path == "." { // the top of a store has others'
		return c, errNoClone
	}
	if c.Root, c.Parts = local.Root, []despatch.InputPart{{At: r.Name, Path: local.Path}}; s.Unpack {
		c.Parts[0].At = ""
	}
	return c, err
}

// cloneElsewhere reports whether another machine has made a large copy.
func (in *inputs) cloneElsewhere(ctx context.Context, c *clone, bytes int64) bool {
	if in.Copy == nil || bytes < minBulk || in.dataset {
		return false
	}
	var made clone
	err := in.Dir.WriteDurably(copyFile, c)
	if err == nil {
		err = in.Copy(ctx, in.Attempt, bytes)
	}
	if err == nil {
		err = in.Dir.Read(copyFile, &made)
	}
	if err != nil {
		in.Report.Log(in.action, fmt.Sprintf("the executor is copying the input itself, since no other machine has copied it: %v", err))
		return false
	}
	c.Room = made.Room
	return true
}

// CopyHere makes the copy that waits in an attempt's directory. See Options.Copy.
func CopyHere(ctx context.Context, dir Dir) error {
	var c clone
	if err := dir.Read(copyFile, &c); err != nil {
		return err
	}
	if err := c.make(ctx); err != nil {
		return err
	}
	return dir.WriteDurably(copyFile, c)
}

func (c *clone) make(ctx context.Context) error {
	from, err := tree.OpenRoot(c.Root)
	if err != nil {
		return err
	}
	defer from.Close()
	if c.to, err = tree.NewWriter(c.Dir); err != nil {
		return err
	}
	for _, p := range c.Parts {
		if err == nil {
			err = c.part(ctx, from, p)
		}
	}
	return cmp.Or(err, c.to.Close())
}

func (c *clone) part(ctx context.Context, from *tree.Root, p despatch.InputPart) error {
	if p.Link != "" {
		return c.to.Put(tree.Entry{Path: p.At, Kind: tree.Link, Target: p.Link, Modified: time.Now()}, nil)
	}
	n, err := from.Lookup(p.Path)
	if err != nil {
		return err
	}
	isDirectory := n.Kind() == tree.Directory
	if p.At != "" {
		err = c.put(ctx, n, p.At, "")
	}
	if err != nil || !isDirectory {
		return err
	}
	return from.Walk(p.Path, tree.Visitor{Enter: func(n *tree.Node) error { return c.put(ctx, n, p.At, n.Path()[len(p.Path)+1:]) }})
}

// put copies what lies at a path below a part, which goes to at.
func (c *clone) put(ctx context.Context, n *tree.Node, at, path string) error {
	e, err := n.Entry()
	e.Path = tree.Join(at, path)
	switch c.Room -= e.Size; {
	case err != nil || ctx.Err() != nil:
		return cmp.Or(err, ctx.Err())
	case c.Room < 0, e.Kind == tree.Link && !tree.StaysInside(tree.Entry{Path: path, Target: e.Target}): // only the node knows whether the user may follow it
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
