package consensus

import (
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"github.com/hashicorp/raft"

	"starling/consensus/boltfile"
	"starling/consensus/entries"
	"starling/consensus/statedb"
)

// Recover makes the node of a directory the only voter of its federation, with all
// that it has, the tail of its log included, whether that was committed or not: for
// when a majority is lost for good. Those who are left Rejoin; whoever comes back
// without doing so is refused, for the federation has another lineage from here on.
//
// The node must be down. All is done in one transaction, or, with an error, nothing;
// a crash after it is made up for when the node starts.
func Recover(dir string, log *slog.Logger) (err error) {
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
	if err := recoverFiles(state, store); err != nil {
		return fmt.Errorf("recover %s: %w", dir, err)
	}
	return nil
}

func recoverFiles(state *statedb.File, log LogDisk) error {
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
		return boltfile.Guard(func() error { return TakeOver(c, log, s, string(id)) })
	})
	if err != nil {
		return err
	}
	return finishRecovery(state, log)
}

// TakeOver applies the tail of the log, leaves one voter, and begins another
// lineage.
func TakeOver(c *statedb.Change, log LogDisk, s Positions, id string) error {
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
	self.Suffrage = raft.Voter
	alone := raft.Configuration{Servers: []raft.Server{self}}
	meta, recovered := c.Rows(statedb.MetaBucket), binary.BigEndian.AppendUint64(nil, s.Last)
	return errors.Join(
		statedb.PutConfiguration(c, end.Index, raft.EncodeConfiguration(alone)),
		statedb.PutMarker(c, statedb.Marker{Index: end.Index, Term: end.Term, Configuration: alone, ConfigurationIndex: end.Index}),
		meta.Put(statedb.RecoveriesKey, entries.Sequence(statedb.ReadOrigin(c.Tx).Recoveries+1).Bytes()),
		meta.Put(recoveredKey, recovered))
}
