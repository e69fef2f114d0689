package filestore

import (
	"slices"
	"strings"

	"starling/accounting"
	"starling/federation/identity"
	"starling/node/problem"
)

// For a job only the paying proposal counts, and for a user at the keyboard each of hers.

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
	svc.noteContact(caller, accounting.Proposal(accounting.OwnerID(caller.Proposal)))
	return svc.homes.open(svc.homes.ofProposal(caller.Proposal))
}

// NoMember is the refusal of a proposal's home to an operator, who may charge any proposal.
func NoMember(proposal string) error {
	return problem.New(problem.CodeForbidden, "you are not a member of proposal %q, and only members can use its home", proposal)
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
