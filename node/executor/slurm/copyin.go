//go:build linux

package slurm

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"reflect"
	"slices"

	"starling/api/despatch"
	"starling/node/data/tree"
	"starling/node/executor"
	"starling/node/executor/batch"
	"starling/node/executor/process"
	"starling/node/executor/slurm/asuser"
	"starling/node/executor/work"
)

// refusalFor returns nil for an error that may pass. One that the user's side calls final is her job's own failure.
func refusalFor(err error) *batch.Refusal {
	if failed, is := errors.AsType[*helperError](err); !is || !failed.IsFinal {
		return nil
	}
	return refuse(codeTampered, "the job's copy of its files is unusable: "+err.Error())
}

func refuse(code int, message string) *batch.Refusal {
	return &batch.Refusal{Completion: executor.Failure(code, message, false)}
}

func (a mappedAccount) copyIn(ctx context.Context, job *batch.Job) error {
	noted := a.following.get(job.Name)
	if noted.Copy != copyNone {
		return nil
	}
	if !a.mayMountAll(job) {
		return refuse(executor.CodeUnsupported, "the job names a directory that is in none of this executor's stores with asUser, or may only be read")
	}
	uid, err := a.checkLogin(ctx, a.login)
	if errors.Is(err, batch.ErrRefused) {
		return refuse(executor.CodeUnsupported, refusalText(err))
	}
	if err != nil {
		return err
	}
	entries, err := entriesIn(job.Dir, func(top string) bool { return slices.Contains(work.ProgramsDirs(), top) })
	if err != nil {
		return err
	}
	if err := a.put(ctx, asuser.Request{Name: job.Name}, job.Dir, entries, nil); err != nil {
		if a.isWithdrawn(ctx, err) {
			return refuse(executor.CodeUnsupported, err.Error())
		}
		return err
	}
	noted.UID, noted.Copy = uid, copyMade
	for _, e := range entries {
		noted.InputBytes += e.Size
	}
	return a.note(job, noted)
}

// mayMountAll keeps a node that is in other hands from showing a job all that its login can reach, such as her SSH keys.
// job.Mounts are those of the last run, so all must have the same. A limit would have the executor measure the store.
func (a mappedAccount) mayMountAll(job *batch.Job) bool {
	hasOtherVolumes := func(action despatch.Action) bool {
		return action.Run != nil && !reflect.DeepEqual(action.Run.Volumes, job.Run.Volumes)
	}
	isForeign := func(m work.Mount) bool { return !slices.Contains(a.AsUser.Writable, m.Live.Root) || m.Live.Limit != 0 }
	return !slices.ContainsFunc(job.Despatch.Sequence, hasOtherVolumes) && !slices.ContainsFunc(job.Mounts.Live(), isForeign) &&
		!slices.ContainsFunc(job.State.Placed, func(p work.Placed) bool { return !slices.Contains(a.AsUser.Readable, p.Root) })
}

// putSpecs hands over what process.Prepare has left. The executor keeps no job spec, since it has the job's secrets.
func (a mappedAccount) putSpecs(ctx context.Context, job *batch.Job) error {
	entries, err := entriesIn(job.Dir, func(top string) bool {
		return process.IsPartOfSpec(top) || work.IsInstallers(top) || job.Dir.Join(top) == job.Dir.Tmp()
	})
	if err != nil {
		return err
	}
	defer func() {
		for _, e := range entries {
			if path.Base(e.Path) == process.SpecFile {
				_ = os.Remove(job.Dir.Join(e.Path)) // else it goes with the attempt
			}
		}
	}()
	own, err := job.FilesForProgram()
	if err != nil {
		return err
	}
	return a.put(ctx, asuser.Request{Name: job.Name, Control: true}, job.Dir, entries, own)
}

func (a mappedAccount) putFile(ctx context.Context, job, name string, content []byte) error {
	return a.put(ctx, asuser.Request{Name: job, Control: true}, "/", nil, map[string][]byte{name: content})
}

// put sends entries of a directory, and files from memory.
func (a mappedAccount) put(ctx context.Context, r asuser.Request, dir work.Dir, entries []tree.Entry, more map[string][]byte) error {
	root, err := tree.OpenRoot(string(dir))
	if err != nil {
		return err
	}
	defer root.Close()
	entries = slices.Clip(entries)
	for name, content := range more {
		entries = append(entries, tree.Entry{Path: name, Kind: tree.File, Mode: 0o600, Size: int64(len(content))})
	}
	archive, err := tree.NewArchive(entries, func(e tree.Entry) (io.ReadSeekCloser, error) {
		if content, inMemory := more[e.Path]; inMemory {
			return unclosed{bytes.NewReader(content)}, nil
		}
		return openOwn(root, e)
	})
	if err != nil {
		return err
	}
	defer archive.Close()
	r.Verb, r.Bytes = asuser.Put, archive.Size()
	_, err = a.call(ctx, r, archive)
	return err
}

type unclosed struct{ io.ReadSeeker }

func (unclosed) Close() error { return nil }

// openOwn also opens a file that its owner may not read, as an earlier step may have left it.
func openOwn(root *tree.Root, e tree.Entry) (*os.File, error) {
	n, err := root.Lookup(e.Path)
	if err != nil {
		return nil, err
	}
	file, err := n.Open()
	if !errors.Is(err, fs.ErrPermission) || n.Chmod(e.Mode|0o400) != nil {
		return file, err
	}
	defer func() { _ = n.Chmod(e.Mode) }() // it has just worked
	return n.Open()
}

// entriesIn lists the wanted entries of a directory, with all below them. No archive holds a named pipe of an earlier step.
func entriesIn(dir work.Dir, isWanted func(top string) bool) (entries []tree.Entry, err error) {
	err = tree.Walk(string(dir), tree.Visitor{Enter: func(n *tree.Node) error {
		if n.Depth == 0 && !isWanted(n.Name) || n.Kind() == tree.Omitted {
			return fs.SkipDir
		}
		e, err := n.Entry()
		entries = append(entries, e)
		n.MakeReadable()
		return err
	}})
	return entries, err
}
