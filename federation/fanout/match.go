package fanout

import (
	"context"
	"net/url"

	"starling/api/ivoa"
	"starling/federation/identity"
)

// MatchRoute is where a node's API lists the paths of a store that match a pattern.
const MatchRoute = "/stores/:store/matches"

// Matches is the answer at MatchRoute.
type Matches struct {
	Paths []string `json:"paths"`
}

// maxMatches bounds that answer, in bytes.
const maxMatches = 16 << 20

// StoredMatches asks another node, on behalf of the caller, which paths below a directory of its stores match a pattern.
func (p *Peers) StoredMatches(ctx context.Context, caller identity.Caller, dir ivoa.Stored, pattern string) ([]string, error) {
	var found Matches
	query := url.Values{"path": {dir.Path}, "pattern": {pattern}}
	err := p.askStore(ctx, caller, identity.NodeName(dir.Node), MatchRoute, url.PathEscape(dir.Store)+"/matches?"+query.Encode(), &found)
	return found.Paths, err
}
