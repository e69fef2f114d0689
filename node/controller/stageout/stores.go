package stageout

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/data/tree"
	"starling/node/filestore"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
)

type storeName struct {
	node  identity.NodeName
	store string
}

// target is a store of any node to which a round sends results.
type target struct {
	storeName
	fanout.Ability
	local   filestore.Store // nil: it is another node's
	grant   string          // of that node
	refusal error           // why it takes nothing
}

// stored returns the place in a store that a location names, if it does.
func (s *sender) stored(location ivoa.Location) (at ivoa.Stored, stored bool, err error) {
	if err := location.Err(); err != nil {
		return at, true, problem.New(problem.CodeInvalid, "%.300s: %v", location, err)
	}
	at, stored = location.Stored()
	if !stored {
		at, stored = s.stores.OfBucket(location)
	}
	return at, stored, nil
}

// aim finds the store to which an item is sent, if it is sent to one.
func (s *sender) aim(ctx context.Context, it *item) error {
	at, stored, err := s.stored(it.Location)
	if err != nil || !stored {
		return err
	}
	if it.target, err = s.targetOf(ctx, at); err != nil {
		return err
	}
	it.path = strings.TrimSuffix(at.Path, "/")
	it.dir, _ = tree.Split(it.path)
	if !it.root.IsZero() {
		if root, _, err := s.stored(it.root); err == nil && root.Store == at.Store {
			it.dir = strings.TrimSuffix(root.Path, "/")
		}
	}
	if it.Kind == tree.File && at.Directory() {
		return problem.New(problem.CodeInvalid, "%s names a directory; a file's name has no slash at its end", it.Location)
	}
	return it.target.refusal
}

// targetOf opens a store, or asks its node about it, once in a round. The error is one that passes.
func (s *sender) targetOf(ctx context.Context, at ivoa.Stored) (*target, error) {
	name := storeName{identity.NodeName(at.Node), at.Store}
	if t := s.targets[name]; t != nil {
		return t, nil
	}
	t := &target{storeName: name}
	switch {
	case name.node == s.Name:
		if t.local, t.refusal = s.stores.OpenFor(s.session, at, filestore.ToWrite); t.refusal == nil {
			t.Ability = filestore.AbilityOf(t.local, filestore.Resume{})
		}
	case s.Network == nil:
		t.refusal = problem.New(problem.CodeNotFound, "there is no node %s in this federation", at.Node)
	default:
		if err := s.recorded(ctx); err != nil { // the other node looks the session up there
			return nil, err
		}
		t.refusal = s.openRemote(ctx, t)
	}
	if t.refusal != nil && passing(t.refusal) {
		return nil, t.refusal
	}
	s.targets[name] = t
	return t, nil
}

// openRemote finds the grant for a store of another node, and what that store takes.
func (s *sender) openRemote(ctx context.Context, t *target) error {
	request, err := s.RequestOf(s.session)
	if err != nil {
		return err
	}
	places := slices.DeleteFunc(filestore.PlacesOf(request), func(p fanout.Place) bool {
		at := p.At()
		return p.Use != fanout.Write || t.storeName != storeName{identity.NodeName(at.Node), at.Store}
	})
	ctx, cancel := context.WithTimeout(ctx, stall)
	defer cancel()
	return peerError(ctx, t.node, s.stores.WithGrant(ctx, s.session, t.node, places, func(grant string) (err error) {
		t.grant = grant
		t.Ability, err = s.Network.StoreAbility(ctx, t.node, s.batchFor(t, ""))
		return err
	}))
}

func (s *sender) batchFor(t *target, dir string) fanout.Batch {
	return fanout.Batch{Hold: string(store.HoldOf(s.session)), Grant: t.grant, Store: t.store, Dir: dir}
}

func (s *sender) askAbility(ctx context.Context, t *target, b fanout.Batch) (fanout.Ability, error) {
	ctx, cancel := context.WithTimeout(ctx, stall)
	defer cancel()
	ability, err := s.Network.StoreAbility(ctx, t.node, b)
	return ability, peerError(ctx, t.node, err)
}

// sendArchive sends the items of a batch that can be sent.
func (s *sender) sendArchive(ctx context.Context, items []*item) error {
	items = slices.DeleteFunc(slices.Clone(items), func(it *item) bool { return it.err != nil })
	if len(items) == 0 {
		return nil
	}
	first := items[0]
	ctx, cancel := s.patiently(ctx, placeOf(first.Location))
	defer cancel()
	t, b := first.target, s.batchFor(first.target, first.dir)
	if t.local == nil && t.Links && first.Size >= minResumed && first.SHA256 != "" {
		b.File, b.SHA256 = first.path, first.SHA256
		ability, err := s.askAbility(ctx, t, b)
		if err != nil {
			return err
		}
		b.Offset = min(max(ability.Received, 0), first.Size)
	}
	a, err := archiveOf(items, b.Offset, s.results.Open)
	if err != nil {
		return err
	}
	if t.local != nil {
		err = t.local.Unpack(ctx, filestore.Batch{Dir: b.Dir}, a)
		return cmp.Or(a.close(), err)
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	a.watchedBy(stop)
	err = peerError(ctx, t.node, s.Network.SendBatch(ctx, t.node, b, a, a.content.Size()))
	return cmp.Or(a.close(), err)
}

// sendFile sends one file to a node of an older release, which takes nothing else.
func (s *sender) sendFile(ctx context.Context, it *item, f source) error {
	if it.Kind == tree.Directory {
		return errNoDirectories
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	body, err := f.body(stop)
	if err != nil {
		return err
	}
	defer body.Close()
	return peerError(ctx, it.target.node, s.Network.SendResult(ctx, it.target.node, fanout.Result{
		Hold: string(store.HoldOf(s.session)), Store: it.target.store, Path: it.path, Bytes: f.Size,
	}, body))
}

// peerError says what an error of another node means.
func peerError(ctx context.Context, node identity.NodeName, err error) error {
	var refused *fanout.Unstored
	switch {
	case err == nil:
		return nil
	case errors.As(err, new(fanout.Final)):
		return problem.New(problem.CodeForbidden, "%v", err)
	case !errors.As(err, &refused):
		return unsent(ctx, "node "+string(node), err)
	case refused.Passing:
		return &problem.Problem{Code: problem.CodeUnavailable, Detail: refused.Error(), RetryAfter: refused.After}
	}
	return problem.New(problem.CodeForbidden, "%v", refused)
}

// recorded waits until the record has the session's hold, but not for ever: meanwhile the results
// of others could be sent.
func (svc *Service) recorded(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, site.RecordPatience)
	defer cancel()
	if err := svc.Barrier(ctx); err != nil {
		return problem.New(problem.CodeUnavailable, "the federation's record can't be reached: %v", err)
	}
	return nil
}
