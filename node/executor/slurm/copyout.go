//go:build linux

package slurm

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"starling/api/despatch"
	"starling/federation/text"
	"starling/node/data/tree"
	"starling/node/executor"
	"starling/node/executor/batch"
	"starling/node/executor/slurm/asuser"
	"starling/node/executor/work"
)

// The user's copy is removed only when its changes are on the executor's disk, and that is noted there too. Changes can be
// applied again, so a kill at any point loses nothing.

func (a mappedAccount) copyOut(ctx context.Context, job *batch.Job) error {
	noted := a.following.get(job.Name)
	if !despatch.IsLogin(a.login) || noted.Copy == copyNone && a.helpers.refusalOf(a.login) != nil {
		return nil
	}
	if noted.Copy == copyMade {
		if err := a.getChanges(ctx, job); err != nil {
			if a.isWithdrawn(ctx, err) {
				return refuse(executor.CodeResults, fmt.Sprintf("the site has withdrawn the login %s from Starling; the job's files stay in %s", a.login, a.CopyOf(job)))
			}
			return err
		}
		if err := syncDirectory(job.Dir); err != nil {
			return err
		}
		noted.Copy = copyReturned
		if err := a.note(job, noted); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, removalTimeout)
	defer cancel()
	if _, err := a.call(ctx, asuser.Request{Verb: asuser.Remove, Name: job.Name}, nil); err != nil { // the results needn't wait for that
		a.Logger.Warn("a job's copy of its files can't be removed", "job", job.Name, "login", a.login, "error", err)
	}
	return nil
}

// removalTimeout is how long the results wait for the removal of a copy. The helper then goes on by itself.
const removalTimeout = time.Minute

func syncDirectory(dir work.Dir) error {
	root, err := tree.OpenRoot(string(dir))
	if err != nil {
		return err
	}
	defer root.Close()
	return root.Sync()
}

var (
	errOverfull = errors.New("its storage is full")
	errForeign  = errors.New("it has sent what is not among the job's files")
)

// maxListBytes bounds the paths of what a job has deleted.
const maxListBytes = 256 << 20

func (a mappedAccount) getChanges(ctx context.Context, job *batch.Job) error {
	e, err := a.open(ctx, asuser.Request{Verb: asuser.Get, Name: job.Name})
	if err != nil {
		return err
	}
	defer e.end()
	reply, err := e.reply()
	stays := "; its files stay in " + a.CopyOf(job) + " until you remove them"
	if refusal := refusalFor(err); refusal != nil {
		if !reply.IsMissing {
			refusal.Completion.Failure.Message += stays
		}
		return refusal
	}
	if err != nil {
		return err
	}
	if job.IsFarBeyondStorage(ctx) { // each try that is cut short may leave other files
		err = errOverfull
	} else {
		err = applyChanges(ctx, e, reply, job.Dir, job.Storage()+despatch.StorageMargin)
	}
	switch {
	case errors.Is(err, errOverfull):
		return refuse(executor.CodeSpace, fmt.Sprintf("%v: it has written more than the %d GiB, or the %d directories and links, that are allowed%s; book more (starling run --storage)",
			err, job.Storage()>>30, despatch.MaxEntries(job.Storage()), stays))
	case err == nil && reply.HasLongPath:
		return refuse(codeTampered, fmt.Sprintf("a path of more than %d bytes can't be copied back%s", tree.MaxPath, stays))
	case err == nil:
		return nil
	case ctx.Err() != nil || mayPass(err):
		return err
	}
	return refuse(codeTampered, "the job's files can't be copied back: "+text.Line(err.Error(), maxHelperText)+stays)
}

// mayPass tells the failure of a disk or of the helper from a stream that makes no sense.
func mayPass(err error) bool {
	errno, isOfSystem := errors.AsType[syscall.Errno](err)
	clashes := []syscall.Errno{syscall.EISDIR, syscall.ENOTDIR, syscall.ENOTEMPTY, syscall.EEXIST, syscall.ENAMETOOLONG, syscall.EINVAL, syscall.ENOENT, syscall.EACCES}
	return errors.Is(err, io.ErrUnexpectedEOF) || isOfSystem && !slices.Contains(clashes, errno)
}

// applyChanges follows no link, and touches only what is below the program's directories.
func applyChanges(ctx context.Context, from io.Reader, sizes asuser.Reply, dir work.Dir, room int64) error {
	if sizes.ListBytes < 0 || sizes.ListBytes > maxListBytes || sizes.Bytes <= 0 {
		return errForeign
	}
	if _, err := os.Lstat(dir.Work()); err != nil { // or it would be made on a bare mount point
		return fmt.Errorf("%w: the executor's directory is missing", syscall.ESTALE)
	}
	w, err := tree.NewWriter(string(dir))
	if err != nil {
		return err
	}
	list, archive := &io.LimitedReader{R: from, N: sizes.ListBytes}, &io.LimitedReader{R: from, N: sizes.Bytes}
	special, err := applyList(w, list)
	left := budget{bytes: room, blocks: despatch.MaxEntries(room)}
	for _, path := range special {
		err = cmp.Or(err, left.take(tree.Entry{Path: path, Kind: tree.Omitted}))
	}
	if err == nil {
		err = applyArchive(ctx, w, archive, &left)
	}
	if err == nil {
		_, err = io.Copy(io.Discard, archive)
	}
	if err == nil && list.N+archive.N > 0 { // an archive that is cut between two entries looks whole
		err = io.ErrUnexpectedEOF
	}
	for _, path := range special {
		if err == nil {
			err = w.PutPipe(path) // which the list of results names as left out
		}
	}
	return errors.Join(err, w.Close())
}

// isProgramsOwn reports whether a path is one of the program's directories, or lies below one.
func isProgramsOwn(path string) (is, isBelow bool) {
	top, _, isBelow := strings.Cut(path, "/")
	return tree.CheckPath(path) == nil && slices.Contains(work.ProgramsDirs(), top), isBelow
}

// applyList removes what is deleted, and returns the paths of special files.
func applyList(w *tree.Writer, list io.Reader) (special []string, err error) {
	items := bufio.NewReaderSize(list, 2*tree.MaxPath)
	for count := 0; ; count++ {
		item, err := items.ReadSlice(0)
		switch {
		case err == io.EOF: // the caller counts the bytes
			return special, nil
		case errors.Is(err, bufio.ErrBufferFull) || err == nil && (len(item) < 3 || count > 2*tree.MaxEntries):
			return nil, errForeign
		case err != nil:
			return nil, err
		}
		path := string(item[1 : len(item)-1])
		if is, isBelow := isProgramsOwn(path); !is || !isBelow {
			return nil, errForeign
		}
		if item[0] == asuser.Special {
			special = append(special, path)
		}
		unlockParents(w.Root, path)
		if err := w.RemoveAll(path); err != nil && !tree.IsAbsent(err) {
			return nil, err
		}
	}
}

// unlockParents makes the directories above a path writable. The archive has their modes.
func unlockParents(root *tree.Root, path string) {
	for end, char := range []byte(path) {
		if char != '/' {
			continue
		}
		if n, err := root.Lookup(path[:end]); err == nil && n.Kind() == tree.Directory && n.Mode()&0o700 != 0o700 {
			_ = n.Chmod(n.Mode() | 0o700) // the removal says so
		}
	}
}

func applyArchive(ctx context.Context, w *tree.Writer, archive io.Reader, left *budget) error {
	return tree.ReadArchive(ctx, archive, func(e tree.Entry, content io.Reader) error {
		is, isBelow := isProgramsOwn(e.Path)
		if !is || !isBelow && e.Kind != tree.Directory {
			return errForeign
		}
		if !isBelow {
			e.Mode |= 0o700
		}
		if err := left.take(e); err != nil {
			return err
		}
		return w.Put(e, content)
	})
}

// A budget is what changes may still take: the bytes of files, and a block of the disk for each other entry.
type budget struct {
	bytes, blocks int64
	last          []string // the path of the entry before
}

// take also counts the directories that would be made above an entry.
func (b *budget) take(e tree.Entry) error {
	names, known := strings.Split(e.Path, "/"), 0
	for known < min(len(names)-1, len(b.last)) && names[known] == b.last[known] {
		known++
	}
	b.last, b.blocks, b.bytes = names, b.blocks-int64(len(names)-1-known), b.bytes-min(e.Size, b.bytes+1)
	if e.Kind != tree.File {
		b.blocks--
	}
	if e.Kind == tree.Directory {
		b.bytes -= int64(len(e.Path)) // which the writer keeps in memory
	}
	if min(b.bytes, b.blocks) < 0 {
		return errOverfull
	}
	return nil
}
