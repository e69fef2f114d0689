package cluster

import (
	"fmt"
	"slices"

	"starling/accounting"
	"starling/consensus/statedb"
	"starling/federation/membership"
)

// A peerLineage is what another node has announced of its record since this node started.
type peerLineage struct {
	server    string
	note      []byte // the last that was read
	recovered bool   // it has left this node's lineage. That stays true while it is down
}

func (l *peerLineage) update(m membership.Member, own uint64) {
	if m.Server != l.server { // it has moved its log aside
		l.server, l.recovered = m.Server, false
	}
	if m.State != membership.Alive || sameBytes(l.note, m.Note) {
		return
	}
	l.note = m.Note
	n, said := readNote(m.Note)
	if !said {
		return
	}
	l.recovered = statedb.Supersedes(n.Branch, own)
}

// checkRecoveries warns if a member continues another record. It only warns: no single site may stop the others (promise 17).
func (c *Cluster) checkRecoveries(list acquaintances) {
	for _, a := range list {
		if !a.lineage.recovered || c.revoked.excludes(string(a.Node), a.certificate) || !slices.Contains(c.log.Members(), accounting.NodeName(a.Node)) {
			continue
		}
		trouble := fmt.Errorf("%s was recovered or restored without this node, so there are two records, and each can spend a whole hard limit: "+
			"stop this node, run starling debug recover --rejoin --yes, and start it. If the recovery was a mistake, do that at %[1]s instead", a.Node)
		if c.split.Swap(&trouble) == nil {
			c.slog.Error("a member continues another record than this node", "error", trouble)
		}
		return
	}
	c.split.Store(nil)
}
