package mobility

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/site"
	"starling/scheduling"
)

const (
	// page is how many sessions are read from the record at a time.
	page = 256
	// settleTime is how long a node must have been with a majority before it takes anything over. After a partition it
	// sees all the others as lost for a moment.
	settleTime = 3 * scheduling.Second
	// probeTimeout is how long a lost node has to prove that it isn't.
	probeTimeout = 2 * time.Second
	// deputyTurn is how long a session is left to one node, before the next tries too.
	deputyTurn = scheduling.Minute
)

// takeover finds new sites for the sessions of lost ones. Each session has one living node that does so.
type takeover struct {
	*Service
	connected scheduling.Instant                         // since when the log has a leader; 0: it has none
	missing   map[identity.NodeName]scheduling.Instant   // since when nodes are unreachable
	orphaned  map[accounting.NodeName]scheduling.Instant // since when lost custodians have had sessions
	removals  []accounting.NodeName                      // those on record
	handled   []identity.NodeName                        // the removed nodes of the last round
	tried     retries
}

// Removed has the sessions of a node taken over at once, since an operator has taken it out for good.
func (svc *Service) Removed(tx *engine.Tx, node identity.NodeName) {
	if !feature.Witnesses.In(svc.Record.SharedVersion()) {
		svc.removed.Store(node, true)
		return
	}
	tx.Record(accounting.RecordRemoval{Site: accounting.NodeName(node)})
}

// look goes on while other nodes have sessions, since no command says that one has fallen silent.
func (t *takeover) look(ctx context.Context) (again bool, err error) {
	var custodians []accounting.NodeName
	if err := t.Record.View(ctx, func(view accounting.View) error {
		custodians, t.removals = ledger.Custodians(view), ledger.Removed(view)
		return nil
	}); err != nil {
		return false, err
	}
	if !slices.ContainsFunc(custodians, func(node accounting.NodeName) bool { return node != accounting.NodeName(t.Name) }) {
		*t = takeover{Service: t.Service} // what it has observed would be stale by the next round
		return false, nil
	}
	now := t.Now()
	if t.Record.Status().Leader == "" {
		t.connected = 0
		return true, nil
	}
	if t.connected = cmp.Or(t.connected, now); now.Sub(t.connected) < settleTime {
		return true, nil
	}
	if t.tried == nil {
		t.tried, t.missing = retries{}, map[identity.NodeName]scheduling.Instant{}
		t.orphaned = map[accounting.NodeName]scheduling.Instant{}
	}
	maps.DeleteFunc(t.orphaned, func(node accounting.NodeName, _ scheduling.Instant) bool { return !slices.Contains(custodians, node) })
	maps.DeleteFunc(t.tried, func(_ identity.UUID, r retry) bool { return now.Sub(r.at) > lastRetry })
	maps.DeleteFunc(t.missing, func(node identity.NodeName, _ scheduling.Instant) bool { return t.Peer(node).Alive })
	removed := slices.DeleteFunc(slices.Sorted(maps.Keys(t.missing)), func(node identity.NodeName) bool { return !t.isRemoved(node) })
	if !slices.Equal(removed, t.handled) { // sessions that can't move fail now, not at their next try
		t.handled, t.tried = removed, retries{}
	}
	for _, node := range custodians {
		if node != "" && !t.lost(identity.NodeName(node)) {
			delete(t.orphaned, node)
			continue
		}
		t.orphaned[node] = cmp.Or(t.orphaned[node], now)
		if err := t.takeFrom(ctx, node); err != nil {
			return false, err
		}
	}
	return true, nil
}

// lost reports whether a node has been unreachable for sessions.takeover, or was taken out.
func (t *takeover) lost(node identity.NodeName) bool {
	peer := t.Peer(node)
	if peer.Alive {
		t.removed.Delete(node)
		return false
	}
	since := t.Now()
	if !peer.Since.IsZero() {
		since = scheduling.InstantOf(peer.Since)
	}
	t.missing[node] = cmp.Or(t.missing[node], since)
	return t.isRemoved(node) || t.Now().Sub(t.missing[node]) >= scheduling.SpanOf(t.Sessions.Takeover)
}

func (t *takeover) isRemoved(node identity.NodeName) bool {
	return slices.Contains(t.removals, accounting.NodeName(node)) || t.removedHere(node)
}

func (t *takeover) removedHere(node identity.NodeName) bool {
	_, removed := t.removed.Load(node)
	return removed
}

// takeFrom goes through the sessions of a custodian, the oldest first.
func (t *takeover) takeFrom(ctx context.Context, custodian accounting.NodeName) error {
	for after := (ledger.Page{Limit: page}); ; {
		var ids [][16]byte
		if err := t.Record.View(ctx, func(view accounting.View) error {
			ids = ledger.InCustodyOf(view, custodian, after)
			return nil
		}); err != nil || len(ids) == 0 {
			return err
		}
		after.After = ids[len(ids)-1]
		living, confirmed := slices.Sorted(slices.Values(t.Living())), map[identity.NodeName]bool{}
		ids = slices.DeleteFunc(ids, func(id [16]byte) bool {
			isTaker := t.isTaker(id, custodian, living)
			if !isTaker && custodian != "" { // without one, it is on its way between two sites
				t.NotNow(site.Mobility, id, "another site is to take it over")
			}
			return !isTaker || t.Now() < t.tried[id].at
		})
		for some := range slices.Chunk(ids, t.maxMoving()) {
			if err := t.takeOver(ctx, some, confirmed); err != nil {
				return err
			}
		}
	}
}

// isTaker reports whether this node is to place a session. The node that it falls to may gossip and yet be unable to
// write to the log, so after a while the others take turns as its deputy.
func (t *takeover) isTaker(id [16]byte, custodian accounting.NodeName, living []identity.NodeName) bool {
	now := t.Now()
	deputy := living[int(now.Sub(0)/deputyTurn)%len(living)]
	isOverdue := now.Sub(t.orphaned[custodian]) >= deputyTurn
	return site.Rendezvous(id[:], living) == t.Name || isOverdue && deputy == t.Name || t.removedHere(identity.NodeName(custodian))
}

// takeOver places those of some sessions whose node is lost. confirmed remembers which nodes really are.
func (t *takeover) takeOver(ctx context.Context, ids [][16]byte, confirmed map[identity.NodeName]bool) error {
	var orphans []orphan
	for _, id := range ids {
		err := t.EvenIfQuarantined(ctx, id, func(ctx context.Context) error {
			o, err := t.orphanOf(ctx, id, confirmed)
			if o != nil {
				orphans = append(orphans, *o)
			}
			return err
		})
		if errors.Is(err, site.ErrPanicked) {
			t.tried.due(id, t.tried[id].epoch, t.Now()) // so that it backs off
		} else if err != nil {
			return err
		}
	}
	return t.place(ctx, t.tried, orphans...)
}

// orphanOf returns a session that is to be placed now, or nil. Of one that can never move, it records why.
func (t *takeover) orphanOf(ctx context.Context, id identity.UUID, confirmed map[identity.NodeName]bool) (*orphan, error) {
	k, err := t.Kept(ctx, id)
	if k == nil || k.Closed != "" {
		return nil, err
	}
	node := identity.NodeName(k.Custodian())
	if cause := t.whyNotYet(ctx, k); cause != "" {
		t.NotNow(site.Mobility, id, cause)
		return nil, nil
	}
	if !t.tried.due(id, k.Epoch, t.Now()) {
		return nil, nil
	}
	if _, known := confirmed[node]; !known {
		confirmed[node] = t.confirm(ctx, node)
	}
	reason := string(node) + " is unreachable since " + ivoa.FormatInstant(t.missing[node].Time())
	if t.isRemoved(node) {
		reason = string(node) + " was taken out of the federation"
	}
	switch why, err := t.stays(ctx, k); {
	case err != nil:
		return nil, err
	case !confirmed[node]:
		t.NotNow(site.Mobility, id, "its site answers, or this one has no majority")
		return nil, nil
	case why != "" && t.isRemoved(node):
		return nil, t.record(ctx, t.failure(k, reason+", and "+why))
	case why != "":
		t.NotNow(site.Mobility, id, "it can't leave its lost site")
		return nil, t.note(ctx, k, why, false, t.tried)
	}
	return &orphan{k, node, reason, t.isRemoved(node)}, nil
}

// whyNotYet is "" if a session may be taken over.
func (t *takeover) whyNotYet(ctx context.Context, k *site.Kept) string {
	switch {
	case !t.lost(identity.NodeName(k.Custodian())):
		return "the site that has it, or is to get it, isn't lost"
	case t.awaitsArray(ctx, k):
		return "its array is taken over first"
	case !t.witnessed(ctx, k):
		return "no second site has reported its site as silent"
	}
	return ""
}

// awaitsArray reports whether a run's array has yet to be taken from the same node. If that node returned in between, the
// array would go on counting the run's superseded end.
func (t *takeover) awaitsArray(ctx context.Context, run *site.Kept) bool {
	if run.RunOf == "" {
		return false
	}
	array, _ := t.Kept(ctx, run.Described.Part.Of)
	return array != nil && array.Custodian() == run.Custodian() && array.Closed == "" && array.Note == "" // a note says why it stays
}

// witnessed reports whether the record has a second site's word that a session's node is silent, or needs none.
func (t *takeover) witnessed(ctx context.Context, k *site.Kept) bool {
	return t.MaySend(ctx, accounting.MoveSession{Session: k.Session, Epoch: k.Epoch}) == nil
}

// confirm checks that a node doesn't answer, whatever gossip says, and that this one is with the majority. A node of a
// minority would otherwise store moves that take effect when it is back.
func (t *takeover) confirm(ctx context.Context, node identity.NodeName) bool {
	if !t.isRemoved(node) && t.responds(ctx, node) {
		return false
	}
	majority, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	return t.Strong(majority) == nil
}

// stays says why a session can never leave its lost node; "" if it can.
func (svc *Service) stays(ctx context.Context, k *site.Kept) (why string, err error) {
	switch {
	case k.Origin == nil || k.Described.Custody.Fixed != "":
		return k.Described.Custody.Fixed, nil
	case k.Described.NoRestart: // a site that is only cut off may be running it, or starting its runs
		return noRestart, nil
	}
	err = svc.Record.View(ctx, func(view accounting.View) error {
		charged, err := isCharged(view, k)
		if charged {
			why = "it has run, and its results are at " + string(k.Node)
		}
		return err
	})
	return why, err
}
