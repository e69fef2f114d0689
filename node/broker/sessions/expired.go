package sessions

import (
	"cmp"
	"slices"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// Nothing notes that results have expired: executors remove them, and only the disks know. So a job's site looks whenever
// it serves the job.

// noteExpiry replaces the sessions whose results have expired by copies that say so.
func (svc *Service) noteExpiry(page []*store.Session) {
	var ended []identity.UUID
	for _, s := range page {
		if mayExpire(s) {
			ended = append(ended, s.ID)
		}
	}
	expired := svc.expiredAmong(ended)
	for i, s := range page {
		if slices.Contains(expired, s.ID) {
			page[i] = new(*s)
			page[i].Messages = append(slices.Clone(s.Messages), ivoa.NewMessage(svc.Now().Time(), ivoa.LevelInfo, ivoa.MessageResultsExpired, "its results have expired"))
		}
	}
}

// resultsExpired refuses to read results that have expired; nil for any others.
func (svc *Service) resultsExpired(s *store.Session) error {
	if !mayExpire(s) || len(svc.expiredAmong([]identity.UUID{s.ID})) == 0 {
		return nil
	}
	return resultsGone(s, "have expired")
}

func resultsGone(s *store.Session, how string) error {
	job, isRun := s.ID, !s.Part.Of.IsZero() && s.Part.During.IsZero()
	if isRun {
		job = s.Part.Of
	}
	return AdviseRerun(problem.New(problem.CodeGone, "the results of job %s %s", s.ID, how), job.String(), isRun, "recreates them")
}

func mayExpire(s *store.Session) bool {
	return store.Terminal(s.Phase) && s.Attempt.Ended && s.Absent == nil && resultsDeleted(s) == nil
}

// expiredAmong returns those of this node's jobs whose results have expired.
func (svc *Service) expiredAmong(jobs []identity.UUID) []identity.UUID {
	missing, endedBefore := svc.booking.Space.Missing(jobs)
	return slices.DeleteFunc(missing, func(id identity.UUID) bool {
		s, err := svc.SessionOf(id)
		if err != nil || !mayExpire(s) || slices.ContainsFunc(s.Storage, func(kept store.Storage) bool { return kept.Until > svc.Now() }) {
			return true
		}
		w, err := svc.writtenBy(s, nil)
		return err != nil || !w.leftFilesBefore(endedBefore)
	})
}

// leftFilesBefore reports whether an attempt ended before an instant, and left results on a disk that this node lists.
func (w written) leftFilesBefore(instant scheduling.Instant) (left bool) {
	isListed := func(f despatch.File) bool {
		if w.by.InArea() {
			return w.svc.ListsAttempt(w.session.ID, f.Location)
		}
		return f.Location == ""
	}
	switch {
	case cmp.Or(w.by.Ended, w.session.Modified) >= instant:
		return false
	case w.results != nil:
		return w.results.Totals.Files > 0 && isListed(w.results.Manifest.File)
	}
	_ = w.svc.Store.View(func(tx *store.Tx) error { // what can't be read isn't called expired
		return w.files(tx, func(f despatch.File) bool {
			left = isOutput(f) && isListed(f)
			return !left
		})
	})
	return left
}
