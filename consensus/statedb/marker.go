package statedb

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"

	"starling/consensus/boltfile"
	"starling/consensus/entries"
)

// A position is an entry of the replicated log.
type Position struct {
	Index uint64
	Term  uint64
}

// A marker says that the state holds all up to an entry, so that the log before
// it may go, and who the servers were then. It is what raft calls a snapshot: the
// state itself is on disk already, and needs no copy.
type Marker struct {
	Index              uint64             `json:"index"`
	Term               uint64             `json:"term"`
	Configuration      raft.Configuration `json:"configuration"`
	ConfigurationIndex uint64             `json:"configurationIndex"`
}

// Further keys of the state's meta bucket, which only the replicated log has.
var (
	raftKey          = []byte("raft")          // -> index, term of the last entry applied
	MarkerKey        = []byte("marker")        // -> marker
	configurationKey = []byte("configuration") // -> index, the last configuration applied
	ServerKey        = []byte("server")        // -> ServerID whose log this state follows
)

func RaftPosition(tx *bbolt.Tx) Position {
	value := tx.Bucket(MetaBucket).Get(raftKey)
	if len(value) != 16 {
		return Position{}
	}
	return Position{binary.BigEndian.Uint64(value), binary.BigEndian.Uint64(value[8:])}
}

func PutRaftPosition(c *Change, p Position) error {
	value := binary.BigEndian.AppendUint64(nil, p.Index)
	return c.Rows(MetaBucket).Put(raftKey, binary.BigEndian.AppendUint64(value, p.Term))
}

// ReadMarker reads the marker; nil if there is none.
func ReadMarker(tx *bbolt.Tx) (*Marker, error) {
	value := tx.Bucket(MetaBucket).Get(MarkerKey)
	if value == nil {
		return nil, nil
	}
	m := new(Marker)
	if err := json.Unmarshal(value, m); err != nil {
		return nil, fmt.Errorf("%w: the marker: %w", boltfile.ErrCorrupt, err)
	}
	return m, nil
}

// PutMarker stores a marker. What lies between the last entry applied and the
// marker was nothing for the state.
func PutMarker(c *Change, m Marker) error {
	value, err := json.Marshal(m)
	if err != nil {
		return err
	}
	if err := c.Rows(MetaBucket).Put(MarkerKey, value); err != nil {
		return err
	}
	if RaftPosition(c.Tx).Index >= m.Index {
		return nil
	}
	return PutRaftPosition(c, Position{m.Index, m.Term})
}

// SetMarker moves the marker, if it is another: raft counts wrongly over an empty log
// and marks the same place again and again. It never moves back: raft may have asked
// before a newer state came from the leader, and has no log from there on.
func (f *File) SetMarker(m Marker) error {
	var stored *Marker
	err := f.View(func(tx *bbolt.Tx) (err error) {
		stored, err = ReadMarker(tx)
		return err
	})
	if err != nil || stored != nil && stored.Index == m.Index {
		return err
	}
	return f.Update(func(c *Change) error {
		stored, err := ReadMarker(c.Tx)
		if err != nil {
			return err
		}
		if stored != nil && stored.Index > m.Index {
			return fmt.Errorf("the state is at entry %d already, %d is past", stored.Index, m.Index)
		}
		return PutMarker(c, m)
	})
}

// PutConfiguration remembers who the servers are since an entry.
func PutConfiguration(c *Change, index uint64, encoded []byte) error {
	value := binary.BigEndian.AppendUint64(nil, index)
	return c.Rows(MetaBucket).Put(configurationKey, append(value, encoded...))
}

// CurrentMarker is the marker of the state as a transaction sees it: never older than the
// one stored, or the log might lack what comes next.
func CurrentMarker(tx *bbolt.Tx) (*Marker, error) {
	m, err := ReadMarker(tx)
	if err != nil || m == nil {
		return nil, err
	}
	if p := RaftPosition(tx); p.Index > m.Index {
		m.Index, m.Term = p.Index, p.Term
	}
	return m, m.takeConfiguration(tx)
}

// Servers returns the log's servers as of the last entry that was applied.
func Servers(tx *bbolt.Tx) ([]raft.Server, error) {
	m, err := ReadMarker(tx)
	if err != nil {
		return nil, err
	}
	if m == nil {
		m = new(Marker)
	}
	err = m.takeConfiguration(tx)
	return m.Configuration.Servers, err
}

// takeConfiguration replaces the marker's configuration if a later one was applied.
func (m *Marker) takeConfiguration(tx *bbolt.Tx) (err error) {
	value := tx.Bucket(MetaBucket).Get(configurationKey)
	if len(value) < 8 {
		return nil
	}
	if index := binary.BigEndian.Uint64(value); index > m.ConfigurationIndex {
		err = boltfile.Guard(func() error {
			m.Configuration, m.ConfigurationIndex = raft.DecodeConfiguration(value[8:]), index
			return nil
		})
	}
	return err
}

// SetServer binds the file to a server, so that it is not used with another's log.
func SetServer(c *Change, server string) error {
	return c.Rows(MetaBucket).Put(ServerKey, []byte(server))
}

// Server is the server that the file is bound to; "" if to none.
func Server(tx *bbolt.Tx) string { return string(tx.Bucket(MetaBucket).Get(ServerKey)) }

// Replace puts a received state in the place of this one, readers of which go on
// until they have finished. The file keeps its identity and its server. A state of
// another federation is refused (ErrOtherFederation).
func (f *File) Replace(received string, m Marker) error {
	db, err := f.open(received)
	if err != nil {
		return err
	}
	var from origin
	err = boltfile.Guard(func() error {
		return db.Update(func(tx *bbolt.Tx) (err error) {
			from, err = f.takeIdentity(tx, m)
			return err
		})
	})
	if err := errors.Join(err, db.Close()); err != nil {
		return fmt.Errorf("take over %s: %w", received, err)
	}
	return f.write(FileName, func() error {
		f.writing <- struct{}{}
		defer func() { <-f.writing }()
		return f.swap(received, from)
	})
}

func (f *File) swap(received string, from origin) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := boltfile.ReplaceFile(received, f.Path); err != nil {
		return err
	}
	db, err := f.open(f.Path)
	if err != nil {
		return err
	}
	old := f.DB
	f.DB = db
	f.origin.Store(&from)
	f.closing.Go(func() { _ = old.Close() }) // nothing was written to it that counts
	return nil
}

func (f *File) takeIdentity(tx *bbolt.Tx, m Marker) (from origin, err error) {
	for _, name := range [][]byte{StateBucket, AppliedBucket, RejectedBucket, MetaBucket} {
		if tx.Bucket(name) == nil {
			return from, fmt.Errorf("%w: it is no state", boltfile.ErrCorrupt)
		}
	}
	meta := tx.Bucket(MetaBucket)
	if err := checkFormat(meta.Get(formatKey)); err != nil {
		return from, fmt.Errorf("%w: %w", entries.ErrTooNew, err)
	}
	from = ReadOrigin(tx)
	if own := f.Origin(); own != (origin{}) && own != from {
		return from, fmt.Errorf("%w: its lineage is %.80q, this node's %s", entries.ErrOtherFederation, from.Lineage(), own.Lineage())
	}
	var server string
	if err := f.View(func(tx *bbolt.Tx) error { server = Server(tx); return nil }); err != nil {
		return from, err
	}
	return from, changed(tx, func(c *Change) error {
		return errors.Join(c.Rows(MetaBucket).Put(idKey, []byte(f.Id)), SetServer(c, server), PutMarker(c, m))
	})
}

func (m Marker) Meta(size int64) *raft.SnapshotMeta {
	return &raft.SnapshotMeta{
		Version: raft.SnapshotVersionMax, ID: StateID, Index: m.Index, Term: m.Term, Size: size,
		Configuration: m.Configuration, ConfigurationIndex: m.ConfigurationIndex,
	}
}

// StateID names the snapshot that the state is.
const StateID = "state"
