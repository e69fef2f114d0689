package fanout

import (
	"context"
	"net/http"
	"net/url"

	"github.com/go-json-experiment/json"

	"starling/federation/identity"
)

// AccessRoute is where a node's API says what the caller may do with one of its stores.
const AccessRoute = "/stores/:store/access"

// StoreAccess says whether a user may write to a store, or why not.
type StoreAccess struct {
	Writable bool   `json:"writable"`
	Reason   string `json:"reason,omitempty"`
}

// StoreAccess asks another node about one of its stores, on behalf of the caller. The error is a
// *Fault.
func (p *Peers) StoreAccess(ctx context.Context, caller identity.Caller, node identity.NodeName, store string) (StoreAccess, error) {
	header := http.Header{}
	if caller.Proposal != "" {
		header.Set(proposalHeader, caller.Proposal)
	}
	status, body, err := p.call(ctx, caller, node, call{
		method: http.MethodGet, path: "/stores/" + url.PathEscape(store) + "/access", route: AccessRoute, header: header, most: mostProblem,
	})
	switch {
	case err != nil:
		return StoreAccess{}, err
	case status == http.StatusNotFound:
		return StoreAccess{}, fault(Refused, "it runs an older release")
	case status != http.StatusOK:
		return StoreAccess{}, refusal(status, body)
	}
	var access StoreAccess
	if err := json.Unmarshal(body, &access); err != nil {
		return StoreAccess{}, fault(Broken, "its answer can't be read: %v", err)
	}
	access.Reason = plain(access.Reason)
	return access, nil
}
