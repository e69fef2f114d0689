package consensus

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"starling/consensus/entries"
	"starling/consensus/statedb"
)

// belong settles that this node's log and state belong together.
func (r *Raft) belong(options RaftOptions) (err error) {
	if r.id, err = serverID(r.disk, options.Node, options.Random); err != nil {
		return err
	}
	if node := nodeOf(r.id); node != options.Node {
		return fmt.Errorf("%w: %s is of node %s, and this is %s", entries.ErrStateLost, LogFile, node, options.Node)
	}
	if err := finishRecovery(r.state, r.disk); err != nil {
		return err
	}
	s, err := readPositions(r.state, r.disk)
	if err != nil {
		return err
	}
	if err := s.Check(r.id); err != nil {
		return err
	}
	r.isNew = s.Marked == 0
	// A node that was started once without Bootstrap, and that nobody let in, has
	// nothing that another federation's first entry would replace.
	if s.Server == "" || options.Bootstrap && s.Term == 0 && s.Marked == 0 {
		return r.found(options)
	}
	return nil
}

// found binds a new log to the state, and begins a federation if asked to.
func (r *Raft) found(options RaftOptions) error {
	if !options.Bootstrap {
		return r.state.Update(func(c *statedb.Change) error { return statedb.SetServer(c, r.id) })
	}
	if options.Founding != nil {
		if err := options.Founding(); err != nil {
			return err
		}
	}
	// The state as it is becomes entry 1, so that those who join are sent it.
	const index = 1
	if err := r.disk.SetUint64(termKey, firstTerm); err != nil {
		return err
	}
	self := raft.Server{Suffrage: raft.Voter, ID: raft.ServerID(r.id), Address: serverAddress(r.id, options.Stream.Addr().String())}
	r.log.Info("a new federation begins", "server", r.id)
	return r.state.Update(func(c *statedb.Change) error {
		defer r.state.LoadOrigin(c.Tx)
		return errors.Join(statedb.SetServer(c, r.id), statedb.BeginFederation(c, options.Random), statedb.UseNewestVersion(c), statedb.PutMarker(c, statedb.Marker{
			Index: index, Term: firstTerm, Configuration: raft.Configuration{Servers: []raft.Server{self}}, ConfigurationIndex: index,
		}))
	})
}
