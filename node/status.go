package node

import (
	"fmt"

	"starling/api/ivoa"
	"starling/consensus"
	"starling/node/engine"
)

// Unfinished is how many sessions were accepted here and have not ended.
func (b *Broker) Unfinished() (n int) {
	b.site.Engine.Decide(func(tx *engine.Tx) {
		n = tx.Live()
		for _, s := range tx.Resident() {
			if s.Phase == ivoa.SessionOffered {
				n--
			}
		}
	})
	return n
}

// Ready says, in words for people, why the node takes no work; nothing: it does.
func (b *Broker) Ready() []string {
	var why []string
	if err := b.site.Store.Failed(); err != nil {
		why = append(why, err.Error())
	}
	if err := b.site.Record.Err(); err != nil {
		why = append(why, fmt.Sprintf("the record of history and accounts: %v", err))
	}
	b.site.Engine.Decide(func(tx *engine.Tx) {
		if b.booking.Stopping(tx) {
			why = append(why, "the node is stopping")
		}
	})
	return why
}

// LogStatus is where the log of history and accounts stands.
func (b *Broker) LogStatus() consensus.Status { return b.site.Record.Status() }
