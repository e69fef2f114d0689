package check

import (
	"cmp"
	"slices"
	"time"

	"starling/deploy/test/faults/load"
)

// attempts: each is on record once, as it was completed, and no session was completed
// twice (3).
func attempts(e *evidence, r *Report) {
	recorded, completed := map[string]attempt{}, map[string]int{}
	for _, a := range e.sites[0].history {
		if _, twice := recorded[a.HistoryRef]; twice {
			r.broken(3, "attempt %s is on record twice", a.HistoryRef)
		}
		recorded[a.HistoryRef] = a
		if a.Phase == "COMPLETED" || a.Phase == "PARTIAL" {
			completed[a.Session]++
		}
	}
	for _, told := range e.record.Attempts {
		r.Looked["attempts"]++
		a, known := recorded[told.Ref]
		switch {
		case a.Superseded, e.record.Loss.Made(told.Ref) && max(told.Begun, told.Completed) > e.record.Loss.At-load.Unreplicated:
		case !known:
			r.broken(3, "attempt %s was despatched, and isn't on record", told.Ref)
		case a.Session != told.Session:
			r.broken(3, "attempt %s at session %s is on record for %s", told.Ref, told.Session, a.Session)
		case told.Completed > 0 && a.Phase != told.Outcome:
			r.broken(3, "attempt %s was completed as %s, and is on record as %s", told.Ref, told.Outcome, a.Phase)
		}
	}
	for id, s := range e.sites[0].sessions {
		if n := completed[id]; n > 1 || n == 0 && s.Phase == "COMPLETED" && s.Array == nil {
			r.broken(3, "session %s is %s, and has %d attempts that were completed", id, s.Phase, n)
		}
	}
}

// completions: the same one again is taken and changes nothing, another one is refused (3).
func completions(e *evidence, r *Report) {
	for _, o := range e.record.Ops {
		switch {
		case e.record.Loss.Made(o.Object) && o.Return > e.record.Loss.At:
		case o.Kind == load.CompleteAgain && o.Outcome == load.Refused:
			r.broken(3, "%s refused the same completion of attempt %s: %s", o.Site, o.Object, o.Answer)
		case o.Kind == load.CompleteOtherwise && o.Outcome == load.Acknowledged:
			r.broken(3, "%s took another completion of attempt %s", o.Site, o.Object)
		case o.Kind == load.CompleteAgain, o.Kind == load.CompleteOtherwise:
			r.Looked["second completions"]++
		}
	}
}

// cancelled: nobody was given work that was cancelled, and whoever had it was told to
// stop (7).
func cancelled(e *evidence, r *Report) {
	when := map[string]time.Duration{}
	for _, o := range e.record.Ops {
		if o.Kind == load.Cancel && o.Outcome == load.Acknowledged && o.Phase == "CANCELLED" {
			r.Looked["cancelled sessions"]++
			if when[o.Object] == 0 || o.Return < when[o.Object] {
				when[o.Object] = o.Return
			}
		}
	}
	taken := e.taken()
	for _, a := range e.record.Attempts {
		at := when[a.Session]
		switch {
		case at == 0, taken[a.Session], e.record.Loss.Made(a.Ref) && a.Ended > e.record.Loss.At:
		case a.Asked > at:
			r.broken(7, "session %s was cancelled at %s, and given to an executor that asked at %s", a.Session, at, a.Asked)
		case a.Stopped == 0 && a.Completed == 0 && a.Lost == 0:
			r.broken(7, "session %s was cancelled, and the executor that ran it was never told", a.Session)
		}
	}
}

// pools: no executor was given more at one time than it can do (1).
func pools(e *evidence, r *Report) {
	type change struct {
		at    time.Duration
		cores int64
	}
	changes := map[string][]change{}
	for _, a := range e.record.Attempts {
		if a.Lost == 0 && a.Ended > 0 { // what was lost was another's before its executor knew
			r.Looked["bookings"]++
			changes[a.Executor] = append(changes[a.Executor], change{a.Begun, a.Cores}, change{a.Ended, -a.Cores})
		}
	}
	for id, all := range changes {
		// What ends as another begins doesn't overlap it.
		slices.SortFunc(all, func(a, b change) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.cores, b.cores)) })
		var now, most int64
		for _, c := range all {
			now += c.cores
			most = max(most, now)
		}
		if has := e.record.Executors[id]; most > has {
			r.broken(1, "executor %s has %d cores, and was given work for %d", id, has, most)
		}
	}
}

// files: what was sent whole is there, and is what was sent (2).
func files(e *evidence, r *Report) {
	for _, a := range e.record.Attempts {
		if got, fetched := e.files[a.Ref]; fetched {
			r.Looked["files"]++
			if got != a.File.SHA256 {
				r.broken(2, "file %s of session %s was sent with the sum %s; now: %s", a.File.Name, a.Session, a.File.SHA256, got)
			}
		}
	}
}
