package site

import (
	"context"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/ivoa"
	"starling/federation/identity"
)

// Location says who answers for what a UUID names.
type Location struct {
	// Node is this node if the session is between two nodes, or was closed: the record answers then. "": nobody knows.
	Node identity.NodeName
	// Lost says that the node is unreachable or was removed, and that the record has the session's last known state.
	Lost bool
	// Ended says that the session had ended before its node was lost.
	Ended bool
}

// Locate finds the node of a session, which may have moved, or of anything else that has a UUID. It is the only way to
// find a session's node: the UUID names just the first one.
func (n *Node) Locate(ctx context.Context, id identity.UUID) (at Location) {
	if n.Network == nil {
		return Location{Node: n.Name}
	}
	if at.Node = n.Name; id.Owner() != n.Name.Tag() {
		at.Node, _ = n.Network.Owner(id.Owner())
	}
	// Without the record, the node that made the UUID is the best guess.
	_ = n.Record.View(ctx, func(view accounting.View) error {
		at = n.locateIn(view, id, at.Node)
		return nil
	})
	return at
}

func (n *Node) locateIn(view accounting.View, id identity.UUID, node identity.NodeName) Location {
	moved, err := ledger.FindRelocation(view, id)
	if err != nil || moved == nil && (node == n.Name || n.Peer(node).Alive) {
		return Location{Node: node}
	}
	if moved != nil {
		node = identity.NodeName(moved.Node)
	}
	if custody, err := ledger.FindCustody(view, id); custody != nil && err == nil {
		if custody.To != "" || custody.Closed != "" {
			return Location{Node: n.Name}
		}
		node = identity.NodeName(custody.Node)
		return Location{Node: node, Lost: !n.Peer(node).Alive}
	}
	if n.Peer(node).Alive {
		return Location{Node: node}
	}
	if outcome, err := ledger.FindOutcome(view, id); outcome != nil && err == nil {
		return Location{Node: identity.NodeName(outcome.Node), Lost: true, Ended: true}
	}
	return Location{Node: node}
}

// RequestKeeper returns the other living node that has a copy of an ended session's request; "" if there is none.
func (n *Node) RequestKeeper(ctx context.Context, id identity.UUID) identity.NodeName {
	e, _ := n.Ended(ctx, id) // this node then answers, and reports the failure
	if e == nil || identity.NodeName(e.RequestAt) == n.Name || !n.Peer(identity.NodeName(e.RequestAt)).Alive {
		return ""
	}
	return identity.NodeName(e.RequestAt)
}

// IsMember reports whether a node belongs to the federation, reachable or not.
func (n *Node) IsMember(node identity.NodeName) bool {
	if node == n.Name || n.Network == nil {
		return node == n.Name
	}
	_, known := n.Network.Owner(node.Tag())
	return known
}

// RecordedRun returns the session that the record counts for a run, and its phase if it has ended. The session is
// zero if the record has none, or can't be read. It checks no access.
func (n *Node) RecordedRun(ctx context.Context, id identity.JobID) (session identity.UUID, ended ivoa.SessionPhase) {
	_ = n.Record.View(ctx, func(view accounting.View) error {
		run, err := ledger.FindRun(view, accounting.SessionID(id.Session.String()), id.Run)
		if run != nil {
			ended = ivoa.SessionPhase(run.Phase)
			session, err = identity.ParseUUID(string(run.Session))
		}
		return err
	})
	return session, ended
}
