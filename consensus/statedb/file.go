// Package statedb is state.db: the state of package accounting on disk, how far each
// outbox was applied to it, the refused records, and a sum of all rows.
package statedb

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"starling/accounting"
	"starling/consensus/boltfile"
	"starling/consensus/entries"
)

// File is state.db: the state of accounting, how far each store's records
// were applied to it, and the records that were refused, all changed together.
type File struct {
	Path    string
	noSync  bool
	Log     *slog.Logger
	Written time.Time // when somebody last did, before it was opened
	write   func(file string, write func() error) error
	Id      entries.StateID
	origin  atomic.Pointer[origin]

	writing  chan struct{} // holds one token while the file is written, copied or replaced
	packedAt atomic.Uint64 // how many records were applied when rows were last packed

	mu      sync.RWMutex // held while the file is put in another's place
	DB      *bbolt.DB
	closing sync.WaitGroup // files that were replaced while they were read
}

// The file's buckets and keys.
var (
	StateBucket    = []byte("state")    // accounting's
	PackedBucket   = []byte("packed")   // more of accounting's: last key -> block
	AppliedBucket  = []byte("applied")  // StoreID -> Sequence
	RejectedBucket = []byte("rejected") // index -> Rejection
	MetaBucket     = []byte("meta")     // the three below
	idKey          = []byte("id")       // -> StateID
	IndexKey       = []byte("index")    // -> number of records applied
	formatKey      = []byte("format")   // -> format
	format         = []byte("1")
	packedFormat   = []byte("2") // with PackedBucket
	finalFormat    = []byte("6") // as 2, and closed to the programs before the log's version: see formatFor
)

// checkFormat refuses a file of a later program.
func checkFormat(found []byte) error {
	if len(found) != 1 || found[0] < format[0] || found[0] > finalFormat[0] {
		return fmt.Errorf("its format is %.20q, and this program knows %q to %q: install the newer program again", found, format, finalFormat)
	}
	return nil
}

// OpenState opens a state, or makes one, after a look at all that is in it.
func OpenState(options Options) (*File, error) {
	options = options.defaults()
	if err := VerifyState(filepath.Join(options.Dir, FileName), options.Log); err != nil {
		return nil, err
	}
	return OpenVerified(options)
}

func OpenVerified(options Options) (*File, error) {
	options = options.defaults()
	path := filepath.Join(options.Dir, FileName)
	f := &File{Path: path, noSync: options.NoSync, write: options.Write, Log: options.Log, Written: boltfile.WrittenAt(path)}
	f.writing = make(chan struct{}, 1)
	db, err := f.open(path)
	if err != nil {
		return nil, err
	}
	_ = os.Remove(path + copySuffix) // which a crash may have left
	f.DB = db
	err = boltfile.Guard(func() error {
		return db.Update(func(tx *bbolt.Tx) error { return f.prepare(tx, options.Random) })
	})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open %s: %w", path, err), db.Close())
	}
	f.dated(f.Written)
	return f, nil
}

// open opens a file that was verified.
func (f *File) open(path string) (db *bbolt.DB, err error) {
	err = boltfile.Guard(func() (err error) {
		db, err = bbolt.Open(path, 0o600, boltfile.BoltOptions())
		return boltfile.Explain(err)
	})
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", path, err)
	}
	db.NoSync = f.noSync
	return db, nil
}

func (f *File) Close() error {
	f.writing <- struct{}{}
	defer func() { <-f.writing }()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.closing.Wait()
	f.keepFreePages()
	return f.DB.Close()
}

// keepFreePages writes down which pages are free, so that bbolt need not look for them at
// the next start. While the file is in use that would make every commit slow after a
// burst. A file that can't be written is closed without; so is one that can't be read,
// since bbolt would never get out of that transaction.
func (f *File) keepFreePages() {
	written := boltfile.WrittenAt(f.Path)
	readable := boltfile.Guard(func() error {
		return f.DB.View(func(tx *bbolt.Tx) error {
			_, _, err := ReadSum(tx.Bucket(MetaBucket).Get(SumKey), tx.ID())
			return err
		})
	})
	if readable != nil {
		return
	}
	f.DB.NoFreelistSync = false
	_ = boltfile.Guard(func() error {
		return f.DB.Update(func(tx *bbolt.Tx) error { return changed(tx, func(*Change) error { return nil }) })
	})
	f.dated(written)
}

// dated gives the file the time of what is in it, after a write that changed
// nothing of that.
func (f *File) dated(written time.Time) { _ = os.Chtimes(f.Path, written, written) }

// Begin starts a transaction of the file that is in place.
func (f *File) Begin(writable bool) (*bbolt.Tx, error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	tx, err := f.DB.Begin(writable)
	if errors.Is(err, bolterrors.ErrDatabaseNotOpen) {
		return nil, entries.ErrClosed
	}
	return tx, err
}

func (f *File) View(read func(*bbolt.Tx) error) error {
	tx, err := f.Begin(false)
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }()
	return read(tx)
}

func (f *File) Update(do func(*Change) error) error {
	return f.write(FileName, func() error {
		f.writing <- struct{}{}
		defer func() { <-f.writing }()
		tx, err := f.Begin(true)
		if err != nil {
			return err
		}
		defer func() { _ = tx.Rollback() }() // does nothing after a commit
		if err := boltfile.Reserve(tx); err != nil {
			return err
		}
		if err := changed(tx, do); err != nil {
			return err
		}
		return tx.Commit()
	})
}

// Read shows accounting's part of the file as it is at this moment.
func (f *File) Read(ctx context.Context, read func(accounting.View) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return f.View(func(tx *bbolt.Tx) error {
		return boltfile.GuardFaults(func() error { return read(RecordIn(tx)) })
	})
}

// prepare has all buckets, and an identity, in the file.
func (f *File) prepare(tx *bbolt.Tx, random io.Reader) error {
	for _, name := range [][]byte{StateBucket, AppliedBucket, RejectedBucket, MetaBucket} {
		if _, err := tx.CreateBucketIfNotExists(name); err != nil {
			return err
		}
	}
	return changed(tx, func(c *Change) error {
		meta := c.Rows(MetaBucket)
		if id := meta.Get(idKey); id != nil {
			if err := checkFormat(meta.Get(formatKey)); err != nil {
				return err
			}
			f.Id = entries.StateID(id)
			f.LoadOrigin(tx)
			return nil
		}
		id, err := entries.Mint(random)
		if err != nil {
			return err
		}
		f.Id = entries.StateID(id)
		return errors.Join(meta.Put(formatKey, format), meta.Put(idKey, []byte(id)))
	})
}

// Position is how far a store's records were applied, and the log's index.
func (f *File) Position(store entries.StoreID) (applied entries.Sequence, index uint64, err error) {
	err = f.View(func(tx *bbolt.Tx) error {
		applied = entries.SequenceOf(tx.Bucket(AppliedBucket).Get([]byte(store)))
		index = uint64(entries.SequenceOf(tx.Bucket(MetaBucket).Get(IndexKey)))
		return nil
	})
	return applied, index, err
}

// FileName is the name of the state's file in the data directory.
const FileName = "state.db"

// Options are what a state is made of.
type Options struct {
	// Dir is the data directory.
	Dir string
	// Log is where the state logs; slog.Default() if nil.
	Log *slog.Logger
	// Random mints the state's id; crypto/rand by default.
	Random io.Reader
	// NoSync leaves out fsync: for tests and measurements, never for records
	// that matter.
	NoSync bool
	// Write stands before every write of the file; nil for none.
	Write func(file string, write func() error) error
}

// defaults fills in what was left out.
func (o Options) defaults() Options {
	if o.Log == nil {
		o.Log = slog.Default()
	}
	if o.Random == nil {
		o.Random = rand.Reader
	}
	if o.Write == nil {
		o.Write = func(_ string, write func() error) error { return write() }
	}
	return o
}
