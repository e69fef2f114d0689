package filestore

import (
	"context"
	"errors"
	"os"
	"path"
	"strings"

	"golang.org/x/sys/unix"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/data/tree"
	"starling/node/problem"
	"starling/node/store"
)

func cannotRename(why string) error {
	return problem.New(problem.CodeConflict, "it can't be renamed, since %s: copy it with `starling cp -r`, and then remove it with `starling rm -r`", why)
}

// MayLeave says why a directory can't be renamed out of its store. A mount follows its directory, so another user's job
// would work in the new place.
func (svc *Service) MayLeave(caller identity.Caller, from ivoa.Stored) error {
	if from.Store == ivoa.StoreHome && svc.configured(from.Store) == nil {
		return nil
	}
	job, err := svc.mounting(func(job *store.Session, at ivoa.Stored) bool {
		sameStore := at.Store == from.Store && (at.Store != ivoa.StoreProposal || caller.Proposal == "" || string(job.Owners.Proposal.ID) == caller.Proposal)
		return sameStore && string(job.Owners.User.ID) != caller.User && tree.Within(strings.TrimSuffix(at.Path, "/"), strings.TrimSuffix(from.Path, "/"))
	})
	if job != nil {
		return problem.New(problem.CodeConflict, "%s can't leave its store while a job of another user has it mounted: wait, or copy it with `starling cp -r`", quoted(from.Path))
	}
	return err
}

// Rename gives a file, a link or a directory another name: in its store, or in another on the same file system. It replaces
// a file or an empty directory, and makes the directories above.
func Rename(ctx context.Context, from, to Place) error {
	switch source := from.Store.(type) {
	case *Tree:
		if target, is := to.Store.(*Tree); is {
			return source.rename(ctx, from.bare(), target, to.bare())
		}
	case *remoteTree:
		if target, is := to.Store.(*remoteTree); is {
			return source.do(ctx, "rename", treeArgs{Path: from.bare(), OtherHome: target.home, Other: to.bare()}, nil)
		}
	}
	_, fromBucket := from.Store.(*Bucket)
	if _, toBucket := to.Store.(*Bucket); fromBucket || toBucket {
		return cannotRename("a bucket can't do that")
	}
	return cannotRename("this site's homes and stores belong to different accounts")
}

func (t *Tree) rename(ctx context.Context, from string, to *Tree, at string) error {
	across := t.Dir != to.Dir
	switch {
	case t.ReadOnly || to.ReadOnly:
		return errReadOnly
	case from == "" || at == "":
		return problem.New(problem.CodeInvalid, "a store itself can't be renamed or replaced; name what is in it")
	case across && to.Take == nil && !to.mountable: // set-user-ID bits would come along, and so would jobs that have it mounted
		return cannotRename("that store takes only copies")
	}
	source, err := t.entryPath(from, false)
	if err != nil {
		return err
	}
	if across {
		if err := to.makeRoom(ctx, t, source); err != nil {
			return err
		}
	}
	target, err := to.entryPath(at, true)
	if err == nil {
		err = tree.Rename(t.Dir, source, to.Dir, target)
	}
	for _, home := range []*Tree{t, to} {
		if home.changed != nil {
			home.changed()
		}
	}
	switch {
	case errors.Is(err, unix.EXDEV):
		return cannotRename("the two places are on different file systems")
	case errors.Is(err, unix.ENOTEMPTY), errors.Is(err, unix.EEXIST):
		return problem.New(problem.CodeConflict, "%s is a directory that isn't empty", quoted(at))
	case errors.Is(err, unix.EISDIR), errors.Is(err, unix.ENOTDIR):
		return problem.New(problem.CodeConflict, "%s exists, and a file and a directory can't replace each other", quoted(at))
	case errors.Is(err, unix.EINVAL):
		return problem.New(problem.CodeInvalid, "%s can't be moved into itself", quoted(from))
	}
	return failure(at, err)
}

// entryPath resolves the links above the last name of a path. That must exist, unless create has its directory made.
func (t *Tree) entryPath(at string, create bool) (real string, err error) {
	err = t.in(at, func(root *os.Root, name string) (err error) {
		if create {
			err = t.mkdirAll(root, path.Dir(name))
		} else {
			_, err = root.Lstat(name)
		}
		if err != nil {
			return err
		}
		if real, err = t.resolve(root, path.Dir(name)); err != nil {
			return err
		}
		real = tree.Join(real, path.Base(name))
		return checkPath(real)
	})
	return real, err
}

// makeRoom says why a home can't take what another tree has at a path.
func (t *Tree) makeRoom(ctx context.Context, from *Tree, name string) error {
	if t.Take == nil || t.large {
		return t.admit(ctx)
	}
	used, err := from.weigh(ctx, name)
	if err != nil {
		return failure(name, err)
	}
	if err := t.Take(used.bytes, 0); err != nil {
		return err
	}
	if err = t.takeEntries(used.entries); err != nil {
		t.count(-used.bytes)
	}
	return err
}
