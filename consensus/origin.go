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

func namesOf(servers []Server, more ...accounting.NodeName) []accounting.NodeName {
	names := slices.Clone(more)
	for _, s := range servers {
		names = append(names, accounting.NodeName(s.Node))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Members returns the names of the log's nodes, sorted.
func (r *Raft) Members() []accounting.NodeName { return namesOf(r.Servers()) }

// Sites returns the members, and the sites that are absent since a recovery, sorted.
func (r *Raft) Sites() []accounting.NodeName { return namesOf(r.Servers(), *r.absent.Load()...) }

// Members returns this node's name.
func (l *Local) Members() []accounting.NodeName {
	return []accounting.NodeName{accounting.NodeName(l.node)}
}

// Sites returns this node's name.
func (l *Local) Sites() []accounting.NodeName { return l.Members() }
