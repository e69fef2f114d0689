package client

import (
	"context"
	"errors"
	"net/http"
	"net/url"

	"starling/accounting"
)

// An UnclearMember is a text that names nobody, or several members.
type UnclearMember struct{ error }

// Member returns whom an id or a name means within a proposal.
func (c *Client) Member(ctx context.Context, proposal, typed string) (accounting.NamedMember, error) {
	var answer struct {
		Member accounting.NamedMember `json:"member"`
	}
	if typed == "" {
		return answer.Member, UnclearMember{accounting.ErrEmptyMember}
	}
	query := url.Values{"owner": {accounting.Proposal(accounting.OwnerID(proposal)).String()}, "member": {typed}}
	err := c.getJSON(ctx, "/budgets", query, &answer)
	if RefusesParameter(err, "member") {
		return c.memberAtOlderNode(ctx, proposal, typed)
	}
	if refusal, is := errors.AsType[*Problem](err); is && refusal.Status == http.StatusConflict {
		err = UnclearMember{errors.New(refusal.Detail)}
	}
	return answer.Member, err
}

// memberAtOlderNode takes a name or a charge as the sign that a member has run.
func (c *Client) memberAtOlderNode(ctx context.Context, proposal, typed string) (accounting.NamedMember, error) {
	list, err := c.ProposalBudgets(ctx, proposal)
	if err != nil {
		return accounting.NamedMember{}, err
	}
	var members []accounting.Party
	for _, b := range list.Members {
		_, id, _ := b.Owner.SplitMember()
		if b.OwnerName != "" || b.Value(b.Charged) != 0 || b.Value(b.Held) != 0 {
			members = append(members, accounting.Party{ID: id, Name: b.OwnerName})
		}
	}
	member, err := accounting.NameMember(typed, members, func(accounting.OwnerID) bool { return false })
	if err != nil {
		return member, UnclearMember{err}
	}
	return member, nil
}
