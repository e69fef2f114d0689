package consensus

import (
	"slices"

	"go.etcd.io/bbolt"

	"starling/accounting"
	"starling/accounting/ledger"
	"starling/consensus/entries"
	"starling/consensus/statedb"
)

// originOf says where a group comes from. The members are read from the state, which has applied the same entries at
// every node, and not from raft, which may know later ones.
func originOf(tx *bbolt.Tx, g entries.Group) ledger.Origin {
	return ledger.Origin{Sender: accounting.NodeName(g.Sender), Members: func() (members []accounting.NodeName, err error) {
		servers, err := statedb.Servers(tx)
		for _, s := range servers {
			members = append(members, accounting.NodeName(nodeOf(string(s.ID))))
		}
		return members, err
	}}
}

// Sites returns the names of the log's members, sorted.
func (r *Raft) Sites() (sites []accounting.NodeName) {
	for _, s := range r.Servers() {
		sites = append(sites, accounting.NodeName(s.Node))
	}
	slices.Sort(sites)
	return slices.Compact(sites)
}

// Sites returns this node's name.
func (l *Local) Sites() []accounting.NodeName {
	return []accounting.NodeName{accounting.NodeName(l.node)}
}
