package stageout

import (
	"context"
	"errors"
	"io"

	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/filestore"
	"starling/node/problem"
)

// TakeResult writes a file that another node sends into a store of this one, for the owner of
// the session whose result it is. Nodes of older releases send all results this way.
func (svc *Service) TakeResult(ctx context.Context, peer identity.NodeName, f fanout.Result, body io.Reader) error {
	place, err := svc.openForPeer(ctx, peer, fanout.Batch{Hold: f.Hold, Store: f.Store})
	if err == nil {
		err = place.Write(ctx, f.Path, body, f.Bytes)
	}
	return forPeer(err)
}

// TakeBatch is TakeResult for a tar archive of results.
func (svc *Service) TakeBatch(ctx context.Context, peer identity.NodeName, b fanout.Batch, archive io.Reader) error {
	place, err := svc.openForPeer(ctx, peer, b)
	if err == nil {
		err = place.Unpack(ctx, filestore.Batch{Dir: b.Dir, Resume: resumeOf(b)}, archive)
	}
	return forPeer(err)
}

// StoreAbility tells another node what a store of this one takes.
func (svc *Service) StoreAbility(ctx context.Context, peer identity.NodeName, b fanout.Batch) (fanout.Ability, error) {
	place, err := svc.openForPeer(ctx, peer, b)
	if err != nil {
		return fanout.Ability{}, forPeer(err)
	}
	return place.Ability(resumeOf(b)), nil
}

// resumeOf names a transfer by its hold too, so that no session goes on with another's part.
func resumeOf(b fanout.Batch) filestore.Resume {
	if b.File == "" {
		return filestore.Resume{}
	}
	return filestore.Resume{Transfer: b.Hold + "\x00" + b.File, SHA256: b.SHA256, Offset: b.Offset}
}

// openForPeer opens the store of a batch for a session that another node has.
func (svc *Service) openForPeer(ctx context.Context, peer identity.NodeName, b fanout.Batch) (*filestore.PeerStore, error) {
	hold, err := svc.record.PendingHold(ctx, peer, b.Hold)
	if err != nil {
		return nil, err
	}
	return svc.stores.OpenForPeer(ctx, filestore.Pass{Hold: hold, Grant: b.Grant}, b.Store, filestore.ToWrite)
}

func forPeer(err error) error {
	var told *problem.Problem
	if errors.As(err, &told) {
		return &fanout.Unstored{Said: told.Detail, Passing: told.Code == problem.CodeUnavailable, After: told.RetryAfter}
	}
	return err
}
