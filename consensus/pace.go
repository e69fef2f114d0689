package consensus

import (
	"maps"
	"time"

	"starling/consensus/entries"
)

const (
	// manySenders is from how many busy nodes on the leader spaces its entries. Fewer make few entries anyway.
	manySenders = 6
	// busyFor is how long a node counts as busy after it has sent a group.
	busyFor = time.Second
)

// entryPace spaces the leader's entries while many nodes send. Each entry is a transaction at every node, so with one
// for each sender's group the federation's work would grow with the square of its size.
type entryPace struct {
	gap  time.Duration
	last time.Time                     // of the last entry
	sent map[entries.StoreID]time.Time // when the busy nodes last had a group in one
}

// delay is how long proposals should wait for others to share their entry.
func (p *entryPace) delay(now time.Time, waiting []*proposal) time.Duration {
	if len(p.sent) < manySenders {
		return 0
	}
	size, count := 0, 0
	for _, w := range waiting {
		for _, command := range w.group.Commands {
			size, count = size+len(command), count+1
		}
	}
	if size >= entryBytes || count >= entryCommands {
		return 0
	}
	return max(0, p.gap-now.Sub(p.last))
}

// note records an entry.
func (p *entryPace) note(now time.Time, groups []entries.Group) {
	p.last = now
	maps.DeleteFunc(p.sent, func(_ entries.StoreID, at time.Time) bool { return now.Sub(at) > busyFor })
	for _, g := range groups {
		p.sent[g.Store] = now
	}
}
