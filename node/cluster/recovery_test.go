package cluster

import (
	"crypto/rand"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"starling/consensus"
)

func threeVoters(t *testing.T) (a, b, c *site) {
	a = newSite(t, "a").up()
	b, c = newSite(t, "b", a).up(), newSite(t, "c", a).up()
	for _, s := range []*site{a, b, c} {
		s.eventually("all to vote", func() bool {
			return s.votes("b") && s.votes("c")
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

func TestPromise17AMajorityThatReturnsAfterARecoveryWarnsAndGoesOn(t *testing.T) {
	t.Parallel()
	a, b, c := threeVoters(t)
	b.down()
	c.down()
	a.recoverLog()
	b.up()
	c.up()
	for _, s := range []*site{b, c} {
		s.eventually("a warning", func() bool { return s.warns("a was recovered or restored without this node") })
	}
	b.write(1)
	c.eventually("the record", func() bool { return c.has(1) })

	a.rejoinLog()
	a.eventually("the majority's record", func() bool { return a.has(1) })
	b.eventually("the warning to end", func() bool { return b.cluster.Trouble() == nil })
}
