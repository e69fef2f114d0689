package daemon

import (
	"context"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/federation/digest"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/cluster"
	"starling/node/config"
	"starling/node/site"
)

// network is the other nodes as a broker deals with them.
type network struct {
	*fanout.Peers
	cluster *cluster.Cluster
}

// networkOf is nil for a node that is alone.
func networkOf(o Options, shared *record, known *trust) site.Network {
	if shared.cluster == nil {
		return nil
	}
	peers, authorizer := otherNodes(o.Config, shared.cluster, known)
	return network{&fanout.Peers{Transport: peers, Authorizer: authorizer, Base: o.Config.URL, Now: o.Now, Moved: shared.moved}, shared.cluster}
}

// Owner is described at node.Network.
func (n network) Owner(tag identity.Tag) (identity.NodeName, bool) { return n.cluster.Owner(tag) }

// Known is described at node.Network.
func (n network) Known() []digest.Known { return n.cluster.Known() }

// moved reports whether a session has left the node that made its UUID.
func (r *record) moved(id identity.UUID) (moved bool) {
	_ = r.log.View(context.Background(), func(view accounting.View) error { // without the record, nothing has
		relocation, err := ledger.FindRelocation(view, id)
		moved = relocation != nil
		return err
	})
	return moved
}

type delegatedFunc = func(identity.Subject) (identity.Caller, error)

// delegatedBy judges the users of sessions that move here. A node that takes only issuers' tokens gets none.
func delegatedBy(c config.Config, known *trust) delegatedFunc {
	if c.Auth.Delegation == "exchange" {
		return nil
	}
	return known.Delegated
}
