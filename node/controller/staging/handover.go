package staging

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/ivoa"
	"starling/federation/backoff"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/data/blob"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
)

const (
	// handoverTimeout leaves time for the rest of `starling leave` before its client gives up.
	handoverTimeout = 15 * time.Second
	// handoverCallTimeout keeps a node that hangs from using all of that.
	handoverCallTimeout = 5 * time.Second
	handoverPause       = 250 * time.Millisecond
)

// HandOverUploads has other nodes fetch the uploads that this one has for their sessions, before it leaves. It waits a
// while for both copies, and returns how many sessions would be left without any. One is enough for a keeper to finish later.
func (svc *Service) HandOverUploads(ctx context.Context) (stranded int, err error) {
	if svc.node.Network == nil || svc.node.UserFiles == nil {
		return 0, nil
	}
	limited, cancel := context.WithTimeout(ctx, handoverTimeout)
	defer cancel()
	svc.awaitPeersRecords(limited)
	stale := svc.node.Strong(limited)
	pending, err := svc.dependents(ctx)
	if err != nil || len(pending) == 0 {
		return 0, err
	}
	if stale != nil {
		return 0, fmt.Errorf("its uploads can't be handed over without a majority of the voters (starling nodes shows who is there): %w", stale)
	}
	uncopied := maps.Clone(pending)
	for isFirst := true; ; isFirst = false {
		holders, err := svc.otherHolders(ctx, pending)
		if err != nil {
			return 0, err
		}
		copies := svc.countCopies(limited, holders)
		for id := range pending {
			nodes, isLive := holders[id]
			if copies[id] > 0 || !isLive {
				delete(uncopied, id)
			}
			if copies[id] == len(nodes) && !isFirst { // the first round has the new keepers chosen
				delete(pending, id)
			}
		}
		if len(pending) == 0 || !backoff.Sleep(limited, handoverPause) || svc.node.Strong(limited) != nil {
			return len(uncopied), nil
		}
	}
}

// awaitPeersRecords waits until the record has the sessions that other nodes have accepted a moment ago.
func (svc *Service) awaitPeersRecords(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, handoverCallTimeout)
	defer cancel()
	var calls worker.Group
	for _, node := range svc.node.Living()[1:] {
		calls.Go(func() { _, _ = svc.node.Network.HandOver(ctx, node, nil) }) // one that is stuck keeps no node from leaving
	}
	calls.Wait()
}

// dependents returns the sessions of other nodes that may get uploads from this one.
func (svc *Service) dependents(ctx context.Context) (map[identity.UUID]bool, error) {
	var custodians []accounting.NodeName
	if err := svc.node.Record.View(ctx, func(view accounting.View) error {
		custodians = ledger.Custodians(view)
		return nil
	}); err != nil {
		return nil, err
	}
	self, found := accounting.NodeName(svc.node.Name), map[identity.UUID]bool{}
	for _, node := range slices.DeleteFunc(custodians, func(node accounting.NodeName) bool { return node == self }) {
		isAlive := svc.node.Peer(identity.NodeName(node)).Alive
		if err := svc.eachKept(ctx, ledger.InCustodyOf, node, func(k *site.Kept) {
			isSource := func(f ivoa.SentFile) bool {
				if f.Node != string(self) && !slices.Contains(k.Keepers, self) {
					return false
				}
				_, isHere := svc.node.UserFiles.Touch(blob.OfUser(string(k.Owners.User.ID), f.SHA256), f.SHA256)
				return isHere
			}
			// A session without keepers can't move, and nobody knows what its lost node has.
			if k.Closed == "" && (isAlive || len(k.Keepers) > 0) && slices.ContainsFunc(store.SentFiles(k.Described), isSource) {
				found[k.Described.ID] = true
			}
		}); err != nil {
			return nil, err
		}
	}
	return found, nil
}

// holdersOf lists the nodes that are to have a session's uploads.
func holdersOf(k *site.Kept) []accounting.NodeName {
	nodes := append([]accounting.NodeName{k.Custodian()}, k.Keepers...)
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// otherHolders returns the living holders but this node, of those sessions that haven't ended.
func (svc *Service) otherHolders(ctx context.Context, sessions map[identity.UUID]bool) (map[identity.UUID][]accounting.NodeName, error) {
	others, holders := svc.node.Living()[1:], map[identity.UUID][]accounting.NodeName{}
	for id := range sessions {
		k, err := svc.node.Kept(ctx, id)
		if err != nil {
			return nil, err
		}
		if k != nil && k.Closed == "" {
			holders[id] = slices.DeleteFunc(holdersOf(k), func(node accounting.NodeName) bool { return !slices.Contains(others, identity.NodeName(node)) })
		}
	}
	return holders, nil
}

// countCopies asks the holders to fetch what they lack, and returns how many of them have all of each session's uploads.
func (svc *Service) countCopies(ctx context.Context, holders map[identity.UUID][]accounting.NodeName) map[identity.UUID]int {
	ctx, cancel := context.WithTimeout(ctx, handoverCallTimeout)
	defer cancel()
	byNode := map[accounting.NodeName][]identity.UUID{}
	for id, nodes := range holders {
		for _, node := range nodes {
			byNode[node] = append(byNode[node], id)
		}
	}
	var calls worker.Group
	var mu sync.Mutex
	copies := map[identity.UUID]int{}
	for node, sessions := range byNode {
		for some := range slices.Chunk(sessions, fanout.MaxHandover) {
			calls.Go(func() {
				lacking, err := svc.node.Network.HandOver(ctx, identity.NodeName(node), some)
				mu.Lock()
				defer mu.Unlock()
				for _, id := range some {
					if err == nil && !slices.Contains(lacking, id) {
						copies[id]++
					}
				}
			})
		}
	}
	calls.Wait()
	return copies
}

// TakeUploads answers HandOverUploads of a peer. It gives this node's sessions another keeper than the peer, begins to
// fetch the uploads that this node is to have, and returns the sessions of which it lacks some. It answers once the
// record has all sessions that this node has accepted.
func (svc *Service) TakeUploads(ctx context.Context, peer identity.NodeName, sessions []identity.UUID) (lacking []identity.UUID, err error) {
	if svc.node.UserFiles == nil {
		return sessions, nil
	}
	if err := errors.Join(svc.node.Barrier(ctx), svc.node.Strong(ctx)); err != nil {
		return nil, err
	}
	var own []*site.Kept
	for _, id := range sessions {
		k, replacesPeer := svc.heldHere(ctx, peer, id)
		if replacesPeer {
			own = append(own, k)
		}
		if k == nil || svc.fetchUploads(k.Described) {
			lacking = append(lacking, id)
		}
	}
	return lacking, svc.replaceKeeper(ctx, peer, own)
}

// fetchUploads queues those of a session's uploads that aren't here, and reports whether there may be any.
func (svc *Service) fetchUploads(s *store.Session) (missing bool) {
	if svc.fetchMissing(svc.transfersOf(s, store.SentFiles(s))) {
		return true
	}
	files, err := svc.listedFiles(s)
	return svc.fetchMissing(svc.transfersOf(s, files)) || err != nil
}
