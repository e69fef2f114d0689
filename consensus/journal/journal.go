package journal

import (
	"errors"
	"fmt"
	"os"

	"go.etcd.io/bbolt"

	"starling/consensus/boltfile"
)

// full is how large a journal is, by default, when the next checkpoint is made: so much has to be
// read and done again after a crash.
const full = 4 << 20

// reserve is what one transaction adds to a database at most.
const reserve = 1 << 30

// Journal is that of one database. One goroutine at a time uses it.
type Journal struct {
	db *bbolt.DB
	// opened is the database once more. Linux tells each open file once that it has lost pages, and
	// bbolt may have been told so when a file grew.
	opened *os.File
	sync   func() error // brings the database to the disk
	mapped int64        // how large the database can become while somebody reads it
	full   int64
	files  [2]*file // the first takes the next records
	active bool
	last   int // the last transaction that is in the journal

	checkpoint chan error // of one that is being made; nil: none is
	failed     error      // why the database can't be relied on any more
}

// Commit commits a transaction with what it has changed, durably. Commit is bbolt's, or a test's.
//
// Whoever else writes to the database does so before the first of these, or after Rest.
func (j *Journal) Commit(tx *bbolt.Tx, changes Changes, commit func(*bbolt.Tx) error) error {
	if err := j.prepare(tx); err != nil {
		return errors.Join(err, tx.Rollback())
	}
	j.db.NoFreelistSync = true
	if !j.active {
		return commit(tx)
	}
	id, before := tx.ID(), j.files[0].end
	if err := j.files[0].add(uint64(id), changes); err != nil {
		return errors.Join(fmt.Errorf("write the journal: %w", err), tx.Rollback())
	}
	j.db.NoFreelistSync = j.files[0].end <= j.full // otherwise this transaction is the next checkpoint
	if err := commit(tx); err != nil {
		return errors.Join(err, j.files[0].drop(before))
	}
	j.last = id
	return nil
}

// prepare sees to it that there is a journal for a transaction, or that none is needed.
func (j *Journal) prepare(tx *bbolt.Tx) error {
	switch {
	case !j.active && j.db.NoSync: // a test doesn't care for what is durable
		return nil
	case j.failed != nil:
		return j.failed
	case tx.Size() > j.mapped-reserve: // to grow it waits for all readers, and one keeps the checkpoint
		return j.Rest()
	case j.active && tx.ID() != j.last+1: // others have written, which is in no journal
		if err := j.Rest(); err != nil {
			return err
		}
		return j.turn(tx)
	case !j.active || j.files[0].end > j.full:
		return j.turn(tx)
	}
	return nil
}

// turn begins the other file, with the database as it is before a transaction. In the background
// that is brought to the disk, and then the former file counts no more.
func (j *Journal) turn(tx *bbolt.Tx) error {
	if err := j.await(); err != nil {
		return err
	}
	base, err := boltfile.HeadOf(j.opened, uint64(tx.ID()-1))
	if err != nil {
		return err
	}
	former, next := j.files[0], j.files[1]
	if err := next.begin(base); err != nil {
		return fmt.Errorf("begin a journal: %w", err)
	}
	if next.keeps, err = j.db.Begin(false); err != nil {
		return err
	}
	j.files, j.active, j.last = [2]*file{next, former}, true, tx.ID()-1
	j.db.NoSync = true
	j.settle(former)
	return nil
}

// settle brings the database to the disk, in the background. Only then a file of the journal counts
// no more.
func (j *Journal) settle(f *file) {
	done := make(chan error, 1)
	j.checkpoint = done
	go func() {
		err := j.sync()
		if err == nil {
			err = f.void()
		}
		done <- err
	}()
}

// await waits for a checkpoint that is being made. What the disk hasn't taken then is in the journal
// alone, and the kernel may forget it: the database has to be opened again.
func (j *Journal) await() error {
	if j.checkpoint == nil {
		return j.failed
	}
	if err := <-j.checkpoint; err != nil {
		j.failed = fmt.Errorf("%s could not be written, and is made whole when the node is started again: %w", j.db.Path(), err)
	}
	j.checkpoint = nil
	return j.failed
}

// Rest brings everything to the disk. What is written until the next Commit is in no journal.
func (j *Journal) Rest() error {
	if err := j.await(); err != nil || !j.active {
		return err
	}
	j.settle(j.files[0])
	if err := j.await(); err != nil {
		return err
	}
	j.active, j.db.NoSync, j.db.NoFreelistSync = false, false, false
	return nil
}

// Close brings everything to the disk. The database is closed after it; where it fails, nothing may
// be written before.
func (j *Journal) Close() error { return errors.Join(j.Rest(), j.closeFiles()) }
