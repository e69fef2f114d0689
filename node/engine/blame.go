package engine

import (
	"cmp"
	"context"
	"slices"

	"starling/federation/identity"
	"starling/node/store"
	"starling/node/strikes"
)

// A transaction that panics ends the process, and would do so again after each start. So the engine notes which job a
// transaction is working on, and says so before the exit.

type jobKey struct{}

// WithJob returns a context whose transactions are for a job, although they may touch only new offers.
func WithJob(ctx context.Context, job strikes.Suspect) context.Context {
	return context.WithValue(ctx, jobKey{}, job)
}

func jobOf(ctx context.Context) strikes.Suspect {
	job, _ := ctx.Value(jobKey{}).(strikes.Suspect)
	return job
}

// suspects are the jobs that the running transaction has worked on.
type suspects struct {
	changing *store.Session // whose Add, Change or Restore is under way
	lastRead *store.Session
	onBehalf strikes.Suspect // see WithJob
	// offers are those that it has made or changed. Whatever it has made of them is lost with it.
	offers []identity.UUID
	added  []identity.UUID
}

// beginChange returns the argument for endChange, which must not be deferred: a panic has to leave the suspect in place.
func (s *suspects) beginChange(session *store.Session) (outer *store.Session) {
	if !store.Accepted(session) {
		s.offers = append(s.offers, session.ID)
	}
	outer, s.changing = s.changing, session
	return outer
}

func (s *suspects) endChange(outer *store.Session) { s.lastRead, s.changing = s.changing, outer }

// culprit returns the job to blame for a panic of the running transaction, or zero. An offer stands for the job or the
// array that it was made for, since the next try would make another.
func (e *Engine) culprit() strikes.Suspect {
	s := cmp.Or(e.suspects.changing, e.suspects.lastRead)
	switch {
	case s == nil:
		return e.suspect(e.suspects.onBehalf)
	case store.Accepted(s) && !slices.Contains(e.suspects.offers, s.ID):
		return SuspectOf(s)
	case !e.suspects.onBehalf.Job.IsZero():
		return e.suspect(e.suspects.onBehalf)
	}
	array := store.ArrayOf(s)
	if own := e.live[array]; !array.IsZero() && (own == nil || own.Owners.User.ID == s.Owners.User.ID) { // any request can name an array
		return e.suspect(strikes.Suspect{Job: array})
	}
	if slices.Contains(e.suspects.added, s.ID) { // it is lost with the transaction
		return strikes.Suspect{}
	}
	return strikes.Suspect{Job: s.ID}
}

// suspect adds a job's family if the job is live here. It doesn't read the store.
func (e *Engine) suspect(job strikes.Suspect) strikes.Suspect {
	if s := e.live[job.Job]; s != nil {
		return SuspectOf(s)
	}
	return job
}

// SuspectOf describes a job to the book of strikes.
func SuspectOf(s *store.Session) strikes.Suspect {
	suspect := strikes.Suspect{Job: s.ID, Family: strikes.Family{Parent: s.Part.Of, User: string(s.Owners.User.ID)}}
	if !store.ArrayOf(s).IsZero() {
		suspect.Run = s.Part.Name
	}
	return suspect
}
