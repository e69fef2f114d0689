package space

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/go-json-experiment/json"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// Changed notes which results an active job reads.
func (svc *Service) Changed(tx *engine.Tx, s *store.Session) {
	st := svc.state(tx)
	var reads []identity.UUID
	if s.In(store.Active | store.StageAborting) {
		reads = store.ReadsOf(s)
	}
	if slices.Equal(reads, st.reads[s.ID]) {
		return
	}
	for _, job := range st.reads[s.ID] {
		if delete(st.readers[job], s.ID); len(st.readers[job]) == 0 {
			delete(st.readers, job)
		}
	}
	for _, job := range reads {
		if st.readers[job] == nil {
			st.readers[job] = map[identity.UUID]bool{}
		}
		st.readers[job][s.ID] = true
	}
	if st.reads[s.ID] = reads; len(reads) == 0 {
		delete(st.reads, s.ID)
	}
}

// Reader returns an active job of this node that reads the results of another; zero if there is none.
func (svc *Service) Reader(tx *engine.Tx, job identity.UUID) identity.UUID {
	for reader := range svc.state(tx).readers[job] {
		return reader
	}
	return identity.UUID{}
}

// remoteReaders are the jobs in the record's custody that read results, with what they read. It is never changed in place.
type remoteReaders struct {
	reads   map[identity.UUID][]identity.UUID
	scanned scheduling.Instant
}

const (
	// scanEvery is how often all jobs in the record are looked at, unless results expire sooner.
	scanEvery = 10 * time.Minute
	// RecordLag is how long after its offer a job is taken to be in the record.
	RecordLag = time.Hour
	// scanPage bounds one read of the record.
	scanPage = 1000
)

// RemoteReader returns a job that reads the results of one of some others, and that the record has at another site; zero
// if there is none. It reads only the jobs that are newer than the last scan, and those that this has found.
func (svc *Service) RemoteReader(ctx context.Context, jobs map[identity.UUID]bool) (reader identity.UUID, err error) {
	var known remoteReaders
	svc.Engine.Decide(func(tx *engine.Tx) { known = svc.state(tx).remote })
	reads, err := svc.scan(ctx, store.FirstID(max(known.scanned.Add(-scheduling.SpanOf(RecordLag)), 1)))
	if err != nil {
		return reader, err
	}
	maps.Copy(reads, known.reads)
	err = svc.Record.View(ctx, func(view accounting.View) error {
		for id, read := range reads {
			if !slices.ContainsFunc(read, func(job identity.UUID) bool { return jobs[job] }) {
				continue
			}
			c, err := ledger.FindCustody(view, id)
			if err != nil || c != nil && c.Closed == "" && c.Node != accounting.NodeName(svc.Name) {
				reader = id
				return err
			}
		}
		return nil
	})
	return reader, err
}

// scan lists what the jobs in the record's custody read, from one on.
func (svc *Service) scan(ctx context.Context, from identity.UUID) (map[identity.UUID][]identity.UUID, error) {
	reads := map[identity.UUID][]identity.UUID{}
	if svc.Network == nil {
		return reads, nil
	}
	for _, node := range append(slices.Clone(svc.Record.Sites()), "") {
		for page, more := (ledger.Page{After: from, Limit: scanPage}), true; more; {
			if err := svc.Record.View(ctx, func(view accounting.View) error {
				ids := ledger.InCustodyOf(view, node, page)
				for _, page.After = range ids {
					c, err := ledger.FindCustody(view, page.After)
					if err != nil {
						return err
					}
					var described struct {
						Reads []identity.UUID `json:"reads"`
					}
					if c != nil && bytes.Contains(c.State, []byte(`"reads"`)) && json.Unmarshal(c.State, &described) == nil {
						reads[page.After] = described.Reads
					}
				}
				more = len(ids) == scanPage
				return nil
			}); err != nil {
				return nil, err
			}
		}
	}
	return reads, nil
}

// keepNeeded keeps the results from expiring that active jobs at any site read, or that are still being sent.
func (svc *Service) keepNeeded(ctx context.Context) (err error) {
	var known remoteReaders
	svc.Engine.Decide(func(tx *engine.Tx) { known = svc.state(tx).remote })
	if now := svc.Now(); now.Sub(known.scanned).Duration() >= min(scanEvery, svc.shortestRetention()/4) {
		var reads map[identity.UUID][]identity.UUID
		if reads, err = svc.scan(ctx, identity.UUID{}); err == nil {
			known = remoteReaders{reads, now}
		}
	}
	jobs := map[identity.UUID]bool{}
	svc.Engine.Decide(func(tx *engine.Tx) {
		svc.state(tx).remote = known
		for job := range svc.state(tx).readers {
			jobs[job] = true
		}
		for id, s := range tx.Resident() {
			if s.Delivery != nil {
				jobs[id] = true
			}
		}
	})
	for _, read := range known.reads {
		for _, job := range read {
			jobs[job] = true
		}
	}
	return errors.Join(err, svc.Touch(slices.Collect(maps.Keys(jobs))...))
}

// Touch lets the retention of jobs' results, and of those of their runs or steps, begin anew.
func (svc *Service) Touch(jobs ...identity.UUID) (err error) {
	now := time.Now() // files bear the system's time
	var due []Kept
	svc.Engine.Decide(func(tx *engine.Tx) {
		for _, job := range jobs {
			for _, k := range svc.state(tx).byJob[job] {
				if now.Sub(k.touched) >= min(scanEvery, svc.shortestRetention()/4) {
					k.touched, due = now, append(due, *k)
				}
			}
		}
	})
	for _, k := range due {
		if k.disk == site.Sent {
			err = errors.Join(err, svc.Uploads.Renew(k.key.id, now))
		} else if k.dir != "" {
			err = errors.Join(err, svc.RenewResults(k.dir, now))
		}
	}
	if problem.Is(err, problem.CodeUnavailable) { // they are due as soon as they can be reached
		svc.Engine.Decide(func(tx *engine.Tx) {
			for _, k := range due {
				if k := svc.state(tx).kept[k.key]; k != nil {
					k.touched = time.Time{}
				}
			}
		})
	}
	return err
}
