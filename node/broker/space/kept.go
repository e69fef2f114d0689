package space

import (
	"context"
	"errors"
	"slices"
	"time"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/data/blob"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// key names an attempt as its disk does: by its ref if it has sent its files, else by its session and number.
type key struct {
	id     identity.UUID
	number int
}

// Kept is what an attempt has left on a disk.
type Kept struct {
	Session  identity.UUID
	partOf   identity.UUID
	key      key
	user     string
	proposal string // that has paid
	disk     site.Disk
	dir      string    // in an area; "": not known yet
	bytes    int64     // with its logs
	logs     int64     // bytes; 0 if they were sent
	pass     int       // the last that has seen it
	touched  time.Time // when it was last kept from expiring
}

func newKept(s *store.Session, k key, disk site.Disk) *Kept {
	return &Kept{Session: s.ID, partOf: s.Part.Of, key: k, user: string(s.Owners.User.ID), proposal: string(s.Owners.Proposal.ID), disk: disk}
}

// Ended counts what a session's attempt leaves in place of its promise. Results is nil if it has no manifest, and files
// are those of its completion.
func (svc *Service) Ended(tx *engine.Tx, s *store.Session, e *store.Executor, results *store.Results, files []despatch.File) {
	svc.Release(tx, s.ID)
	k := newKept(s, key{s.ID, s.Attempt.Number}, svc.DiskOf(e))
	if k.disk != site.Sent {
		k.describe(results, files)
	} else if k.key = (key{id: s.Attempt.Ref}); svc.Uploads != nil {
		k.bytes = svc.Uploads.Sent(s.Attempt.Ref)
	}
	if k.bytes > 0 || k.dir != "" { // the next pass finds any other
		svc.keep(tx, k)
		svc.disk(tx, k.disk).left -= k.bytes
	}
}

// describe notes the size and the place of an attempt in an area.
func (k *Kept) describe(results *store.Results, files []despatch.File) {
	for _, f := range files {
		if isLog(f) {
			k.logs, k.dir = k.logs+min(max(f.Bytes, 0), maxBytes), site.AttemptDir(k.Session, f.Location)
		}
	}
	if k.bytes = k.logs; results != nil {
		k.bytes, k.dir = k.logs+min(results.Totals.Bytes, maxBytes), site.AttemptDir(k.Session, results.Manifest.File.Location)
	}
}

// maxBytes keeps sums from overflowing: a sparse file may claim exabytes.
const maxBytes = 1 << 50

func isLog(f despatch.File) bool {
	return f.Role == despatch.RoleStdout || f.Role == despatch.RoleStderr
}

func (svc *Service) keep(tx *engine.Tx, k *Kept) {
	st := svc.state(tx)
	if st.kept[k.key] != nil {
		return
	}
	st.kept[k.key], k.pass = k, st.pass
	for _, job := range []identity.UUID{k.Session, k.partOf} {
		if !job.IsZero() {
			st.byJob[job] = append(st.byJob[job], k)
		}
	}
	svc.disk(tx, k.disk).add(k.user, use{kept: k.bytes})
}

// found is the directory of an attempt.
type found struct {
	key  key
	disk site.Disk
	dir  string
}

// perTransaction bounds how many directories are looked up under the engine's lock at a time.
const perTransaction = 1000

// recount brings the counts in line with the disks. It reads the store only for directories that it doesn't know.
func (svc *Service) recount(ctx context.Context) error {
	began := svc.Now()
	svc.Engine.Decide(func(tx *engine.Tx) { svc.state(tx).pass++ })
	all, unlisted := svc.list()
	var unread error
	for some := range slices.Chunk(all, perTransaction) {
		var learned []*Kept
		for _, f := range svc.markSeen(some) {
			k, err := svc.lookUp(ctx, f)
			if err != nil {
				unread = err
			} else if k != nil {
				learned = append(learned, k)
			}
		}
		svc.Engine.Decide(func(tx *engine.Tx) {
			for _, k := range learned {
				svc.keep(tx, k)
			}
		})
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	if unlisted == nil {
		svc.Engine.Decide(svc.forgetUnseen)
	}
	if unlisted == nil && unread == nil {
		svc.Engine.Decide(func(tx *engine.Tx) { svc.state(tx).listed = began })
	}
	return errors.Join(unlisted, unread)
}

func (svc *Service) list() (all []found, err error) {
	dirs, err := svc.AttemptDirs()
	for _, d := range dirs {
		all = append(all, found{key{d.Session, d.Number}, d.Disk, d.Path})
	}
	if svc.Uploads == nil {
		return all, err
	}
	refs, unlisted := svc.Uploads.Attempts()
	for _, ref := range refs {
		all = append(all, found{key: key{id: ref}, disk: site.Sent})
	}
	return all, errors.Join(err, unlisted)
}

func (svc *Service) markSeen(some []found) (unknown []found) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		st := svc.state(tx)
		for _, f := range some {
			if k := st.kept[f.key]; k != nil {
				k.pass, k.dir = st.pass, f.dir
			} else {
				unknown = append(unknown, f)
			}
		}
	})
	return unknown
}

func (svc *Service) forgetUnseen(tx *engine.Tx) {
	st := svc.state(tx)
	gone := func(k *Kept) bool { return k.pass != st.pass }
	jobs := map[identity.UUID]bool{}
	for _, k := range st.kept {
		if gone(k) {
			delete(st.kept, k.key)
			svc.disk(tx, k.disk).add(k.user, use{kept: -k.bytes})
			jobs[k.Session], jobs[k.partOf] = true, true
		}
	}
	for job := range jobs {
		if st.byJob[job] = slices.DeleteFunc(st.byJob[job], gone); len(st.byJob[job]) == 0 {
			delete(st.byJob, job)
		}
	}
}

// lookUp finds out whose a directory is, and what it takes. It returns nil for an attempt in progress.
func (svc *Service) lookUp(ctx context.Context, f found) (*Kept, error) {
	var s *store.Session
	err := svc.Store.View(func(tx *store.Tx) (err error) {
		session := f.key.id
		if f.disk == site.Sent {
			a, _, err := tx.Attempt(f.key.id)
			if session = a.Session; err != nil {
				return err
			}
		}
		s, err = tx.Session(session)
		return err
	})
	if s == nil || err != nil { // as after a restore: it only lessens the free space
		return &Kept{key: f.key, disk: f.disk}, err
	}
	last := f.key == key{id: s.Attempt.Ref} || f.key == key{s.ID, s.Attempt.Number}
	if last && !s.Attempt.Ended && s.Live() {
		return nil, nil
	}
	k := newKept(s, f.key, f.disk)
	if f.disk == site.Sent {
		k.bytes, err = svc.Uploads.Size(f.key.id)
		return k, err
	}
	ref := s.Attempt.Ref
	if !last {
		if ref, err = svc.refOf(ctx, f.key); err != nil {
			return nil, err
		}
	}
	results, logs, err := svc.listed(ref)
	if results != nil {
		if has, err := svc.HasResults(f.dir); err != nil {
			return nil, err
		} else if !has {
			results = nil
		}
	}
	k.describe(results, logs)
	k.dir = f.dir
	return k, err
}

// refOf finds one of a session's recent attempts in the history; zero: it isn't there.
func (svc *Service) refOf(ctx context.Context, attempt key) (ref identity.UUID, err error) {
	err = svc.Record.View(ctx, func(view accounting.View) error {
		filter := accounting.HistoryFilter{Caller: accounting.Everyone(), Session: accounting.SessionID(attempt.id.String())}
		history, _, err := ledger.Histories(view, filter, "", accounting.MaxLimit)
		for _, h := range history {
			if h.Attempt == attempt.number && h.Node == accounting.NodeName(svc.Name) {
				ref, err = identity.ParseUUID(string(h.HistoryRef))
			}
		}
		return err
	})
	return ref, err
}

// listed reads the manifest and the logs of an attempt from the store.
func (svc *Service) listed(ref identity.UUID) (results *store.Results, logs []despatch.File, err error) {
	err = svc.Store.View(func(tx *store.Tx) error {
		a, _, err := tx.Attempt(ref)
		results = a.Results
		for _, role := range []string{despatch.RoleStdout, despatch.RoleStderr} {
			f, found, unread := tx.File(ref, despatch.File{Role: role})
			if err = errors.Join(err, unread); found {
				logs = append(logs, f)
			}
		}
		return err
	})
	return results, logs, err
}

// AwaitCount waits until the disks have been listed since the node's start.
func (svc *Service) AwaitCount(ctx context.Context) error {
	select {
	case <-svc.counted:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Uncounted says why some results aren't known, or can't be removed: the shared directory is out of reach, or was so at the last count.
func (svc *Service) Uncounted() error {
	if err := svc.SharedUnreachable(); err != nil {
		return err
	}
	if svc.incomplete.Load() {
		return &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: recountAfter, Detail: "this site is recalculating the disk usage of its stored results; try again"}
	}
	return nil
}

// KeptOf lists what a user's job, and her runs or steps of it, have left here.
func (svc *Service) KeptOf(tx *engine.Tx, user string, job identity.UUID) (list []Kept) {
	for _, k := range svc.state(tx).byJob[job] {
		if k.user == user {
			list = append(list, *k)
		}
	}
	return list
}

// Missing returns those of some jobs that have nothing on the disks. The results of such a job have expired only if it
// ended before the instant: a later one may not have been counted, or its disk may be missing.
func (svc *Service) Missing(jobs []identity.UUID) (missing []identity.UUID, endedBefore scheduling.Instant) {
	if len(jobs) == 0 {
		return nil, 0
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		st := svc.state(tx)
		endedBefore = min(st.listed, tx.Now().Add(-scheduling.SpanOf(svc.shortestRetention())))
		for _, job := range jobs {
			if store.MadeAt(job) < endedBefore && !slices.ContainsFunc(st.byJob[job], func(k *Kept) bool { return k.Session == job }) {
				missing = append(missing, job)
			}
		}
	})
	return missing, endedBefore
}

// Remove deletes the results of an attempt, and returns how many bytes that frees. Its logs and its manifest stay.
func (svc *Service) Remove(k Kept) (freed int64, err error) {
	left := k.logs
	if k.disk == site.Sent {
		left, err = svc.removeSent(k.key.id)
	} else if k.dir != "" {
		err = svc.RemoveResults(k.dir)
	}
	if err != nil {
		return 0, err
	}
	svc.Engine.Decide(func(tx *engine.Tx) {
		if k := svc.state(tx).kept[k.key]; k != nil {
			freed, k.bytes = k.bytes-left, left
			svc.disk(tx, k.disk).add(k.user, use{kept: -freed})
		}
	})
	return freed, nil
}

func (svc *Service) removeSent(ref identity.UUID) (left int64, err error) {
	results, stay, err := svc.listed(ref)
	if err != nil {
		return 0, err
	}
	if results != nil {
		stay = append(stay, results.Manifest.File)
	}
	var files []blob.File
	for _, f := range stay {
		files = append(files, blob.File{Attempt: ref, Role: f.Role, Name: f.Name})
	}
	return svc.Uploads.Prune(ref, files)
}
