package fanout

import (
	"context"
	"encoding/json/v2"
	"net/http"
	"net/url"
	"strconv"

	"starling/api/ivoa"
	"starling/federation/identity"
)

// QueueQuery selects the jobs or accounts of a site's report.
type QueueQuery struct {
	User  string // "": all that the caller may see
	Limit int
}

// maxPath is the depth of the tree of accounts: committee, programme, proposal and user.
const maxPath = 4

// Queue asks a node what waits there, on behalf of the caller. The error is a *Fault.
func (p *Peers) Queue(ctx context.Context, caller identity.Caller, node identity.NodeName, q QueueQuery) (ivoa.SiteQueue, error) {
	queue, err := report[ivoa.SiteQueue](ctx, p, caller, node, "/queue", q)
	if err != nil {
		return queue, err
	}
	if queue.Site != string(node) || len(queue.Jobs) > q.Limit {
		return queue, fault(Wrong, "it answers with another list than was asked for")
	}
	for i := range queue.Jobs {
		j := &queue.Jobs[i]
		id, err := identity.ParseUUID(j.UUID)
		if err != nil || id.Owner() != node.Tag() && (p.Moved == nil || !p.Moved(id)) {
			return queue, fault(Wrong, "it lists a job that is not its own")
		}
		j.UUID, j.Name, j.Summary, j.User = id.String(), short(j.Name, mostText), short(j.Summary, mostText), short(j.User, mostText)
		j.Priority, j.Reason = short(j.Priority, mostName), plain(j.Reason)
	}
	return queue, nil
}

// Shares asks a node how its site is shared, on behalf of the caller. The error is a *Fault.
func (p *Peers) Shares(ctx context.Context, caller identity.Caller, node identity.NodeName, q QueueQuery) (ivoa.SiteShares, error) {
	shares, err := report[ivoa.SiteShares](ctx, p, caller, node, "/shares", q)
	if err != nil {
		return shares, err
	}
	if shares.Site != string(node) || len(shares.Accounts) > q.Limit {
		return shares, fault(Wrong, "it answers with another list than was asked for")
	}
	shares.HalfLife = short(shares.HalfLife, mostName)
	for _, a := range shares.Accounts {
		if len(a.Path) == 0 || len(a.Path) > maxPath {
			return shares, fault(Broken, "it lists an account with a path of %d owners", len(a.Path))
		}
		for i, owner := range a.Path {
			a.Path[i] = short(owner, mostText)
		}
	}
	return shares, nil
}

// report reads the one entry of the list with which a node answers a peer.
func report[T any](ctx context.Context, p *Peers, caller identity.Caller, node identity.NodeName, path string, q QueueQuery) (none T, err error) {
	if why := p.listing.enter(node, false); why != nil {
		return none, why
	}
	defer func() { p.listing.leave(node, !IsFault(err, Slow) && !IsFault(err, Unreachable)) }()
	query := url.Values{"limit": {strconv.Itoa(q.Limit)}}
	if q.User != "" {
		query.Set("user", q.User)
	}
	status, body, err := p.call(ctx, caller, node, call{method: http.MethodGet, path: path + "?" + query.Encode(), route: path, most: min(mostAnswer+q.Limit*mostListed, mostEver)})
	switch {
	case err != nil:
		return none, inTime(ctx, err)
	case status == http.StatusNotFound:
		return none, fault(Refused, "it runs an older release")
	case status != http.StatusOK:
		return none, refusal(status, body)
	}
	var list ivoa.SiteList[T]
	if err := json.Unmarshal(body, &list); err != nil || len(list.Sites) != 1 {
		return none, fault(Broken, "its answer can't be read")
	}
	return list.Sites[0], nil
}
