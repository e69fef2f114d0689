package consensus

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"

	"starling/consensus/boltfile"
	"starling/consensus/entries"
	"starling/consensus/journal"
	"starling/consensus/outbox"
	"starling/consensus/statedb"
)

// RecoveryInfo is what the directory of a node that is down has of the log. Of those
// who are left of a lost majority, the one whose log ends last has all that any of
// them has applied: last by LastTerm, and in the same term by LastIndex.
type RecoveryInfo struct {
	Server     string `json:"server"`
	Federation string `json:"federation"`
	Recoveries uint64 `json:"recoveries"` // how often a majority of it was given up
	LastTerm   uint64 `json:"lastTerm"`   // of the log's last entry
	LastIndex  uint64 `json:"lastIndex"`
	Applied    uint64 `json:"applied"` // the last entry that the state has
	Outbox     int    `json:"outbox"`  // records of this node that the state lacks
	// Servers are the members as this node knew them last.
	Servers []Server `json:"servers"`
}

// Survey looks into the directory of a node that is down, and at the outbox in its
// session store, which it makes whole if a crash has left it. It changes nothing else.
func Survey(dir, sessions string) (found RecoveryInfo, err error) {
	var last *statedb.Marker
	epochs := func(entries.StoreID) entries.Sequence { return 0 }
	err = boltfile.Look(filepath.Join(dir, statedb.FileName), func(tx *bbolt.Tx) error {
		if tx.Bucket(statedb.MetaBucket) == nil {
			return fmt.Errorf("%w: it is no state", boltfile.ErrCorrupt)
		}
		o := statedb.ReadOrigin(tx)
		found.Server, found.Federation, found.Recoveries = statedb.Server(tx), o.Federation, o.Recoveries()
		found.Applied = statedb.RaftPosition(tx).Index
		positions := make(map[entries.StoreID]entries.Sequence)
		epochs = func(store entries.StoreID) entries.Sequence { return positions[store] }
		if last, err = statedb.CurrentMarker(tx); err != nil {
			return err
		}
		return tx.Bucket(statedb.AppliedBucket).ForEach(func(k, v []byte) error {
			positions[entries.StoreID(k)] = entries.SequenceOf(v)
			return nil
		})
	})
	if err != nil {
		return found, err
	}
	if last != nil {
		found.LastIndex, found.LastTerm = last.Index, last.Term
		found.Servers = serversOf(last.Configuration)
	}
	if err := found.readLog(filepath.Join(dir, LogFile)); err != nil {
		return found, err
	}
	if err := journal.Settle(sessions); err != nil {
		return found, err
	}
	return found, boltfile.Look(sessions, func(tx *bbolt.Tx) error {
		found.Outbox = outbox.Waiting(tx, epochs)
		return nil
	})
}

// readLog adds what the log has after the state.
func (found *RecoveryInfo) readLog(path string) error {
	if _, err := os.Stat(path); err != nil {
		return fmt.Errorf("open %s: %w", path, err)
	}
	return boltfile.Guard(func() error {
		log, err := raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: &bbolt.Options{ReadOnly: true, Timeout: boltfile.OpenTimeout}})
		if err != nil {
			return fmt.Errorf("open %s: %w", path, boltfile.Explain(err))
		}
		defer log.Close()
		_, last, err := VerifyLog(log, found.Applied)
		if err != nil {
			return fmt.Errorf("read %s: %w", path, err)
		}
		for index := found.Applied + 1; index <= last; index++ {
			var entry raft.Log
			if err := log.GetLog(index, &entry); err != nil {
				return fmt.Errorf("read %s: %w: entry %d: %w", path, boltfile.ErrCorrupt, index, err)
			}
			found.LastIndex, found.LastTerm = entry.Index, entry.Term
			if entry.Type == raft.LogConfiguration {
				found.Servers = serversOf(raft.DecodeConfiguration(entry.Data))
			}
		}
		return nil
	})
}
