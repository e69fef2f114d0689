package daemon

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"starling/api"
	"starling/api/auth/exchange"
	"starling/api/wire"
	"starling/federation/delegation"
	"starling/federation/identity"
	"starling/node/cluster"
	"starling/node/config"
	"starling/node/credentials"
)

// otherNodes are the nodes of a federation, and how this one says to them on whose
// behalf it asks (auth.delegation).
func otherNodes(c config.Config, all *cluster.Cluster, known *trust) (api.Peers, api.Authorizer) {
	var peers api.Peers = provingPeers{all, known}
	if c.Dev { // where roles need no proof
		peers = all
	}
	if c.Auth.Delegation == "assertion" || len(known.exchanges) == 0 {
		return peers, peers
	}
	d := newDelegator(c, all, known)
	if c.Auth.Delegation == "auto" {
		d.Otherwise = peers
		return peers, d
	}
	return tokensOnly{all}, d
}

func newDelegator(c config.Config, all *cluster.Cluster, known *trust) *exchange.Delegator {
	return &exchange.Delegator{
		Issuers:  known.exchanges,
		Audience: func(node identity.NodeName) (string, bool) { return audienceOf(c, all.Members(), node) },
	}
}

// openPeerKeeper is nil for a node that is alone, or signs assertions for users who have left.
func openPeerKeeper(o Options, all *cluster.Cluster, known *trust) (*credentials.PeerKeeper, error) {
	if all == nil || o.Config.Auth.Delegation != "exchange" {
		return nil, nil
	}
	return credentials.OpenPeers(keeperOptions(o, known), newDelegator(o.Config, all, known).Want)
}

// audienceOf is the audience of the tokens that a node may be sent.
func audienceOf(c config.Config, members []wire.Member, node identity.NodeName) (string, bool) {
	url := ownURL(c, members, node)
	return url, url != "" && (c.Dev || strings.HasPrefix(url, "https://"))
}

// ownURL is the URL that a node gossips. It says that itself, so the result is "" if the URL is another node's, or some storage's.
func ownURL(c config.Config, members []wire.Member, node identity.NodeName) string {
	var url string
	for _, m := range members {
		if m.Name == string(node) {
			url = m.URL
		}
	}
	taken := append([]string{c.URL}, c.Auth.Audience...)
	for _, d := range c.DataTokens {
		taken = append(taken, d.Audience, d.URL)
	}
	for _, m := range members {
		if m.Name != string(node) {
			taken = append(taken, m.URL)
		}
	}
	if slices.ContainsFunc(taken, func(other string) bool {
		return strings.EqualFold(strings.TrimRight(other, "/"), strings.TrimRight(url, "/"))
	}) {
		return ""
	}
	return url
}

// tokensOnly are the other nodes for one that takes nobody's word but an issuer's.
type tokensOnly struct{ *cluster.Cluster }

// Delegated takes no node's own word.
func (tokensOnly) Delegated(*http.Request) (identity.Subject, []identity.NodeName, error) {
	return identity.Subject{}, nil, fmt.Errorf("%w: this node takes tokens for itself only (auth.delegation: exchange)", delegation.ErrRefused)
}
