package offers

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/broker/request"
	"starling/node/config"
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

// asUserStores lists the stores of the request that only jobs at their own site can use.
func (c storeCheck) asUserStores() (all []ivoa.Stored) {
	for p, f := range c.findings {
		if top := (ivoa.Stored{Node: p.At().Node, Store: p.At().Store}); f.AsUser && !slices.Contains(all, top) {
			all = append(all, top)
		}
	}
	slices.SortFunc(all, func(a, b ivoa.Stored) int { return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.Store, b.Store)) })
	return all
}

// keepToAsUserStores makes the site of those stores the job's only one, and objects if it needs another too.
func (svc *Service) keepToAsUserStores(in *inputs) (refused []objection) {
	if svc.Network == nil {
		return nil
	}
	for _, at := range in.stores.asUserStores() {
		site := identity.NodeName(at.Node).Tag()
		in.keeper = cmp.Or(in.keeper, site)
		if in.keeper != site {
			refused = append(refused, objection{verdict.Invalid, ivoa.NewMessage(svc.Now().Time(), ivoa.LevelError, ivoa.MessageNotSupported,
				"only jobs at {node} can use the store {store}, but this job needs storage at another site too", "node", at.Node, "store", at.Store)})
		}
	}
	return refused
}

// loginRemarks say in an offer how the site differs from others (promise 12).
func (q *Inquiry) loginRemarks() (remarks []ivoa.Message) {
	say := func(template string, pairs ...string) {
		remarks = append(remarks, ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelInfo, ivoa.MessageLogin, template, append(pairs, "site", string(q.svc.Name))...))
	}
	if q.login.Login != "" {
		say("{site} runs the job as the login {login}; files that it fetches or returns are copied, and count against that login's disk quota", "login", q.login.Login)
	}
	for _, at := range q.asUserStores {
		say("{site} can't look into the store {store} before the job starts: an input that is missing there, or that the login can't read, fails the job", "store", at.Store)
	}
	return remarks
}

// whyNotLive follows the site's name, for a job that can't work in the directory that it names.
func (svc *Service) whyNotLive() string {
	const why = "runs jobs under their users' logins, which can't work in that directory: upload a local --workdir, or use "
	i := slices.IndexFunc(svc.Stores, func(s config.Store) bool { return s.AsUser && !s.ReadOnly })
	if i < 0 {
		return why + "another site"
	}
	return why + "one of its own stores, as in --workdir " + svc.Stores[i].Name + "@" + string(svc.Name) + ":DIRECTORY"
}

// isAsUserNeed reports whether a need is that of mounting from a store with asUser.
func isAsUserNeed(stores []config.Store, need string) bool {
	_, dir, _ := strings.Cut(need, request.LocatedAt)
	return slices.ContainsFunc(stores, func(s config.Store) bool { return s.AsUser && s.Directory == dir })
}
