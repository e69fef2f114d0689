package consensus

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/raft"

	"starling/consensus/boltfile"
	"starling/consensus/entries"
	"starling/federation/backoff"
)

// LogFile is the name of the replicated log's own file in the data directory.
const LogFile = "raft.db"

// LogDisk is what raft keeps in a file: the log, and the votes it gave.
type LogDisk interface {
	raft.LogStore
	raft.StableStore
	io.Closer
}

// LogStore keeps raft from ending the whole program when its file can't be
// written or read: on a full disk it waits, on a broken one it stops.
type LogStore struct {
	LogDisk
	Write   func(file string, write func() error) error // Options.Write
	Closing context.Context
	Settle  func(error)
}

// The names of raft's own numbers.
var (
	termKey     = []byte("CurrentTerm")
	serverIDKey = []byte("starling-server")
	openedKey   = []byte("starling-opened") // -> "1"
)

// VerifyLog reads the whole log after an entry: each must be there and readable.
func VerifyLog(store LogDisk, after uint64) (first, last uint64, err error) {
	err = boltfile.Guard(func() error {
		if first, err = store.FirstIndex(); err != nil {
			return err
		}
		if last, err = store.LastIndex(); err != nil {
			return err
		}
		for index := max(first, after+1); first > 0 && index <= last; index++ {
			var entry raft.Log
			if err := store.GetLog(index, &entry); err != nil || entry.Index != index {
				return fmt.Errorf("%w: entry %d of the log: %w", boltfile.ErrCorrupt, index, errors.Join(err))
			}
			if entry.Type != raft.LogCommand {
				continue
			}
			if _, err := entries.DecodeEntry(entry.Data); err != nil {
				return fmt.Errorf("entry %d of the log: %w", index, err)
			}
		}
		return nil
	})
	return first, last, err
}

// StoreLogs is described at raft.LogStore. A leader that can't store steps down,
// a follower is sent it again.
func (s *LogStore) StoreLogs(logs []*raft.Log) error {
	err := s.change(func() error { return s.LogDisk.StoreLogs(logs) })
	s.tell(err)
	return err
}

// StoreLog is described at raft.LogStore.
func (s *LogStore) StoreLog(log *raft.Log) error { return s.StoreLogs([]*raft.Log{log}) }

// GetLog is described at raft.LogStore. Raft panics when a committed entry can't
// be read, so that a broken store makes it wait for its end instead.
func (s *LogStore) GetLog(index uint64, log *raft.Log) error {
	err := boltfile.Guard(func() error { return s.LogDisk.GetLog(index, log) })
	if err == nil || errors.Is(err, raft.ErrLogNotFound) {
		return err
	}
	s.tell(fmt.Errorf("%w: entry %d of the log: %w", boltfile.ErrCorrupt, index, err))
	<-s.Closing.Done()
	*log = raft.Log{Index: index, Type: raft.LogNoop} // nobody will see it
	return nil
}

// DeleteRange is described at raft.LogStore.
func (s *LogStore) DeleteRange(low, high uint64) error {
	return s.change(func() error { return s.LogDisk.DeleteRange(low, high) })
}

// SetUint64 is described at raft.StableStore. Raft panics when it can't store its
// term, so that it waits for the disk instead; it is deaf meanwhile, as a node
// that can't remember its votes should be.
func (s *LogStore) SetUint64(key []byte, value uint64) error {
	retry := backoff.Backoff{Min: firstRetry, Max: time.Second}
	for {
		err := s.change(func() error { return s.LogDisk.SetUint64(key, value) })
		s.tell(err)
		if err == nil || !bytes.Equal(key, termKey) {
			return err
		}
		retry.Wait(s.Closing)
		if s.Closing.Err() != nil {
			return nil // the transport is closed: nobody will hear of this term
		}
	}
}

// Set is described at raft.StableStore.
func (s *LogStore) Set(key, value []byte) error {
	return s.change(func() error { return s.LogDisk.Set(key, value) })
}

// Probe finds out whether the file can be written again, where nothing else is to
// be written: what was missing may have come as a state.
func (s *LogStore) Probe() { s.tell(s.Set(openedKey, []byte("1"))) }

// change does one write of the file.
func (s *LogStore) change(do func() error) error {
	return boltfile.Guard(func() error { return s.Write(LogFile, do) })
}

func (s *LogStore) tell(err error) {
	if s.Closing.Err() == nil {
		s.Settle(err)
	}
}

// serverID reads the server's id, which is minted with the file: a node whose
// file was lost has forgotten its votes, and must come back as another server.
func serverID(store raft.StableStore, node string, random io.Reader) (string, error) {
	if id, err := store.Get(serverIDKey); err == nil && len(id) > 0 {
		return string(id), nil
	}
	var suffix [4]byte
	if _, err := io.ReadFull(random, suffix[:]); err != nil {
		return "", fmt.Errorf("mint a server's id: %w", err)
	}
	id := fmt.Sprintf("%s.%08x", node, binary.BigEndian.Uint32(suffix[:]))
	return id, store.Set(serverIDKey, []byte(id))
}
