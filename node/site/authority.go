package site

import (
	"cmp"
	"context"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/api/feature"
)

// AsSender is what the log will know of this node when it judges its next command.
func (n *Node) AsSender() ledger.Origin {
	members := n.Record.Members()
	origin := ledger.Origin{Version: n.Record.SharedVersion(), Members: func() ([]accounting.NodeName, error) { return members, nil }}
	if feature.SiteAccounts.In(origin.Version) {
		origin.Sender = accounting.NodeName(n.Name)
	}
	origin.Version = cmp.Or(origin.Version, accounting.Version) // a node by itself has all features
	return origin
}

// MaySend returns the refusal that a command of this node would get by its own copy of the record, or nil.
func (n *Node) MaySend(ctx context.Context, c accounting.Command) error {
	origin := n.AsSender()
	return n.Record.View(ctx, func(view accounting.View) error { return ledger.Authorize(view, origin, c) })
}
