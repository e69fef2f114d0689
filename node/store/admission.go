package store

import (
	"slices"

	"starling/federation/identity"
	"starling/scheduling"
)

// Admission is what this site has found out about a job's user while she was there (promise 26). Its rules judge every
// later start by that. It stays at the site: another one admits the job anew, and takes no peer's word for a role.
type Admission struct {
	// Subject is the user, and its proposal is the payer.
	Subject Subject `json:"subject"`
	// Roles are those that this site has given her. Only its rules see them: in her absence she can do no more than any user.
	Roles []identity.Role `json:"roles,omitempty"`
	// Lent are the roles of an operator who has extended the job.
	Lent []identity.Role `json:"lentRoles,omitempty"`
	// Urgent says that the site has allowed the job that priority.
	Urgent bool `json:"urgent,omitzero"`
}

// Admit returns the admission of a caller who is present.
func Admit(caller identity.Caller) *Admission {
	return &Admission{Subject: SubjectOf(caller), Roles: caller.Roles}
}

// Own returns an admission, which may be nil, without the roles that an operator has lent.
func (a *Admission) Own() *Admission {
	if a == nil {
		return nil
	}
	own := *a
	own.Lent = nil
	return &own
}

// ForRules returns the user as the site's rules see her.
func (a *Admission) ForRules() identity.Caller {
	caller := a.Subject.Caller()
	if roles := slices.Concat(a.Roles, a.Lent); len(roles) > 0 {
		caller.Roles = roles
	}
	return caller
}

// AdmissionOf returns that of a job. Earlier releases kept the user only of some jobs, and without her roles. Of the
// others it returns nil.
func AdmissionOf(s *Session) *Admission {
	if s.Admission != nil {
		return s.Admission
	}
	if d := DeferredOf(s); d != nil {
		return &Admission{Subject: d.For, Urgent: d.ByOperator}
	}
	for _, subject := range []*Subject{s.For, s.OpenEnd, s.RetryFor} {
		if subject != nil {
			return &Admission{Subject: *subject, Urgent: s.Priority == scheduling.Urgent}
		}
	}
	return nil
}

// SizeRange is the least size that will do for a job, and the most that would help.
type SizeRange struct {
	Min scheduling.Resources `json:"min"`
	Max scheduling.Resources `json:"max"`
}
