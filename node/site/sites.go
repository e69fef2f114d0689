package site

import (
	"slices"

	"starling/accounting"
	"starling/federation/digest"
	"starling/federation/identity"
)

// A Site is a node that gossip or the record knows, with what gossip says of it.
type Site struct {
	digest.Known
	// IsRecorded says that the log has it, or waits for it since a recovery.
	IsRecorded bool
	// IsMember is false for a node that has left or was removed, until gossip forgets it.
	IsMember bool
}

// Sites lists all sites, with this one. One that has been down for so long that gossip has forgotten it isn't alive.
func (n *Node) Sites() []Site {
	var known []digest.Known
	if n.Network != nil {
		known = n.Network.Known()
	}
	recorded := n.Record.Sites()
	for _, site := range recorded {
		name := identity.NodeName(site)
		if !slices.ContainsFunc(known, func(k digest.Known) bool { return k.Node == name }) {
			known = append(slices.Clip(known), digest.Known{Node: name, Self: name == n.Name, Alive: name == n.Name})
		}
	}
	sites := make([]Site, len(known))
	for i, k := range known {
		isRecorded := slices.Contains(recorded, accounting.NodeName(k.Node))
		sites[i] = Site{Known: k, IsRecorded: isRecorded, IsMember: isRecorded || n.IsMember(k.Node)}
	}
	return sites
}
