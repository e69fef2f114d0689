package arrays

import (
	"cmp"
	"maps"
	"slices"

	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/booking"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// activeRuns indexes the runs of an array that were accepted and haven't ended, so that no event has to visit them all.
type activeRuns struct {
	all     runSet
	waiting runSet // not running
	aside   runSet // held, or waiting for an input of their own
	pausing runSet // before their next attempt
	fresh   runSet // probably begun at another site, which is yet to be heard
	extra   runSet // submitted beyond the window
	remote  runSet // not live at this node
	news    runSet // remote, and to be looked up at the next reconciliation
	// waits has the waiting runs at this site.
	waits map[identity.UUID]booking.Wait
}

type runSet map[identity.UUID]store.Run

func (set runSet) has(id identity.UUID) bool {
	_, found := set[id]
	return found
}

func (set runSet) keepIf(in bool, run store.Run) {
	if in {
		set[run.ID] = run
	} else {
		delete(set, run.ID)
	}
}

func (set runSet) list() []store.Run { return slices.Collect(maps.Values(set)) }

// isRunning is false while a run waits in a batch system, or to send its results, so that an array floods neither queue.
func isRunning(s *store.Session) bool {
	return store.InProgress(s) && s.Attempt.Queued == 0 || s.In(store.StageRemote) && s.Phase == ivoa.SessionRunning
}

// noteClosed notes whether a site takes no work at present.
func (t *state) noteClosed(site identity.NodeName, isClosed bool, now scheduling.Instant) {
	if !isClosed {
		delete(t.closedSince, site)
		return
	}
	if t.closedSince == nil {
		t.closedSince = map[identity.NodeName]scheduling.Instant{}
	}
	t.closedSince[site] = cmp.Or(t.closedSince[site], now)
}

// isStuck reports whether a run waits at a site that has closed since it was accepted, and from which it may be unable to
// move. A run that a closed site has accepted counts in the window, or that site would get all.
func (t *state) isStuck(run store.Run, site identity.NodeName) bool {
	return run.Made < t.closedSince[site]
}

// stuckHere counts such runs at this site.
func (svc *Service) stuckHere(tx *engine.Tx, t *state, active *activeRuns) (count int) {
	t.noteClosed(svc.Name, svc.Network != nil && svc.booking.NodeClosed(tx), tx.Now())
	if t.closedSince[svc.Name] == 0 {
		return 0
	}
	for id, run := range active.waiting {
		if !active.remote.has(id) && !active.aside.has(id) && !active.pausing.has(id) && t.isStuck(run, svc.Name) {
			count++
		}
	}
	return count
}

// track enters a run, or brings its entries up to date.
func (svc *Service) track(tx *engine.Tx, array *store.Session, run store.Run) {
	t := svc.stateOf(tx, array)
	r, own := t.runs, tx.Session(run.ID)
	here := own != nil && !own.Custody.Gone
	r.all[run.ID] = run
	r.waiting.keepIf(here && !isRunning(own) || !here && run.Waits(tx.Now()), run)
	var wait booking.Wait
	if here {
		wait = svc.booking.WaitOf(tx, own)
	}
	staysAside := !here && r.waiting.has(run.ID) && r.aside.has(run.ID)
	svc.noteWait(tx, array.ID, t, run, wait)
	if staysAside {
		r.aside[run.ID] = run
	}
	if !here && run.Retries && !staysAside { // the record doesn't say when its pause ends
		r.pausing[run.ID] = run
	}
	r.remote.keepIf(!here, run)
	r.news.keepIf(!here && r.news.has(run.ID), run)
	svc.noteFresh(tx, array, r, run)
}

// active returns the index of a live array. If the store can't be read, it is failed: nothing that is decided without
// those runs may be committed.
func (svc *Service) active(tx *engine.Tx, s *store.Session) *activeRuns {
	t := svc.stateOf(tx, s)
	if t.runs != nil {
		return t.runs
	}
	var rows []store.Run
	if s.Array.RunRows > 0 {
		if err := svc.Store.View(func(disk *store.Tx) (err error) {
			rows, err = disk.Runs(s.ID)
			return err
		}); err != nil {
			svc.Store.Fail(err)
		}
	}
	t.runs = &activeRuns{runSet{}, runSet{}, runSet{}, runSet{}, runSet{}, runSet{}, runSet{}, runSet{}, map[identity.UUID]booking.Wait{}}
	for _, run := range slices.Concat(rows, s.Array.Running) {
		svc.track(tx, s, run)
	}
	return t.runs
}

// findRun returns a live array and one of its active runs; nil if either is missing.
func (svc *Service) findRun(tx *engine.Tx, array, id identity.UUID) (*store.Session, store.Run) {
	if s := arrayOf(tx, array); s != nil {
		if run, found := svc.active(tx, s).all[id]; found {
			return s, run
		}
	}
	return nil, store.Run{}
}

// hasRun is findRun outside of a transaction.
func (svc *Service) hasRun(array, id identity.UUID) bool {
	var s *store.Session
	svc.Engine.Decide(func(tx *engine.Tx) { s, _ = svc.findRun(tx, array, id) })
	return s != nil
}

// hasLastingRun reports whether a run of an array has got past its start. It looks at a sample, since it is called for each new run.
func (svc *Service) hasLastingRun(array identity.UUID) (found bool) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		s := arrayOf(tx, array)
		if s == nil {
			return
		}
		active, sample := svc.active(tx, s), 64
		for id, run := range active.all {
			started := max(run.Made, run.Start)
			if isHere(tx, run) {
				started = tx.Session(id).Attempt.Running
			}
			found = !active.waiting.has(id) && started != 0 && tx.Now().Sub(started) >= scheduling.FailsAtOnce
			if sample--; found || sample == 0 {
				return
			}
		}
	})
	return found
}

// putRun adds or updates an active run. It must be called within change, and so must dropRun.
func (svc *Service) putRun(tx *engine.Tx, s *store.Session, run store.Run) {
	runs := svc.active(tx, s)
	if runs.all.has(run.ID) {
		svc.dropRun(tx, s, run.ID)
	}
	svc.track(tx, s, run)
	if !svc.Enabled(feature.PendingRuns) {
		s.Array.Running = append(s.Array.Running, run)
		return
	}
	s.Array.RunRows++
	tx.Store(func(disk *store.Tx) error { return disk.PutRun(s.ID, run) })
}

func (svc *Service) dropRun(tx *engine.Tx, s *store.Session, id identity.UUID) {
	runs, a := svc.active(tx, s), s.Array
	for _, set := range []runSet{runs.all, runs.waiting, runs.aside, runs.pausing, runs.fresh, runs.extra, runs.remote, runs.news} {
		delete(set, id)
	}
	delete(runs.waits, id)
	if i := slices.IndexFunc(a.Running, func(run store.Run) bool { return run.ID == id }); i >= 0 {
		a.Running = slices.Delete(a.Running, i, i+1)
		return
	}
	a.RunRows--
	tx.Store(func(disk *store.Tx) error { return disk.DeleteRun(s.ID, id) })
}

// ForgetRuns implements sessions.Submitter.
func (svc *Service) ForgetRuns(tx *engine.Tx, s *store.Session) {
	if s.Array != nil {
		svc.stateOf(tx, s).runs = nil
		tx.Store(func(disk *store.Tx) error { return disk.DeleteRuns(s.ID) })
	}
}

// ActiveRuns implements sessions.Submitter.
func (svc *Service) ActiveRuns(tx *engine.Tx, array identity.UUID) (runs []store.Run, waiting int) {
	s := arrayOf(tx, array)
	if s == nil {
		return nil, 0
	}
	active := svc.active(tx, s)
	runs = active.waiting.list()
	for id, run := range active.all {
		if !active.waiting.has(id) {
			runs = append(runs, run)
		}
	}
	return runs, len(active.waiting)
}
