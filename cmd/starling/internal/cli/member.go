package cli

import (
	"context"
	"errors"

	"starling/accounting"
	"starling/api/client"
)

// Member returns whom a user has named within a proposal.
func Member(ctx context.Context, c *client.Client, proposal, typed string) (accounting.NamedMember, error) {
	member, err := c.Member(ctx, proposal, typed)
	if _, isUnclear := errors.AsType[client.UnclearMember](err); isUnclear {
		return member, Usage("%v", err)
	}
	return member, err
}

// Unseen says that nobody has run under a member's id, and what an id looks like.
func Unseen(ctx context.Context, c *client.Client, member accounting.NamedMember) error {
	who, err := c.Whoami(ctx)
	if err != nil {
		return err
	}
	return errors.New(accounting.UnseenWarning(member.ID, accounting.OwnerID(who.User)))
}
