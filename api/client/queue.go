package client

import (
	"context"
	"errors"
	"net/url"
	"strings"

	"starling/api/ivoa"
)

// QueueFilter selects what the queue and the shares list.
type QueueFilter struct {
	Sites []string // none: all
	User  string   // for operators; empty: all that the caller may see
	Limit int      // for each site; 0 leaves it to the node
}

func (f QueueFilter) query() url.Values {
	query := limited(f.Limit)
	setUnlessEmpty(query, "site", strings.Join(f.Sites, ","))
	setUnlessEmpty(query, "user", f.User)
	return query
}

// Queue returns what waits at each site.
func (c *Client) Queue(ctx context.Context, filter QueueFilter) (*ivoa.SiteList[ivoa.SiteQueue], error) {
	return siteList[ivoa.SiteQueue](ctx, c, "/queue", filter)
}

// Shares returns shares and usage at each site.
func (c *Client) Shares(ctx context.Context, filter QueueFilter) (*ivoa.SiteList[ivoa.SiteShares], error) {
	return siteList[ivoa.SiteShares](ctx, c, "/shares", filter)
}

func siteList[T any](ctx context.Context, c *Client, path string, filter QueueFilter) (*ivoa.SiteList[T], error) {
	list := new(ivoa.SiteList[T])
	err := c.getJSON(ctx, path, filter.query(), list)
	if NotFound(err) {
		return nil, errors.New("this node runs an older release, which has no queue: ask another node")
	}
	return list, err
}

// ChangeQueue holds a session, releases it or moves it to the front, and returns it as it is then.
func (c *Client) ChangeQueue(ctx context.Context, id string, change ivoa.QueueChange) (*ivoa.Session, error) {
	session, fits, err := c.update(ctx, id, ivoa.ChangeQueue(change))
	var p *Problem
	switch {
	case errors.As(err, &p) && p.Field == "/path":
		return nil, errors.New("its site runs an older release, which has no queue")
	case err != nil || fits:
		return session, err
	}
	why := "the job doesn't wait"
	if messages := session.NeedMeta().Messages; len(messages) > 0 {
		why = messages[len(messages)-1].Text
	}
	return nil, errors.New(why)
}
