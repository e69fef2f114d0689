package consensus

import (
	"context"
	"crypto/rand"
	"errors"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"

	"starling/accounting"
	"starling/api/wire"
	"starling/consensus/consensustest"
	"starling/consensus/entries"
	"starling/consensus/statedb"
)

// foundedByOlderProgram sets the log's version back to what an older program would have left.
func (c *cluster) foundedByOlderProgram(version int) {
	for _, m := range c.members {
		require.NoError(c.t, m.log.state.Update(func(change *statedb.Change) error {
			return change.Rows(statedb.MetaBucket).Put(statedb.VersionKey, entries.Sequence(version).Bytes())
		}))
		m.log.finalised.Store(false)
	}
}

// sized is a session with a field that only the newest version has.
func sized(n int) []accounting.Command {
	commands := consensustest.Run(n)
	opened := commands[1].(accounting.OpenAttempt)
	opened.Size.Cores = 4711
	commands[1] = opened
	return commands
}

func TestANewFederationNeedsNoFinalising(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		for _, m := range gossiping(t, 3).members {
			assert.Equal(t, accounting.Version, m.log.SharedVersion(), m.name)
			assert.Nil(t, m.log.Status().Upgrade, m.name)
		}
	})
}

func TestTheLogKeepsItsVersionUntilAnUpgradeIsFinalised(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := gossiping(t, 3)
		c.foundedByOlderProgram(lastAutomaticVersion)
		m := c.follower()
		m.write(sized(0)...)
		c.check(1)
		assert.Equal(t, &wire.Upgrade{Version: lastAutomaticVersion, Newest: accounting.Version}, m.log.Status().Upgrade)
		assert.Equal(t, lastAutomaticVersion, m.log.state.Version(), "though all nodes have the new program")

		c.speak(m.name, lastAutomaticVersion)
		leader := c.mustLead()
		assert.Equal(t, []string{m.name}, leader.log.Status().Upgrade.OlderNodes)
		leader.write(accounting.FinaliseUpgrade{Node: "a", Time: consensustest.Noon, Version: accounting.Version})
		leader.write(sized(1)...)
		c.eventually("the order waits for the older node", func() error {
			if leader.log.Status().Error == "" {
				return errors.New("not yet")
			}
			return nil
		})
		waiting, _, err := leader.outbox.After(0, 100, 1<<20)
		require.NoError(t, err)
		require.Len(t, waiting, 5)
		for _, r := range waiting[1:] {
			assert.LessOrEqual(t, accounting.VersionOf(r.Command), lastAutomaticVersion, "an older program reads the outbox")
		}

		c.speak(m.name, accounting.Version)
		c.check(2)
		m.write(sized(2)...)
		c.check(3)
		for _, m := range c.members {
			assert.Nil(t, m.log.Status().Upgrade, m.name)
		}
		_, dump := leader.dump()
		assert.Contains(t, dump, "4711")
	})
}

func TestAFederationIsRestoredFromABackupOfTheRecord(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := gossiping(t, 3)
		for n, m := range c.members {
			m.write(consensustest.Run(n)...)
		}
		c.check(3)
		backups := map[*member]string{}
		for _, m := range c.members {
			backups[m] = c.dir()
			require.NoError(t, m.db.View(func(tx *bbolt.Tx) error { return tx.CopyFile(filepath.Join(backups[m], "sessions.db"), 0o600) }))
		}
		first, stale := c.members[2], c.members[0]
		require.NoError(t, first.log.Snapshot(func(tx *bbolt.Tx) error {
			return tx.CopyFile(filepath.Join(backups[first], statedb.FileName), 0o600)
		}))
		first.write(consensustest.Run(9)...) // is lost
		c.check(4)
		c.close()

		first.dir = backups[first]
		require.NoError(t, Restore(first.dir, rand.Reader))
		first.up(false)
		assert.Equal(t, first, c.mustLead())
		stale.up(false)
		assert.ErrorIs(t, stale.log.Join(context.Background(), []string{first.name}), entries.ErrRefused, "its log is of what was given up")
		stale.down()

		for _, m := range c.members[:2] {
			m.dir = backups[m]
			m.up(false)
			c.add(m, (*Raft).AddVoter)
		}
		for n, m := range c.members {
			m.write(consensustest.Run(3 + n)...)
		}
		c.check(6)
	})
}
