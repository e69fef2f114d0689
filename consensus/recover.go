package consensus

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"github.com/hashicorp/raft"

	"starling/consensus/boltfile"
	"starling/consensus/statedb"
)

// Recover makes the node of a directory the only voter of its federation, with all
// that it has, the tail of its log included, whether that was committed or not: for
// when a majority is lost for good. Those who are left Rejoin; whoever comes back
// without doing so is refused, for the federation has another lineage from here on.
//
// The node must be down. All is done in one transaction, or, with an error, nothing;
// a crash after it is made up for when the node starts.
func Recover(dir string, random io.Reader, log *slog.Logger) (err error) {
	for _, name := range []string{statedb.FileName, LogFile} {
		if _, err := os.Stat(filepath.Join(dir, name)); err != nil {
			return fmt.Errorf("recover %s: this node was never in a federation: %w", dir, err)
		}
	}
	state, err := statedb.OpenState(statedb.Options{Dir: dir, Log: log})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, state.Close()) }()
	store, err := openLogStore(dir, false)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	if err := recoverFiles(state, store, random); err != nil {
		return fmt.Errorf("recover %s: %w", dir, err)
	}
	return nil
}

func recoverFiles(state *statedb.File, log LogDisk, random io.Reader) error {
	id, err := log.Get(serverIDKey)
	if err != nil {
		return fmt.Errorf("%w: %s names no server: %w", boltfile.ErrCorrupt, LogFile, err)
	}
	if err := finishRecovery(state, log); err != nil {
		return err
	}
	s, err := readPositions(state, log)
	if err != nil {
		return err
	}
	if err := s.Check(string(id)); err != nil {
		return err
	}
	if s.Marked == 0 {
		return errors.New("this node was never let into a federation: it has nothing to go on from")
	}
	err = state.Update(func(c *statedb.Change) error {
		return boltfile.Guard(func() error { return TakeOver(c, log, s, string(id), random) })
	})
	if err != nil {
		return err
	}
	return finishRecovery(state, log)
}

// TakeOver applies the tail of the log, leaves one voter, and begins another
// lineage.
func TakeOver(c *statedb.Change, log LogDisk, s Positions, id string, random io.Reader) error {
	end := s.At
	if end.Index < s.Marked {
		return fmt.Errorf("%w: the state has %d entries, its marker says %d", boltfile.ErrCorrupt, end.Index, s.Marked)
	}
	var done statedb.Outcome
	for index := end.Index + 1; index <= s.Last; index++ {
		var entry raft.Log
		if err := log.GetLog(index, &entry); err != nil {
			return fmt.Errorf("%w: entry %d of the log: %w", boltfile.ErrCorrupt, index, err)
		}
		if _, err := ApplyLog(c, &entry, &done); err != nil {
			return fmt.Errorf("apply entry %d: %w", index, err)
		}
		end = statedb.Position{Index: entry.Index, Term: entry.Term}
	}
	if err := statedb.PutRaftPosition(c, end); err != nil {
		return err
	}
	was, err := statedb.CurrentMarker(c.Tx)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(was.Configuration.Servers, func(s raft.Server) bool { return string(s.ID) == id })
	if i < 0 {
		return fmt.Errorf("%s was taken out of the federation before; recover another node", id)
	}
	self := was.Configuration.Servers[i]
	was.Index, was.Term = end.Index, end.Term
	return errors.Join(
		continueAlone(c, *was, self, random),
		c.Rows(statedb.MetaBucket).Put(recoveredKey, binary.BigEndian.AppendUint64(nil, s.Last)))
}

// continueAlone makes a server the only voter from a marker on, in a new lineage.
func continueAlone(c *statedb.Change, was statedb.Marker, self raft.Server, random io.Reader) error {
	self.Suffrage = raft.Voter
	alone := raft.Configuration{Servers: []raft.Server{self}}
	absent := slices.DeleteFunc(serversOf(was.Configuration), func(s Server) bool { return s.Node == nodeOf(string(self.ID)) })
	return errors.Join(
		statedb.PutConfiguration(c, was.Index, raft.EncodeConfiguration(alone)),
		statedb.PutMarker(c, statedb.Marker{Index: was.Index, Term: was.Term, Configuration: alone, ConfigurationIndex: was.Index}),
		statedb.RenewLineage(c, random, namesOf(absent)))
}

// Branch tells the lineages of one federation apart. It is 0 before the first recovery or restore.
func (r *Raft) Branch() uint64 { return r.state.Origin().Branch }
