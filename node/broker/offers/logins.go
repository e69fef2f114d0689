package offers

import (
	"context"
	"errors"
	"slices"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/localusers"
	"starling/node/problem"
	"starling/node/verdict"
)

// At a site with localUsers, every job needs an executor with despatch.KindLogin. Its login isn't stored: package dispatch
// looks that up again for each start.

// needsOfAllJobs are those that every job has at this site.
func (svc *Service) needsOfAllJobs() []string {
	if svc.LocalUsers == nil {
		return nil
	}
	return []string{despatch.KindLogin}
}

// needLogin objects unless the user has one. The error is for a new job that no other site is asked for.
func (q *Inquiry) needLogin(ctx context.Context, caller identity.Caller) (err error) {
	svc := q.svc
	if svc.LocalUsers == nil || !q.mayOffer(svc.Name) {
		return nil
	}
	owners := audit.Owners(caller)
	q.login, err = svc.LocalUsers.Find(ctx, string(owners.User.ID), string(owners.Proposal.ID))
	if err == nil {
		return nil
	}
	values := []string{"site", string(svc.Name), "reason", err.Error()}
	cause, isOnlySite := verdict.Unfit, svc.Network == nil || slices.Equal(q.Sites, []identity.NodeName{svc.Name})
	if errors.Is(err, localusers.ErrUnavailable) {
		if isOnlySite && !q.isAccepted() && len(caller.Via) == 0 {
			return problem.New(problem.CodeUnavailable, "%s %v", svc.Name, err)
		}
		cause, values = verdict.SiteDown, append(values, temporaryValue, "true")
	}
	q.object(cause, ivoa.NewMessage(svc.Now().Time(), ivoa.LevelError, ivoa.MessageLogin, "{site} {reason}", values...))
	return nil
}

// loginRemarks say in an offer how the site differs from others (promise 12).
func (q *Inquiry) loginRemarks() []ivoa.Message {
	if q.login.Login == "" {
		return nil
	}
	return []ivoa.Message{ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelInfo, ivoa.MessageLogin,
		"{site} runs the job as the login {login}; inputs and results are copied, and count against that login's disk quota",
		"site", string(q.svc.Name), "login", q.login.Login)}
}
