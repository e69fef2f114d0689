package filestore

import (
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/problem"
)

// A job may read a store days later and at another node, where the record says only who owns it and who
// pays. So for a job only the paying proposal counts, and for a user at the keyboard each of hers.

// proposalHome is the home of the proposal that pays for a caller.
func (svc *Service) proposalHome(caller identity.Caller) (Store, error) {
	if svc.homes == nil {
		return nil, svc.noHomes()
	}
	if caller.User == "" || caller.Proposal == "" {
		return nil, problem.New(problem.CodeForbidden, "a job uses the home of the proposal that pays for it, and none pays for this one: add --proposal NAME")
	}
	if caller.Outsider {
		return nil, NoMember(caller.Proposal)
	}
	return svc.homes.ofProposal(caller.Proposal)
}

// NoMember is the refusal of a proposal's home to an operator, who may charge any proposal.
func NoMember(proposal string) error {
	return problem.New(problem.CodeForbidden, "you are not a member of proposal %q, and only members can use its home", proposal)
}

// OpenDirectly is Open for a user who reads or writes a store herself, without a job.
func (svc *Service) OpenDirectly(caller identity.Caller, at ivoa.Stored, want Access) (Store, error) {
	switch {
	case svc.configured(at.Store) && !svc.servesDirectly(caller, at.Store):
		return nil, svc.noStore(at.Store)
	case at.Store == ivoa.StoreProposal && !svc.configured(at.Store):
		var err error
		if caller.Proposal, err = chosenProposal(caller); err != nil {
			return nil, err
		}
	}
	s, err := svc.Open(caller, at, want)
	if results, ok := s.(*sessionStore); ok {
		results.reader.Proposals = caller.Proposals
	}
	return s, err
}

// servesDirectly keeps a store that doesn't say whom it is for from those whom the site doesn't serve.
func (svc *Service) servesDirectly(caller identity.Caller, store string) bool {
	restricted := slices.ContainsFunc(svc.named, func(n named) bool { return n.Name == store && n.serves.Restricts() })
	return restricted || svc.node.Policy().Serves(caller)
}

// chosenProposal is the proposal whose home a user means.
func chosenProposal(caller identity.Caller) (string, error) {
	switch {
	case slices.Contains(caller.Proposals, caller.Proposal):
		return caller.Proposal, nil
	case caller.Proposal != "":
		return "", NoMember(caller.Proposal)
	case len(caller.Proposals) == 0:
		return "", problem.New(problem.CodeForbidden, "you are not a member of any proposal, so you have no proposal's home")
	case len(caller.Proposals) > 1:
		return "", problem.New(problem.CodeInvalid, "choose one of your proposals with --proposal: %s", strings.Join(caller.Proposals, ", "))
	}
	return caller.Proposals[0], nil
}

func (svc *Service) configured(name string) bool {
	return slices.ContainsFunc(svc.named, func(n named) bool { return n.Name == name })
}
