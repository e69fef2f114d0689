package cluster

import (
	"crypto/rand"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/consensus"
)

func threeVoters(t *testing.T) (a, b, c *site) {
	a = newSite(t, "a").up()
	b, c = newSite(t, "b", a).up(), newSite(t, "c", a).up()
	for _, s := range []*site{a, b, c} {
		s.eventually("all to vote, and be heard", func() bool {
			return s.votes("b") && s.votes("c") && s.cluster.acquaintances.Load().of("a").lineage.wasShared
		})
	}
	return a, b, c
}

func (s *site) recoverLog() {
	s.down()
	require.NoError(s, consensus.Recover(s.dir, rand.Reader, slog.New(slog.DiscardHandler)))
	s.up()
}

func (s *site) rejoinLog() {
	s.down()
	_, err := consensus.Rejoin(s.dir, filepath.Join(s.dir, "sessions.db"))
	require.NoError(s, err)
	s.up()
}

func (s *site) warns(of string) bool { return strings.Contains(fmt.Sprint(s.cluster.Trouble()), of) }

func TestPromise4AMajorityThatReturnsAfterARecoveryKeepsNoSecondRecord(t *testing.T) {
	t.Parallel()
	a, b, c := threeVoters(t)
	b.down()
	c.down()
	a.recoverLog()
	b.up()
	c.up()
	for _, s := range []*site{b, c} {
		s.eventually("a refusal", func() bool { return s.warns("a majority of which was given up") && s.cluster.split.Load() != nil })
	}
	b.write(1)
	assert.Error(t, b.cluster.Log().Strong(t.Context()))
	assert.NoError(t, a.cluster.Trouble())

	b.rejoinLog()
	a.eventually("the record that has waited", func() bool { return a.has(1) })
	assert.False(t, c.has(1))
	assert.NoError(t, b.cluster.Trouble())
}

func TestAnOnlyVoterThatReturnsAfterARecoveryWaitsUntilThatIsUndone(t *testing.T) {
	t.Parallel()
	a := newSite(t, "a")
	a.config.Voters = 1
	b := newSite(t, "b", a.up()).up()
	a.down()
	b.recoverLog()
	a.up()
	a.eventually("a warning", func() bool { return a.warns("b was recovered") && a.member("a").Role == "leader" })
	a.write(1)
	a.eventually("the record to be held back", func() bool { return a.cluster.Log().Status().Error != "" })
	assert.Error(t, a.cluster.Log().Strong(t.Context()))
	assert.False(t, a.has(1))

	b.rejoinLog()
	b.eventually("the record", func() bool { return b.has(1) })
	assert.NoError(t, a.cluster.Trouble())
}

func TestPromise17ARecoveryDoesNotStopAMajorityThatRuns(t *testing.T) {
	t.Parallel()
	a, b, c := threeVoters(t)
	a.recoverLog()
	for _, s := range []*site{b, c} {
		s.eventually("a warning", func() bool { return s.warns("--rejoin") })
	}
	b.write(1)
	c.eventually("the record", func() bool { return c.has(1) })
}
