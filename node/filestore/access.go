package filestore

import (
	"cmp"
	"context"
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/problem"
	"starling/node/store"
)

// Access is what somebody wants of a store.
type Access int

// What may be wanted.
const (
	ToRead Access = iota
	ToWrite
	ToMount // live, and writable
	ToRemove
)

// Open is the entrance to all stores of this node: for users, for jobs here, and for jobs at other nodes. The caller is
// who this site's own configuration takes her for.
func (svc *Service) Open(caller identity.Caller, at ivoa.Stored, want Access) (Store, error) {
	served := svc.serves(caller, at.Store)
	svc.noteAdmitted(caller.User, at.Store, served)
	return svc.open(caller, at, want, served)
}

// OpenDirectly is Open for a user without a job. No proposal pays, so each of hers counts.
func (svc *Service) OpenDirectly(caller identity.Caller, at ivoa.Stored, want Access) (s Store, err error) {
	if svc.IsTrash(at.Store) {
		return svc.openTrash(caller, at, want)
	}
	if at.Store == ivoa.StoreProposal && svc.configured(at.Store) == nil {
		if caller.Proposal, err = chosenProposal(caller); err != nil {
			return nil, err
		}
	}
	if at.Store == ivoa.StoreHome && (want == ToRead || want == ToRemove) && svc.hasHome(caller) {
		return svc.open(caller, at, want, true)
	}
	s, err = svc.Open(caller, at, want)
	if results, ok := s.(*sessionStore); ok {
		results.reader.Proposals = caller.Proposals
	}
	return s, err
}

// hasHome reports whether a user's home exists. She may fetch and delete its files even if the site no longer serves her.
func (svc *Service) hasHome(caller identity.Caller) bool {
	if svc.homes == nil || svc.configured(ivoa.StoreHome) != nil {
		return false
	}
	exists, err := onHomes(context.Background(), svc.homes, "home exists", svc.homes.exists, nameOf(caller.User))
	return exists || err != nil // using it then says what is wrong
}

// OpenFor is Open for a session of this node.
func (svc *Service) OpenFor(s *store.Session, at ivoa.Stored, want Access) (Store, error) {
	if s.StoreAccess.For == nil {
		return svc.openForOlderJob(s.Owners, at, want)
	}
	return svc.Open(svc.ownerOf(s), at, want)
}

// ownerOf takes the names from the session's owners, which package localnames may have changed since the ask.
func (svc *Service) ownerOf(s *store.Session) identity.Caller {
	owner := svc.node.Absent(*s.StoreAccess.For, cmp.Or(s.Part.Of, s.ID))
	owner.User, owner.Proposal = string(s.Owners.User.ID), string(s.Owners.Proposal.ID)
	return owner
}

// serves reports whether a store is for a caller: by its own list if it has one, or else by the site's.
func (svc *Service) serves(caller identity.Caller, name string) bool {
	if caller.Outsider {
		caller.Proposal = ""
	}
	switch n := svc.configured(name); {
	case n != nil && n.serves.Restricts():
		return n.serves.Admits(caller)
	case n == nil && name == ivoa.StoreSessions: // each job says who may read its results
		return true
	}
	return svc.node.Policy().Serves(caller)
}

func (svc *Service) open(caller identity.Caller, at ivoa.Stored, want Access, served bool) (Store, error) {
	switch n := svc.configured(at.Store); { // a site's own store hides a built-in one of its name
	case identity.NodeName(at.Node) != svc.node.Name:
		return nil, problem.New(problem.CodeNotFound, "%s is at node %s, and this is %s", at.Location(), at.Node, svc.node.Name)
	case n == nil:
		return svc.openBuiltIn(caller, at.Store, want, served)
	case !served:
		return nil, svc.noStore(at.Store)
	case n.exposesNode:
		return nil, problem.New(problem.CodeForbidden, "store %s of node %s can't be used, since it contains the node's data directory; "+
			"ask its operator to move that directory out of the store", n.Name, svc.node.Name)
	case want != ToRead && n.ReadOnly:
		return nil, problem.New(problem.CodeForbidden, "store %s of node %s is read-only", n.Name, svc.node.Name)
	case n.AsUser:
		return nil, ErrAsUser(at)
	case want == ToMount && !n.Mount:
		return nil, problem.New(problem.CodeForbidden, "store %s of node %s can't be mounted", n.Name, svc.node.Name)
	case want == ToRemove && !n.Removable && !n.Mount: // a job that mounts it can remove files anyway
		return nil, problem.New(problem.CodeForbidden, "store %s of node %s doesn't let users remove files; its operator can allow that (removable)", n.Name, svc.node.Name)
	default:
		return n.Place, nil
	}
}

func (svc *Service) openBuiltIn(caller identity.Caller, name string, want Access, served bool) (Store, error) {
	switch {
	case name == ivoa.StoreSessions && svc.Results != nil:
		if want != ToRead {
			return nil, errReadOnly
		}
		return &sessionStore{reader: identity.Caller{User: caller.User, Proposal: caller.Proposal, Outsider: caller.Outsider}, open: svc.Results, runs: svc.Runs}, nil
	case name != ivoa.StoreHome && name != ivoa.StoreProposal:
		return nil, svc.noStore(name)
	case !served:
		return nil, problem.New(problem.CodeForbidden, "%s doesn't serve you (policy.serves), so you can only fetch and delete what is already in your own home there: use another site, or ask its operator", svc.node.Name)
	case name == ivoa.StoreHome:
		return svc.home(caller)
	}
	return svc.proposalHome(caller)
}

// configured returns the store that the site's configuration has under a name, or nil.
func (svc *Service) configured(name string) *named {
	if i := slices.IndexFunc(svc.named, func(n named) bool { return n.Name == name }); i >= 0 {
		return &svc.named[i]
	}
	return nil
}
