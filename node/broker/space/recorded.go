package space

import (
	"context"
	"encoding/json/v2"
	"slices"
	"sync"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// The references of jobs at other sites are read from their descriptions in the record. The record has no index of
// them.

const (
	// scanEvery is how often all jobs in the record are read again, unless results expire sooner.
	scanEvery = 10 * time.Minute
	// RecordLag is how long after its offer a job is taken to be in the record.
	RecordLag = time.Hour
	// scanPage bounds one read of the record.
	scanPage = 1000
)

// known is what has been read of the record and of ended sessions. It has a lock of its own, since no transaction
// depends on it. Its holder never waits for the engine.
type known struct {
	mu       sync.Mutex
	recorded references
	seen     map[identity.UUID]int // the jobs in custody, with the last scan that has read each
	scans    int
	scanned  scheduling.Instant // when the last full scan began

	reruns map[identity.UUID]map[identity.UUID]bool // by the arrays whose runs they keep
	// The outcomes from the id endedFrom on were read, at endedAt. That is 0 before the first time.
	endedFrom identity.UUID
	endedAt   scheduling.Instant
}

// recentFrom is the first id of the jobs that may have reached the record since a time.
func recentFrom(since scheduling.Instant) identity.UUID {
	return store.FirstID(max(since.Add(-scheduling.SpanOf(RecordLag)), 1))
}

// lister is ledger.InCustodyOf or ledger.EndedAt.
type lister func(accounting.View, accounting.NodeName, ledger.Page) [][16]byte

// scan calls visit with the jobs of all sites, from one on.
func (svc *Service) scan(
	ctx context.Context, list lister, from identity.UUID, visit func(accounting.View, identity.UUID) error,
) error {
	if svc.Network == nil {
		return nil
	}
	for _, node := range append(slices.Clone(svc.Record.Sites()), "") {
		for page, more := (ledger.Page{After: from, Limit: scanPage}), true; more; {
			if err := svc.Record.View(ctx, func(view accounting.View) error {
				ids := list(view, node, page)
				for _, page.After = range ids {
					if err := visit(view, page.After); err != nil {
						return err
					}
				}
				more = len(ids) == scanPage
				return nil
			}); err != nil {
				return err
			}
		}
	}
	return nil
}

// described decodes the description of a job. One that can't be read needs nothing, so that no site can stop all
// deletions.
func described(id identity.UUID, c accounting.Custody) *store.Session {
	s := new(store.Session)
	if json.Unmarshal(c.State, s) != nil {
		s = new(store.Session)
	}
	s.ID, s.Owners = id, c.Owners
	return s
}

// readActive reads the jobs that have come into the record's custody since the last call.
func (svc *Service) readActive(ctx context.Context) error {
	k := &svc.known
	k.mu.Lock()
	from := recentFrom(k.scanned)
	k.mu.Unlock()
	return svc.scan(ctx, ledger.InCustodyOf, from, func(view accounting.View, id identity.UUID) error {
		k.mu.Lock()
		_, seen := k.seen[id]
		k.mu.Unlock()
		if seen {
			return nil
		}
		return k.read(view, id)
	})
}

func (k *known) read(view accounting.View, id identity.UUID) error {
	c, err := ledger.FindCustody(view, id)
	if c == nil || c.Closed != "" {
		return err
	}
	s := described(id, *c)
	k.noteRerun(s)
	k.mu.Lock()
	defer k.mu.Unlock()
	k.seen[id] = k.scans
	k.recorded.put(store.DependentOf(s))
	return nil
}

// rescanIfDue reads all jobs in custody again, and forgets those that have ended.
func (svc *Service) rescanIfDue(ctx context.Context) error {
	k, now := &svc.known, svc.Now()
	k.mu.Lock()
	due := now.Sub(k.scanned).Duration() >= svc.renewEvery()
	if due {
		k.scans++
	}
	k.mu.Unlock()
	if !due {
		return svc.readActive(ctx)
	}
	if err := svc.scan(ctx, ledger.InCustodyOf, identity.UUID{}, k.read); err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.scanned = now
	for id, scan := range k.seen {
		if scan < k.scans {
			delete(k.seen, id)
			k.recorded.remove(id)
		}
	}
	return nil
}

// remoteDependents returns the wanted jobs that refer to some targets, and are active at other sites.
func (svc *Service) remoteDependents(
	ctx context.Context, targets []target, wanted func(store.Dependent) bool,
) (jobs []store.Dependent, err error) {
	if err := svc.readActive(ctx); err != nil {
		return nil, err
	}
	candidates := map[identity.UUID]bool{}
	svc.known.mu.Lock()
	for d := range svc.known.recorded.to(targets) {
		if wanted(d) {
			candidates[d.ID] = true
		}
	}
	svc.known.mu.Unlock()
	if len(candidates) == 0 {
		return nil, nil
	}
	isRecordedHere := map[identity.UUID]bool{}
	err = svc.Record.View(ctx, func(view accounting.View) error {
		for id := range candidates {
			c, err := ledger.FindCustody(view, id)
			if err != nil {
				return err
			}
			if c == nil || c.Closed != "" {
				continue
			}
			isRecordedHere[id] = c.Node == accounting.NodeName(svc.Name) && c.To == ""
			if d := store.DependentOf(described(id, *c)); wanted(d) { // it may have been shared or listed since
				d.Lags = true
				jobs = append(jobs, d)
			}
		}
		return nil
	})
	return slices.DeleteFunc(jobs, func(d store.Dependent) bool { return isRecordedHere[d.ID] && svc.hasStayed(d.ID) }), err
}

// hasStayed reports whether a job is live at this node, or has ended here. The record learns of a move only after it.
func (svc *Service) hasStayed(id identity.UUID) bool {
	var live *store.Session
	svc.Engine.Decide(func(tx *engine.Tx) { live = tx.Session(id) })
	if live != nil {
		return !live.Custody.Gone
	}
	stored, err := svc.SessionOf(id)
	return err == nil && store.Terminal(stored.Phase) && !stored.Custody.Gone
}
