package consensus

import (
	"slices"

	"starling/accounting"
	"starling/api/wire"
)

// The versions of commands of the releases that used a new version as soon as all members knew it.
const (
	firstReleaseVersion  = 3
	lastAutomaticVersion = 4
)

// commandVersion is the newest version of commands that may be put into the log. It is the version that
// the log has already, so that every node can go back to its former program until an operator finalises
// the upgrade.
func (r *core) commandVersion() int {
	if r.members == nil || r.finalised.Load() {
		return accounting.Version
	}
	used := r.state.Version()
	if used >= accounting.Version {
		r.finalised.Store(true)
		return used
	}
	supported := r.supportedVersion()
	if supported > lastAutomaticVersion { // nobody can tell any more which program the nodes had before
		return max(used, firstReleaseVersion)
	}
	return max(used, min(supported, lastAutomaticVersion))
}

// supportedVersion is the newest version of commands that all members have announced.
func (r *core) supportedVersion() int {
	return commonVersion(accounting.Version, r.Servers(), r.id, r.members())
}

// SharedVersion is the newest version of commands that the log takes.
func (r *Raft) SharedVersion() int { return r.commandVersion() }

// SharedVersion is 0: no other node reads this log.
func (l *Local) SharedVersion() int { return 0 }

// upgrade is nil if the log uses this program's version.
func (r *core) upgrade() *wire.Upgrade {
	u := wire.Upgrade{Version: r.commandVersion(), Newest: accounting.Version}
	if u.Version >= u.Newest {
		return nil
	}
	members := r.members()
	for _, s := range r.Servers() {
		if commonVersion(u.Newest, []Server{s}, r.id, members) < u.Newest {
			u.OlderNodes = append(u.OlderNodes, s.Node)
		}
	}
	slices.Sort(u.OlderNodes)
	return &u
}
