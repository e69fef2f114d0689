package node

import (
	"fmt"
	"slices"

	"starling/federation/text"
	"starling/node/engine"
)

// loginWarnings say where the node and its executors disagree on whose logins jobs have.
func (b *Broker) loginWarnings(tx *engine.Tx) (list []string) {
	for _, e := range b.booking.Executors(tx) {
		name := text.Line(e.Registration.Name, maxTrouble)
		switch {
		case !e.Alive(tx.Now()) || e.NeedsLogins() == (b.site.LocalUsers != nil):
		case b.site.Owner != nil && e.Registration.Shared != nil: // it may be there only to serve the node its shared directory
		case e.NeedsLogins():
			list = append(list, fmt.Sprintf("executor %s gets no jobs: it runs them under their users' logins, and the node has no localUsers", name))
		default:
			list = append(list, fmt.Sprintf("executor %s gets no jobs: the node has localUsers, which needs an executor with executor.slurm.userDirectory", name))
		}
	}
	slices.Sort(list)
	return list
}
