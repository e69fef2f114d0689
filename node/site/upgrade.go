package site

import (
	"starling/api/feature"
	"starling/node/problem"
)

// Enabled reports whether the federation uses a feature. A node by itself has them all.
func (n *Node) Enabled(f feature.Feature) bool {
	shared := n.Record.SharedVersion()
	return shared == 0 || f.In(shared)
}

// Require refuses what needs a feature while the federation doesn't use it.
// Its commands must not reach the outbox: they would wait there, and so would all behind them.
func (n *Node) Require(f feature.Feature, what string) error {
	if n.Enabled(f) {
		return nil
	}
	advice := "An operator must run: starling nodes finalise"
	if upgrade := n.Record.Status().Upgrade; upgrade != nil {
		advice = upgrade.Advice()
	}
	return problem.New(problem.CodeConflict, "%s is new in this version. %s", what, advice)
}
