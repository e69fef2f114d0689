package fanout

import (
	"context"
	"encoding/json/v2"
	"errors"
	"net/http"
	"net/url"
	"slices"

	"golang.org/x/sync/errgroup"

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

// StoreAccess says whether a user may write to a store, or why not.
type StoreAccess struct {
	Writable bool   `json:"writable"`
	Reason   string `json:"reason,omitempty"`
}

// checkOlderStores is CheckStores for a node that knows no grants, and is asked about each place.
func (p *Peers) checkOlderStores(ctx context.Context, caller identity.Caller, r GrantRequest) GrantAnswer {
	const parallel = 32
	findings := make([]Finding, len(r.Places))
	var calls errgroup.Group
	calls.SetLimit(parallel)
	for i, place := range r.Places {
		calls.Go(func() error {
			if at := place.At(); place.Use == Write && at.Store != ivoa.StoreHome {
				findings[i] = p.storeAccess(ctx, caller, at)
			} else if place.Use == Read && r.Measure {
				findings[i] = p.storedSize(ctx, caller, at)
			}
			return nil
		})
	}
	_ = calls.Wait()
	return GrantAnswer{Findings: findings}
}

func (p *Peers) storedSize(ctx context.Context, caller identity.Caller, at ivoa.Stored) Finding {
	var size StoredSize
	if err := p.askStore(ctx, caller, identity.NodeName(at.Node), SizeRoute, url.PathEscape(at.Store)+"/size?path="+url.QueryEscape(at.Path), &size); err != nil {
		return Finding{Absent: IsAbsent(err), Reason: err.Error()}
	}
	return Finding{Bytes: size.Bytes}
}

func (p *Peers) storeAccess(ctx context.Context, caller identity.Caller, at ivoa.Stored) Finding {
	var access StoreAccess
	if err := p.askStore(ctx, caller, identity.NodeName(at.Node), AccessRoute, url.PathEscape(at.Store)+"/access", &access); err != nil {
		return Finding{Reason: err.Error()}
	}
	return Finding{Refused: !access.Writable, Reason: plain(access.Reason)}
}

// IsAbsent reports whether a node's error is about the data, and not about their store.
func IsAbsent(err error) bool {
	f, is := errors.AsType[*Fault](err)
	return is && slices.Contains([]int{400, 404, 409, 410, 413}, f.Status)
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
