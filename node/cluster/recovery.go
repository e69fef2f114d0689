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
	wasShared bool   // it has announced this node's lineage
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
	l.wasShared = l.wasShared || n.Branch == own
}

// checkRecoveries suspends this node's part in the log if a member was recovered while it was down. Otherwise a majority
// that returns would keep a second record, and spend each hard limit again. A node that was running only warns: no
// single site may stop the others (promise 17).
func (c *Cluster) checkRecoveries(list acquaintances) {
	var trouble error
	suspend := false
	for _, a := range list {
		if !a.lineage.recovered || c.revoked.excludes(string(a.Node), a.certificate) || !slices.Contains(c.log.Members(), accounting.NodeName(a.Node)) {
			continue
		}
		if !a.lineage.wasShared {
			suspend = true
			trouble = fmt.Errorf("%s was recovered or restored without this node, whose records now wait: "+
				"stop this node, run starling debug recover --rejoin --yes, and start it. If the recovery was a mistake, do that at %[1]s instead", a.Node)
			break
		}
		trouble = fmt.Errorf("%s was recovered or restored while this node ran, so there are two records, and each can spend a whole hard limit: "+
			"stop all nodes of one side, run starling debug recover --rejoin --yes at each, and start them", a.Node)
	}
	c.log.SetSuspended(suspend)
	if trouble == nil {
		c.split.Store(nil)
		return
	}
	if c.split.Swap(&trouble) == nil {
		c.slog.Error("a member continues another record than this node", "error", trouble)
	}
}
