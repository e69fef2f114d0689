package client

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"starling/api/ivoa"
)

// SetShared shares a session with its proposal, or makes it private, and returns it as it is then.
func (c *Client) SetShared(ctx context.Context, id string, shared bool) (*ivoa.Session, error) {
	session, fits, err := c.update(ctx, id, ivoa.SetShared(shared))
	switch {
	case hasStatus(err, http.StatusBadRequest):
		return nil, errors.New("the job's site runs a release that can't share jobs; its jobs are private")
	case err != nil || fits:
		return session, err
	}
	if messages := session.NeedMeta().Messages; len(messages) > 0 {
		return nil, errors.New(messages[len(messages)-1].Text)
	}
	return nil, errors.New("the job can't be changed at present")
}

// findShared finds a colleague's session by the beginning of its UUID.
func (c *Client) findShared(ctx context.Context, text string, s span) (Found, error) {
	who, err := c.Whoami(ctx)
	if err != nil {
		return Found{}, err
	}
	filter := SessionFilter{Limit: mostAlike, Since: atMillis(s.first.Milliseconds()), Until: atMillis(s.last.Milliseconds() + 1), Phases: Names(Ran)}
	for _, filter.Parts = range []bool{false, true} {
		var alike []*ivoa.Session
		for _, filter.Proposal = range slices.Compact(slices.Sorted(slices.Values(slices.Concat(who.Proposals, who.Manages)))) {
			list, err := c.someSessions(ctx, filter)
			if hasStatus(err, http.StatusBadRequest) { // an older node shares nothing
				return Found{}, nil
			}
			if err != nil {
				return Found{}, err
			}
			alike = append(alike, slices.DeleteFunc(list.Sessions, func(x *ivoa.Session) bool { return !s.has(x.UUID()) })...)
		}
		if len(alike) > 0 {
			return one(alike, text)
		}
	}
	return Found{}, nil
}
