package skaha

import (
	"errors"
	"time"

	"starling/federation/identity"
	"starling/node/executor"
	"starling/node/executor/batch"
	"starling/node/executor/work"
)

// login is a token of a user's, which came with a despatch. It is kept in memory only.
type login struct {
	token   identity.Secret
	expires time.Time
}

// known is a job that this life of the executor has seen.
type known struct {
	files
	user string // whose sessions it has; "": the site's own account's
	// start is when its program was first seen to have begun: that can write to the file which
	// tells it. Zero: it wasn't.
	start time.Time
	// renewed is when the platform was last asked to keep its notebook.
	renewed time.Time
	// notebook says that it is one, which writes no files; closed that nobody can be asked for it any
	// more, and it is to end.
	notebook, closed bool
	// deadline is when a job that was cancelled through its files is surely over. A session that was killed never says so.
	deadline time.Time
	grace    time.Duration
}

// status is how a job is by what its session has written, where nobody can ask the platform. A
// notebook goes on, as far as is known.
func (k known) status(now time.Time) batch.Status {
	switch {
	case k.closed, !k.deadline.IsZero() && !now.Before(k.deadline):
		return batch.Status{Phase: batch.Ended}
	case k.notebook:
		return batch.Status{Phase: batch.Running}
	}
	return k.files.status()
}

// Follow implements batch.Follower: to list the sessions of users, one has to know them. Remove forgets a job.
func (s *System) Follow(job *batch.Job) (leave func()) {
	s.remember(job)
	return func() {}
}

// remember notes a job, and the token that came with it.
func (s *System) remember(job *batch.Job) known {
	s.mu.Lock()
	defer s.mu.Unlock()
	k := s.jobs[job.Name]
	k.files, k.notebook, k.grace = filesOf(job), isNotebook(job.Run.Executable), job.Grace
	if k.start.IsZero() {
		k.start = k.began()
	}
	if s.AsUsers {
		k.user = job.Despatch.Identification.User.ID
		if a := job.Run.Authorization; a != nil && !a.Token.IsZero() && a.Expires.After(s.logins[k.user].expires) {
			s.logins[k.user] = login{a.Token.Secret, a.Expires}
		}
	}
	s.jobs[job.Name] = k
	return k
}

// errLoggedOut says that there is no token of a user's, or none any more.
var errLoggedOut = errors.New("the user's token for the platform has expired, or the executor was restarted")

// tokenOf is what the platform wants to see of a user, or of the site's own account.
func (s *System) tokenOf(user string) (identity.Secret, error) {
	if user == "" {
		return s.Token()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.logins[user]
	if !s.Now().Before(l.expires) {
		delete(s.logins, user)
		return identity.Secret{}, errLoggedOut
	}
	return l.token, nil
}

// accounts are those whose sessions can be listed.
func (s *System) accounts() (users []string) {
	if !s.AsUsers {
		return []string{""}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for user, l := range s.logins {
		if s.Now().Before(l.expires) {
			users = append(users, user)
		} else {
			delete(s.logins, user)
		}
	}
	return users
}

// logOut forgets a token that the platform doesn't take.
func (s *System) logOut(user string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.logins, user)
}

// again has a job despatched anew, with a new token.
func again() error {
	return &batch.Refusal{Completion: *work.Failure(executor.CodeInternal, true, errLoggedOut)}
}

// status is how a job is by what its session has written, where nobody can ask the platform.
func (f files) status() batch.Status {
	began := f.began()
	switch {
	case f.over():
		return batch.Status{Phase: batch.Ended, Start: began}
	case !began.IsZero():
		return batch.Status{Phase: batch.Running, Start: began}
	}
	return batch.Status{}
}
