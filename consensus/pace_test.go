package consensus

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/consensus/consensustest"
	"starling/consensus/entries"
)

func TestManyBusyNodesShareEntries(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := emptyCluster(t, 1)
		c.linger = DefaultLinger
		c.grow(manySenders + 1)
		leader := c.mustLead()
		before := leader.log.raft.LastIndex()
		const groups = 70
		for n := range groups {
			c.members[n%len(c.members)].write(consensustest.Run(n)...)
			time.Sleep(30 * time.Millisecond)
		}
		c.check(groups)
		assert.Less(t, int(leader.log.raft.LastIndex()-before), groups/2)
	})
}

func TestOnlySmallEntriesOfManySendersWait(t *testing.T) {
	p, now := entryPace{gap: time.Minute, sent: map[entries.StoreID]time.Time{}}, time.Now()
	waiting := func(bytes int) []*proposal {
		return []*proposal{{group: entries.Group{Commands: [][]byte{make([]byte, bytes)}}}}
	}
	for i := range manySenders {
		assert.Zero(t, p.delay(now, waiting(1)))
		p.note(now, []entries.Group{{Store: entries.StoreID(rune('a' + i))}})
	}
	assert.Equal(t, time.Minute, p.delay(now, waiting(1)))
	assert.Zero(t, p.delay(now, waiting(entryBytes)))

	now = now.Add(2 * busyFor)
	p.note(now, []entries.Group{{Store: "a"}})
	assert.Zero(t, p.delay(now, waiting(1)), "the others have fallen silent")
}
