package node

import (
	"fmt"
	"maps"
	"slices"

	"starling/federation/text"
	"starling/node/broker/booking"
	"starling/node/engine"
)

// loginWarnings say where the node and its executors disagree on whose logins jobs have, and on the stores of those.
func (b *Broker) loginWarnings(tx *engine.Tx) (list []string) {
	executors := slices.Collect(maps.Values(b.booking.Executors(tx)))
	if b.site.LocalUsers != nil && !slices.ContainsFunc(executors, func(e *booking.Executor) bool { return e.Alive(tx.Now()) && e.NeedsLogins() }) {
		list = append(list, "localUsers needs the executor starling-slurm, which isn't connected; journalctl -u starling-slurm -n 20 says why")
	}
	for _, e := range executors {
		name := text.Line(e.Registration.Name, maxTrouble)
		switch {
		case !e.Alive(tx.Now()):
		case e.NeedsLogins() == (b.site.LocalUsers != nil):
			for _, s := range b.site.Stores {
				if s.AsUser && !(slices.Contains(e.Registration.InPlace, s.Directory) && (s.ReadOnly || slices.Contains(e.Registration.Live, s.Directory))) {
					list = append(list, fmt.Sprintf("executor %s lacks the store %s: add the same entry of stores to its configuration (slurm.yaml), and restart it", name, s.Name))
				}
			}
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
