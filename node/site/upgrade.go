package site

import (
	"starling/accounting"
	"starling/node/problem"
)

// RequireUpgrade refuses a feature that needs the newest commands while the federation doesn't use them.
// Such a command must not reach the outbox: it would wait there, and so would all behind it.
func (n *Node) RequireUpgrade(feature string) error {
	if version := n.Record.SharedVersion(); version == 0 || version >= accounting.Version {
		return nil
	}
	advice := "An operator must run: starling nodes finalise"
	if upgrade := n.Record.Status().Upgrade; upgrade != nil {
		advice = upgrade.Advice()
	}
	return problem.New(problem.CodeConflict, "%s is new in this version. %s", feature, advice)
}
