package site

import "starling/node/problem"

// firstFinalisedVersion is the first version of the commands that waits for starling nodes finalise.
const firstFinalisedVersion = 5

// Speaks reports whether the log takes commands of a version.
func (n *Node) Speaks(version int) bool {
	shared := n.Record.SharedVersion()
	return shared == 0 || shared >= version
}

// RequireUpgrade is RequireVersion for the features of version 5.
func (n *Node) RequireUpgrade(feature string) error {
	return n.RequireVersion(firstFinalisedVersion, feature)
}

// RequireVersion refuses a feature that needs commands of a version while the federation doesn't use them.
// Such a command must not reach the outbox: it would wait there, and so would all behind it.
func (n *Node) RequireVersion(version int, feature string) error {
	if n.Speaks(version) {
		return nil
	}
	advice := "An operator must run: starling nodes finalise"
	if upgrade := n.Record.Status().Upgrade; upgrade != nil {
		advice = upgrade.Advice()
	}
	return problem.New(problem.CodeConflict, "%s is new in this version. %s", feature, advice)
}
