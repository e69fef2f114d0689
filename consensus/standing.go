package consensus

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"

	"starling/consensus/boltfile"
	"starling/consensus/entries"
	"starling/consensus/statedb"
)

// Positions are where the two files of a log are.
type Positions struct {
	Server      string           // that the state follows; "" if none yet
	At          statedb.Position // the state's
	Marked      uint64           // the log before it may be gone; 0 if there is no marker
	first, Last uint64           // of the log; 0 if it is empty
	Term        uint64           // the last that this node has heard of; 0 if none
}

// firstTerm is that of the entry with which a federation begins. Whoever has heard of a
// later one was a member, and may have voted.
const firstTerm = 1

// readPositions finds it, and reads the whole log.
func readPositions(state *statedb.File, log LogDisk) (s Positions, err error) {
	err = state.View(func(tx *bbolt.Tx) error {
		s.At, s.Server = statedb.RaftPosition(tx), statedb.Server(tx)
		stored, err := statedb.ReadMarker(tx)
		if stored != nil {
			s.Marked = stored.Index
		}
		return err
	})
	if err != nil {
		return s, err
	}
	if s.Term, err = log.GetUint64(termKey); err != nil && !errors.Is(err, raftboltdb.ErrKeyNotFound) {
		return s, err
	}
	s.first, s.Last, err = VerifyLog(log, s.Marked)
	return s, err
}

// end is the last entry that the files hold.
func (s Positions) end() uint64 { return max(s.Last, s.Marked) }

// Check makes sure that both files are of one server, and that the state lacks
// nothing that the log no longer has.
func (s Positions) Check(id string) error {
	const remedy = "move both aside (starling debug recover --rejoin), keep the session store, and let the node join again"
	switch {
	case s.Server != "" && s.Server != id:
		return fmt.Errorf("%w: %s follows server %s, but %s is of %s; %s", entries.ErrStateLost, statedb.FileName, s.Server, LogFile, id, remedy)
	case s.Server == "" && (s.Last > 0 || s.Term > firstTerm):
		return fmt.Errorf("%w: %s is new, but %s is in use and has %d entries; %s", entries.ErrStateLost, statedb.FileName, LogFile, s.Last, remedy)
	case s.first > s.Marked+1: // raft itself starts from the marker
		return fmt.Errorf("%w: %s has %d entries, but %s begins at %d; %s", entries.ErrStateLost, statedb.FileName, s.At.Index, LogFile, s.first, remedy)
	case s.At.Index > s.end():
		return fmt.Errorf("%w: %s has %d entries, but %s ends at %d; %s", entries.ErrStateLost, statedb.FileName, s.At.Index, LogFile, s.Last, remedy)
	}
	return nil
}

// finishRecovery removes a log that was taken over: those who join later must not
// be sent what it says of the members.
func finishRecovery(state *statedb.File, log LogDisk) error {
	var value []byte
	err := state.View(func(tx *bbolt.Tx) error {
		value = slices.Clone(tx.Bucket(statedb.MetaBucket).Get(recoveredKey))
		return nil
	})
	if err != nil || len(value) != 8 {
		return err
	}
	err = boltfile.Guard(func() error {
		first, err := log.FirstIndex()
		if err != nil || first == 0 || first > binary.BigEndian.Uint64(value) {
			return err
		}
		return log.DeleteRange(first, binary.BigEndian.Uint64(value))
	})
	if err != nil {
		return fmt.Errorf("finish the recovery: %w", err)
	}
	return state.Update(func(c *statedb.Change) error {
		defer state.LoadOrigin(c.Tx)
		return c.Rows(statedb.MetaBucket).Delete(recoveredKey)
	})
}

// recoveredKey holds the last entry of a log that was taken over and is to go.
var recoveredKey = []byte("recovered")
