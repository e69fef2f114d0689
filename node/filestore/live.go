package filestore

import (
	"context"
	"os"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/problem"
	"starling/node/store"
)

// Mount says where a directory lies that is to be mounted live, for a session on behalf of its
// owners. One of a home is made, if need be.
func (svc *Service) Mount(ctx context.Context, session *store.Session, at ivoa.Stored) (despatch.Live, error) {
	s, err := svc.OpenFor(session, at, ToMount)
	if err != nil {
		return despatch.Live{}, err
	}
	t, ok := s.(*Tree)
	if !ok {
		return despatch.Live{}, problem.New(problem.CodeForbidden, "store %s of node %s is no directory, and can't be mounted", at.Store, at.Node)
	}
	if err := t.MakeDirectory(ctx, at.Path); err != nil {
		return despatch.Live{}, err
	}
	live := despatch.Live{Location: at.Location(), Root: t.Dir, Path: at.Path}
	if t.Take == nil { // no home
		return live, nil
	}
	if err := t.Take(0, 0); err != nil {
		return despatch.Live{}, err
	}
	if svc.node.Shared.Directory == "" { // else it may hold terabytes, and the file system limits it
		live.Limit = t.Quota
	} else if os.Geteuid() != 0 || session.Kind == ivoa.KindProcess { // only root's containers run as other users
		return live, nil
	}
	return live, t.open(at.Path)
}

// open lets programs write in a directory, whatever user of this machine they are. Nobody else
// comes there, since the homes are closed.
func (t *Tree) open(at string) error {
	return t.in(at, func(root *os.Root, name string) error { return root.Chmod(name, 0o777) })
}
