package scheduling

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// No share or usage is over 100 %, and the children of an account together stay within their parent.
func TestSharesAndUsageAddUp(t *testing.T) {
	owners := []string{"alice", "bob", "P-7 alice", "P-7 bob", "survey P-8 carol", "survey P-9 carol", "survey P-9 dora"}
	rapid.Check(t, func(t *rapid.T) {
		v := newVirtual(t, Policy{Weights: map[string]float64{"P-7": 3, "bob": 0.5}}, 8)
		for range rapid.IntRange(1, 8).Draw(t, "jobs") {
			booked := Span(rapid.IntRange(1, 6).Draw(t, "hours")) * Hour
			runs := Span(rapid.IntRange(1, 60).Draw(t, "minutes")) * Minute
			v.submit(rapid.SampledFrom(owners).Draw(t, "owner"), rapid.Int64Range(1, 6).Draw(t, "cores"), booked, runsFor(runs))
			v.run(Span(rapid.IntRange(0, 60).Draw(t, "pause")) * Minute)
			requireChildrenWithinParents(t, v.site.Shares(v.now))
		}
	})
}

func requireChildrenWithinParents(t require.TestingT, list []Standing) {
	const roundoff = 1e-6
	rest := map[string]*Standing{"": {Share: 1, Used: 1}}
	for _, s := range list {
		require.LessOrEqual(t, max(s.Share, s.Used), 1.0, "%v", s.Path)
		parent := rest[strings.Join(s.Path[:len(s.Path)-1], " ")]
		parent.Share -= s.Share
		parent.Used -= s.Used
		parent.Usage.Cores -= s.Usage.Cores
		require.Greater(t, parent.Used, -roundoff, "the used part of %v", s.Path)
		require.Greater(t, parent.Share, -roundoff, "the share of %v", s.Path)
		if len(s.Path) > 1 {
			require.Greater(t, parent.Usage.Cores, -roundoff, "the core-seconds of %v", s.Path)
		}
		rest[strings.Join(s.Path, " ")] = &s
	}
}
