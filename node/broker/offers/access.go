package offers

import (
	"cmp"
	"slices"
	"strings"

	"starling/api/wire"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

// madeFor finds the open offer set that this node made for another one's, of which
// that tells what it still wants; nil: there is none.
func (svc *Service) madeFor(tx *engine.Tx, peer identity.NodeName, t fanout.OfferNotice) *store.OfferSet {
	set := svc.booking.OpenSets(tx)[svc.booking.SetsForPeers(tx)[t.Set]]
	if set == nil || !t.Accepted.IsZero() || set.For.Node != peer || set.For.Set != t.Set {
		return nil
	}
	return set
}

// acceptedBy finds the offer set of this node's of which another one says that its
// offer was accepted; nil: it has none there.
func (svc *Service) acceptedBy(peer identity.NodeName, t fanout.OfferNotice) (set *store.OfferSet, err error) {
	if err := svc.Store.View(func(tx *store.Tx) (err error) {
		set, err = tx.OfferSet(t.Set)
		return err
	}); err != nil || set == nil {
		return nil, err
	}
	if !slices.ContainsFunc(set.Elsewhere, func(f store.Foreign) bool { return f.ID == t.Accepted && f.Node == peer }) {
		return nil, nil
	}
	return set, nil
}

// mayAsk: offers are for users.
func (svc *Service) mayAsk(caller identity.Caller) error {
	if caller.User != "" && caller.Has(identity.RoleUser) {
		return nil
	}
	return svc.audit.RefuseRole(caller, audit.Event{Action: audit.ActionAsk, Object: "request:new"}, identity.RoleUser)
}

// AsWhom is on whose behalf a policy is checked: everybody's own, or for those who
// see all anybody's.
func AsWhom(caller identity.Caller, whom wire.PolicySubject) (identity.Caller, error) {
	if caller.User == "" {
		return caller, problem.New(problem.CodeForbidden, "you need to log in to check the policy")
	}
	own := whom
	if own.User == caller.User {
		own.User = ""
	}
	if own.IsZero() {
		return caller, nil
	}
	if !caller.SeesAll() {
		return caller, problem.New(problem.CodeForbidden, "only operators and auditors may check the policy for other users; leave their names out to check for yourself")
	}
	return identity.Caller{
		User: cmp.Or(whom.User, caller.User), Groups: whom.Groups, Proposal: whom.Proposal,
		Roles: []identity.Role{identity.RoleUser}, Subject: identity.Subject{Issuer: whom.Issuer},
	}, nil
}

// mayBeUrgent reports whether a caller is an operator, or in one of the groups that may send urgent jobs.
func mayBeUrgent(caller identity.Caller, groups []string) bool {
	member := func(group string) bool { return slices.Contains(caller.Groups, strings.Trim(group, "/")) }
	return caller.Has(identity.RoleOperator) || slices.ContainsFunc(groups, member)
}
