package filestore

import (
	"context"
	"fmt"
	"os"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/data/shared"
	"starling/node/data/tree"
	"starling/node/problem"
	"starling/node/store"
)

// Mount says where a directory lies that is to be mounted live, for a session on behalf of its
// owners. It is made if it is missing, unless it was there when the session was submitted.
func (svc *Service) Mount(ctx context.Context, session *store.Session, at ivoa.Stored) (despatch.Live, error) {
	s, err := svc.OpenFor(session, at, ToMount)
	if isAsUser(err) {
		return despatch.Live{Location: at.Location().Unredacted(), Root: svc.configured(at.Store).Directory, Path: at.Path}, nil
	}
	if err != nil {
		return despatch.Live{}, err
	}
	d, ok := s.(directory)
	if !ok {
		return despatch.Live{}, problem.New(problem.CodeForbidden, "store %s of node %s is no directory, and can't be mounted", at.Store, at.Node)
	}
	if store.Existed(session.Places, at) {
		if _, err := d.Stat(ctx, at.Path); problem.Is(err, problem.CodeNotFound) {
			return despatch.Live{}, problem.New(problem.CodeNotFound, "%s", vanished(at))
		} else if err != nil {
			return despatch.Live{}, err
		}
	}
	live, err := d.mount(ctx, at.Path, session.Kind == ivoa.KindProcess)
	live.Location = at.Location().Unredacted()
	return live, err
}

// findDirectory looks for a directory that a request mounts. Mount reports any other error.
func findDirectory(ctx context.Context, s Store, p fanout.Place) fanout.Finding {
	_, err := s.Stat(ctx, p.At().Path)
	if problem.Is(err, problem.CodeNotFound) && p.Location.Existed() {
		return fanout.Finding{Absent: true, Reason: vanished(p.At())}
	}
	return fanout.Finding{Exists: err == nil}
}

func vanished(at ivoa.Stored) string {
	return fmt.Sprintf("the directory %s@%s:%s was moved or removed after the job was submitted: "+
		"put it back, or submit a new job", at.Store, at.Node, tree.Printable(at.Path))
}

func (t *Tree) mount(ctx context.Context, at string, forProcess bool) (despatch.Live, error) {
	if err := t.MakeDirectory(ctx, at); err != nil {
		return despatch.Live{}, err
	}
	live := despatch.Live{Root: t.Dir, Path: at, Inode: shared.Inode(t.Dir, at)}
	switch {
	case t.Take == nil: // no home
		return live, nil
	case t.large: // its quota was checked at the ask, and the file system limits it
		t.markUsed(at)
		if os.Geteuid() != 0 || forProcess { // only root's containers run as other users
			return live, nil
		}
	default:
		if err := t.Take(0, 0); err != nil {
			return despatch.Live{}, err
		}
		live.Limit = t.Quota
	}
	return live, t.open(at)
}

// open lets programs write in a directory, whatever user of this machine they are. Nobody else
// comes there, since the homes are closed.
func (t *Tree) open(at string) error {
	return t.in(at, func(root *os.Root, name string) error { return root.Chmod(name, 0o777) })
}

// mounting returns a running job that has a directory of this node mounted for which a condition holds; nil if there is none.
func (svc *Service) mounting(is func(*store.Session, ivoa.Stored) bool) (*store.Session, error) {
	var running []*store.Session
	if err := svc.node.Store.View(func(tx *store.Tx) error {
		return tx.LiveSessions(func(s *store.Session) error {
			if s.In(store.Executing|store.StageAborting) && s.StoreAccess.For != nil {
				running = append(running, s)
			}
			return nil
		})
	}); err != nil {
		return nil, err
	}
	for _, job := range running {
		asked, err := svc.node.RequestOf(job)
		if err != nil {
			return nil, err
		}
		for _, p := range InputsOf(asked) {
			if at := p.At(); p.Use == fanout.Mount && identity.NodeName(at.Node) == svc.node.Name && is(job, at) {
				return job, nil
			}
		}
	}
	return nil, nil
}
