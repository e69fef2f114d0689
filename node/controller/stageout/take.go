package stageout

import (
	"context"
	"errors"
	"io"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/filestore"
	"starling/node/problem"
)

// TakeResult writes a file that another node sends into a store of this one, for the owner of
// the session whose result it is. Nodes of older releases send all results this way.
func (svc *Service) TakeResult(ctx context.Context, peer identity.NodeName, f fanout.Result, body io.Reader) error {
	place, err := svc.openForPeer(ctx, peer, f.Hold, f.Store)
	if err == nil {
		_, err = place.Write(ctx, f.Path, body, f.Bytes)
	}
	return forPeer(err)
}

// TakeBatch is TakeResult for a tar archive of results.
func (svc *Service) TakeBatch(ctx context.Context, peer identity.NodeName, b fanout.Batch, archive io.Reader) error {
	place, err := svc.openForPeer(ctx, peer, b.Hold, b.Store)
	if err == nil {
		err = place.Unpack(ctx, filestore.Batch{Dir: b.Dir, Resume: resumeOf(b)}, archive)
	}
	return forPeer(err)
}

// StoreAbility tells another node what a store of this one takes.
func (svc *Service) StoreAbility(ctx context.Context, peer identity.NodeName, b fanout.Batch) (fanout.Ability, error) {
	place, err := svc.openForPeer(ctx, peer, b.Hold, b.Store)
	if err != nil {
		return fanout.Ability{}, forPeer(err)
	}
	return abilityOf(place, resumeOf(b)), nil
}

func abilityOf(place filestore.Store, r filestore.Resume) fanout.Ability {
	if t, ok := place.(*filestore.Tree); ok {
		return fanout.Ability{Batches: true, Links: true, Received: t.Received(r)}
	}
	return fanout.Ability{Batches: true}
}

// resumeOf names a transfer by its hold too, so that no session goes on with another's part.
func resumeOf(b fanout.Batch) filestore.Resume {
	if b.File == "" {
		return filestore.Resume{}
	}
	return filestore.Resume{Transfer: b.Hold + "\x00" + b.File, SHA256: b.SHA256, Offset: b.Offset}
}

// openForPeer opens a store for the owner of a session that another node has.
func (svc *Service) openForPeer(ctx context.Context, peer identity.NodeName, hold, store string) (filestore.Store, error) {
	owners, err := svc.record.Holder(ctx, peer, hold)
	if err != nil {
		return nil, err
	}
	return svc.stores.OpenFor(owners, ivoa.Stored{Node: string(svc.Name), Store: store}, filestore.ToWrite)
}

func forPeer(err error) error {
	var told *problem.Problem
	if errors.As(err, &told) {
		return &fanout.Unstored{Said: told.Detail, Passing: told.Code == problem.CodeUnavailable, After: told.RetryAfter}
	}
	return err
}
