package consensus

import "starling/accounting"

// living finds out which servers are alive, as of now. Of a node that came back as
// another server the one that it was is dead.
func (r *core) living() func(Server) bool {
	if r.members == nil {
		return func(Server) bool { return true }
	}
	found := make(map[string]Member)
	for _, m := range r.members() {
		found[m.Node] = m
	}
	return func(s Server) bool { return s.ID == r.id || found[s.Node].Is(s) }
}

// commandVersion is the newest version of commands that may be put into the log:
// what all members have announced, or what the log has already.
func (r *core) commandVersion() int {
	if r.members == nil {
		return accounting.Version
	}
	return max(commonVersion(accounting.Version, r.Servers(), r.id, r.members()), r.state.Version())
}

// SharedVersion is the newest version of commands that all members know.
func (r *Raft) SharedVersion() int { return r.commandVersion() }

// SharedVersion is 0: no other node reads this log.
func (l *Local) SharedVersion() int { return 0 }
