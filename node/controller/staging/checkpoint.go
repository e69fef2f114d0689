package staging

import (
	"context"
	"errors"
	"io"
	"maps"
	"sync"
	"time"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/broker/dispatch"
	"starling/node/data/blob"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/node/worker"
)

// A checkpoint is an archive that is kept as an upload of its session's user. So it counts against her quota, and
// another node borrows it like any upload.

// checkpoints tracks the archives that sessions have released. One that a crash leaves behind expires like any upload.
type checkpoints struct {
	// adopting is held to make an archive a session's checkpoint, and exclusively to remove archives: sessions with
	// equal checkpoints share one file.
	adopting sync.RWMutex

	releasing sync.Mutex
	released  map[blob.File]bool
	remover   *worker.Worker[struct{}]
}

// SaveCheckpoint takes a piece of the checkpoint of an attempt, and says how much of it is there. With its last
// byte it replaces the session's previous checkpoint.
func (svc *Service) SaveCheckpoint(ctx context.Context, caller identity.Caller, ref identity.UUID, fence uint64, piece despatch.Piece, body io.Reader) (despatch.Received, error) {
	s, done, err := dispatch.Uploading(ctx, svc.dispatch, caller, ref, fence)
	if err != nil {
		return despatch.Received{}, err
	}
	defer done()
	if svc.node.UserFiles == nil {
		return despatch.Received{}, errNoFiles
	}
	user := string(s.Owners.User.ID)
	have, err := svc.put(user, piece, body)
	if errors.Is(err, blob.ErrFull) { // final, since an urgent job may be waiting for the machine
		return have, problem.OfNode(problem.CodeTooLarge, "has no space for more uploads (userFiles.space)")
	}
	if err != nil || have.Bytes < piece.Bytes {
		return have, svc.refusal(err)
	}
	file := blob.OfUser(user, piece.SHA256)
	svc.confirm(file)
	svc.adopting.RLock()
	defer svc.adopting.RUnlock()
	var found bool
	if piece.Bytes, found = svc.node.UserFiles.Touch(file, piece.SHA256); !found {
		return despatch.Received{}, nil // removed this moment: the executor sends it again
	}
	return have, dispatch.SetCheckpoint(ctx, svc.dispatch, caller, ref, fence, piece)
}

// openCheckpoint opens a session's checkpoint, after fetching it from another node if need be.
func (svc *Service) openCheckpoint(ctx context.Context, s *store.Session) (*File, error) {
	f, found := s.Checkpoint.Upload()
	if !found {
		return nil, problem.New(problem.CodeNotFound, "this job has no checkpoint")
	}
	file, err := svc.openSent(ctx, s, f)
	if told := new(problem.Problem); errors.As(err, &told) && told.Code == problem.CodeGone && identity.NodeName(f.Node) == svc.node.Name {
		return nil, problem.New(problem.CodeGone, "its archive is missing from the disk of node %s", f.Node)
	}
	return file, err
}

// releaseCheckpoint has the archive removed that a change of a session replaces or drops, once the change is durable.
func (svc *Service) releaseCheckpoint(tx *engine.Tx, was, is *store.Session) {
	if was == nil || was.Checkpoint == is.Checkpoint || svc.node.UserFiles == nil {
		return
	}
	if is.Custody.Gone { // its new site fetches the archive from here
		return
	}
	f, found := was.Checkpoint.Upload()
	if !found {
		return
	}
	tx.OnDurable(func() {
		svc.releasing.Lock()
		defer svc.releasing.Unlock()
		svc.released[blob.OfUser(string(was.Owners.User.ID), f.SHA256)] = true
		svc.remover.Add(struct{}{})
	})
}

// removeEvery paces removals, each of which looks at all live sessions.
const removeEvery = time.Second

// RemoveCheckpoints removes the archives that sessions release, until ctx ends.
func (svc *Service) RemoveCheckpoints(ctx context.Context) { svc.remover.Run(ctx) }

// removeReleased removes the released archives that no live session needs.
func (svc *Service) removeReleased(context.Context, struct{}) error {
	svc.releasing.Lock()
	unused := maps.Clone(svc.released)
	clear(svc.released)
	svc.releasing.Unlock()

	svc.adopting.Lock()
	defer svc.adopting.Unlock()
	sums := map[string]bool{}
	for f := range unused {
		sums[f.Name] = true
	}
	svc.node.Engine.Decide(func(tx *engine.Tx) {
		for _, s := range tx.Resident() {
			for _, f := range sentFiles(s) {
				if sums[f.SHA256] {
					delete(unused, blob.OfUser(string(s.Owners.User.ID), f.SHA256))
				}
			}
		}
	})
	for f := range unused {
		// It may have been touched this moment, so any later time will do.
		if _, err := svc.node.UserFiles.Remove(f, time.Now().Add(time.Hour)); err != nil {
			svc.node.Log.Error("a checkpoint that is no longer needed can't be removed", "error", err)
		}
	}
	return nil
}
