package consensus

import (
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/consensus/boltfile"
	"starling/consensus/consensustest"
	"starling/consensus/entries"
)

func TestTheLogShrinksAfterACampaign(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := emptyCluster(t, 1)
		c.timing.Trailing, c.timing.Compact, c.timing.Retain = 4096, 1024, 10*time.Second
		c.grow(2)
		leader := c.mustLead()
		// Records after a gap fill the log, and cost the state nothing.
		filler := entries.EncodeEntry([]entries.Group{{Store: (*leader.log.epochs.Load())[0].Store, First: 1e6, Commands: [][]byte{make([]byte, entryBytes)}}})
		for range 5 * smallLog / 2 / entryBytes {
			require.NoError(t, leader.log.raft.Apply(filler, 0).Error())
		}
		tidied := func(m *member) int64 {
			require.NoError(t, m.log.Tidy(t.Context()))
			size, err := boltfile.Size(m.log.disk.path)
			require.NoError(t, err)
			return size
		}
		assert.Greater(t, tidied(leader), int64(2*smallLog), "a follower that reboots needs the recent entries")

		time.Sleep(c.timing.Retain)
		for _, m := range c.members {
			assert.Less(t, tidied(m), int64(smallLog))
		}
		leader.write(consensustest.Run(0)...)
		leader.barrier()
		for _, m := range c.members {
			m.kill()
			m.up(false)
		}
		c.member().up(false)
		c.add(c.members[2], (*Raft).AddVoter)
		c.agree(1)
	})
}

func TestShrinkingTheLogLosesNoEntryAndNoVote(t *testing.T) {
	t.Parallel()
	dir := consensustest.Dir(t)
	f, err := openLogStore(dir, false)
	require.NoError(t, err)
	const count = 300
	var writer sync.WaitGroup
	writer.Go(func() {
		for i := uint64(1); i <= count; i++ {
			assert.NoError(t, f.StoreLog(&raft.Log{Index: i, Type: raft.LogNoop}))
			assert.NoError(t, f.SetUint64(termKey, i))
			assert.NoError(t, f.GetLog(i, new(raft.Log)))
		}
	})
	for range 20 {
		assert.NoError(t, f.shrink())
	}
	writer.Wait()
	require.NoError(t, f.shrink())
	require.NoError(t, f.Close())
	require.NoError(t, os.WriteFile(f.copyPath(), []byte("half a copy"), 0o600))

	f, err = openLogStore(dir, false)
	require.NoError(t, err)
	defer f.Close()
	assert.NoFileExists(t, f.copyPath())
	first, last, err := VerifyLog(f, 0)
	require.NoError(t, err)
	term, err := f.GetUint64(termKey)
	require.NoError(t, err)
	assert.Equal(t, []uint64{1, count, count}, []uint64{first, last, term})
}
