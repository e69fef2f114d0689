package fanout

import (
	"context"
	"net/http"
	"net/url"

	"github.com/go-json-experiment/json"

	"starling/api/ivoa"
	"starling/federation/identity"
)

// AccessRoute is where a node's API says what the caller may do with one of its stores.
const AccessRoute = "/stores/:store/access"

// SizeRoute is where it says how large a file or directory in one of them is.
const SizeRoute = "/stores/:store/size"

// StoredSize is the answer at SizeRoute.
type StoredSize struct {
	Bytes int64 `json:"bytes"`
}

// StoredSize asks another node how many bytes lie at a place of its stores, on behalf of the caller.
func (p *Peers) StoredSize(ctx context.Context, caller identity.Caller, at ivoa.Stored) (int64, error) {
	var size StoredSize
	err := p.askStore(ctx, caller, identity.NodeName(at.Node), SizeRoute, url.PathEscape(at.Store)+"/size?path="+url.QueryEscape(at.Path), &size)
	return size.Bytes, err
}

// StoreAccess says whether a user may write to a store, or why not.
type StoreAccess struct {
	Writable bool   `json:"writable"`
	Reason   string `json:"reason,omitempty"`
}

// StoreAccess asks another node about one of its stores, on behalf of the caller. The error is a
// *Fault.
func (p *Peers) StoreAccess(ctx context.Context, caller identity.Caller, node identity.NodeName, store string) (StoreAccess, error) {
	var access StoreAccess
	err := p.askStore(ctx, caller, node, AccessRoute, url.PathEscape(store)+"/access", &access)
	access.Reason = plain(access.Reason)
	return access, err
}

func (p *Peers) askStore(ctx context.Context, caller identity.Caller, node identity.NodeName, route, path string, answer any) error {
	header := http.Header{}
	if caller.Proposal != "" {
		header.Set(proposalHeader, caller.Proposal)
	}
	most := mostProblem
	if route == MatchRoute {
		most = maxMatches
	}
	status, body, err := p.call(ctx, caller, node, call{
		method: http.MethodGet, path: "/stores/" + path, route: route, header: header, most: most,
	})
	switch {
	case err != nil:
		return err
	case status == http.StatusNotFound && route == AccessRoute:
		return fault(Refused, "it runs an older release")
	case status != http.StatusOK:
		return refusal(status, body)
	}
	if err := json.Unmarshal(body, answer); err != nil {
		return fault(Broken, "its answer can't be read: %v", err)
	}
	return nil
}
