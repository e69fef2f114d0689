package work

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/data/shared"
	"starling/node/data/transfer"
	"starling/node/data/tree"
)

// Inputs in the site's shared directory are homes and earlier results. The node has judged who may read them.

// linkedDir, in an attempt's directory, has a hard link to each file of a home that it reads in place. A job can replace
// the file in the home by a symbolic link, but not this one.
const linkedDir = "linked"

func (in *inputs) checkShared(at *despatch.InPlace) error {
	if at.Root != in.Stager.Directories.Shared {
		return errors.New("this executor doesn't have the site's shared directory")
	}
	return nil
}

// awaitParts waits until this machine sees an input as the node did. at may be nil.
func (in *inputs) awaitParts(ctx context.Context, at *despatch.InPlace) {
	if at == nil || in.checkShared(at) != nil {
		return
	}
	for _, p := range at.Parts {
		in.awaitInput(ctx, at.Root, p.Path, p.Inode)
	}
}

func (a *Attempt) awaitInput(ctx context.Context, root, name string, inode uint64) {
	if inode != 0 { // results have none, since they never change
		shared.AwaitInode(ctx, root, name, inode, a.State.Began)
	}
}

// AwaitMounts waits until the paths that a program gets lead, on this machine, to what the node has found there.
func (a *Attempt) AwaitMounts(ctx context.Context) {
	for _, m := range a.Mounts.Live() {
		shared.AwaitInode(ctx, m.Live.Root, m.Live.Path, m.Live.Inode, a.State.Began)
	}
	for _, p := range a.State.Placed {
		a.awaitInput(ctx, p.Root, p.Path, p.Inode)
	}
}

// placeShared prepares the mounts of an input's parts. where is its directory, relative to the work directory.
func (in *inputs) placeShared(at *despatch.InPlace, r transfer.Request, where string) error {
	if err := in.checkShared(at); err != nil {
		return err
	}
	from, err := tree.OpenRoot(at.Root)
	if err != nil {
		return err
	}
	defer from.Close()
	in.mu.Lock()
	defer in.mu.Unlock()
	placed := in.State.Placed
	var entries []tree.Entry // made only when all is found, since the input may be fetched instead
	for _, p := range at.Parts {
		e := tree.Entry{Path: p.At, Kind: tree.Link, Target: p.Link, Mode: 0o755, Modified: time.Now()}
		if p.Link == "" {
			n, err := from.Lookup(p.Path)
			if err != nil {
				return tree.Cause(err)
			}
			if e.Kind = n.Kind(); e.Kind != tree.File && e.Kind != tree.Directory {
				return errors.New("it is neither a file nor a directory")
			}
			one := in.pin(n, Placed{Local: transfer.Local{Root: at.Root, Path: p.Path}, At: path.Join(where, p.At), Inode: p.Inode}, len(placed))
			if one.Replaceable && e.Kind == tree.File && in.runsContainers() {
				return errors.New("a file from a home is passed to a container by a hard link into jobs/ in the shared directory, but this file system doesn't allow that link")
			}
			placed = append(placed, one)
		}
		if p.At != "" {
			entries = append(entries, e)
		}
	}
	if len(placed) > despatch.MaxInPlace {
		return fmt.Errorf("a job can read at most %d files in place", despatch.MaxInPlace)
	}
	to, err := tree.NewWriter(r.Dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		err = errors.Join(err, to.Put(e, strings.NewReader("")))
	}
	if err = errors.Join(err, to.Close()); err == nil {
		in.State.Placed = placed
	}
	return err
}

// pin gives an input a path that no job can replace, if it needs one and is a file.
func (in *inputs) pin(n *tree.Node, p Placed, number int) Placed {
	if p.Replaceable = shared.Replaceable(p.Path); !p.Replaceable || n.Kind() != tree.File {
		return p
	}
	link := in.Dir.Join(linkedDir, strconv.Itoa(number))
	_ = os.Remove(link) // of an earlier life
	relative, inside := shared.Below(p.Root, link)
	if inside && os.MkdirAll(in.Dir.Join(linkedDir), 0o700) == nil && n.HardLink(link) == nil { // not across quotas of the file system
		p.Path, p.Replaceable = relative, false
	}
	return p
}

func (a *Attempt) runsContainers() bool {
	return slices.ContainsFunc(a.Despatch.Sequence, func(action despatch.Action) bool {
		var program struct {
			Kind string `json:"kind"`
		}
		return action.Run != nil && (json.Unmarshal(action.Run.Executable, &program) != nil || program.Kind != ivoa.KindProcess)
	})
}

// CheckByName returns an error if a runtime that takes paths would mount a directory that a job can replace by a link.
func (a *Attempt) CheckByName() error {
	const why = "/%s can't be mounted in this site's containers, which can mount only a whole home or store: name the whole home or store, or run a process"
	for _, m := range a.Mounts.Live() {
		if m.Live.Path != "" {
			return fmt.Errorf(why, m.Path)
		}
	}
	for _, p := range a.State.Placed {
		if p.Replaceable {
			return fmt.Errorf(why, p.At)
		}
	}
	return nil
}
