package client

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"starling/api/ivoa"
)

// Parts returns the sessions that are part of another one, as the runs of an array are, the
// first one first, and says which sites' are missing. Those that were offered before since are
// left out.
func (c *Client) Parts(ctx context.Context, of string, since time.Time) (*ivoa.SessionList, error) {
	list, err := c.Sessions(ctx, SessionFilter{PartOf: of, Phases: Names(Ran), Since: since, Limit: 1000}, true)
	if err != nil {
		return nil, err
	}
	slices.Reverse(list.Sessions)
	return list, nil
}

// findPart finds a run by its array and its index: fit_17, where fit is whatever Find takes.
func (c *Client) findPart(ctx context.Context, text string) (Found, error) {
	at := strings.LastIndexByte(text, '_')
	if at < 1 || at == len(text)-1 {
		return Found{}, nil
	}
	whole, err := c.find(ctx, text[:at], nil)
	if err != nil || whole.ID == "" {
		return Found{}, err
	}
	list, err := c.someSessions(ctx, SessionFilter{PartOf: whole.ID, Part: text[at+1:], Phases: Names(Ran)})
	if err == nil && len(list.Sessions) == 0 {
		list.Sessions, err = c.pendingRun(ctx, whole.ID+text[at:])
	}
	if err != nil || len(list.Sessions) == 0 {
		return Found{}, err
	}
	run, err := one(list.Sessions, text)
	if whole.Name != "" {
		run.Name, run.Newest, run.Missing = text, whole.Newest, whole.Missing
	}
	return run, err
}

// pendingRun returns the run of an id that no list has, or none. Earlier releases refuse such an id.
func (c *Client) pendingRun(ctx context.Context, id string) ([]*ivoa.Session, error) {
	run, err := c.Session(ctx, id)
	if hasStatus(err, http.StatusNotFound, http.StatusBadRequest) {
		return nil, nil
	}
	return []*ivoa.Session{run}, err
}
