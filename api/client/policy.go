package client

import (
	"context"
	"net/url"
	"time"

	"starling/api/wire"
)

// CheckPolicy returns what a node's policy makes of a request: on behalf of the
// caller, where whom is zero, and as if an offer began at a time; zero is now.
func (c *Client) CheckPolicy(ctx context.Context, request Request, whom wire.PolicySubject, at time.Time) (*wire.PolicyCheck, error) {
	query := url.Values{}
	setUnlessEmpty(query, "user", whom.User)
	setUnlessEmpty(query, "issuer", whom.Issuer)
	setUnlessEmpty(query, "proposal", whom.Proposal)
	for _, group := range whom.Groups {
		query.Add("group", group)
	}
	if !at.IsZero() {
		query.Set("at", at.UTC().Format(time.RFC3339))
	}
	check := new(wire.PolicyCheck)
	post := request.post("/policy/check")
	post.query = query
	return check, c.read(ctx, post, check)
}
