package store

import (
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"syscall"
	"time"

	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"starling/consensus/boltfile"
	"starling/consensus/journal"
)

// open opens the file, and says what is wrong with one that is damaged: bbolt itself
// finds a part of that by a panic, or by reading what isn't there.
func open(path string) (db *bbolt.DB, mapped int, err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("open %s: %v: %w", path, reason, ErrDamaged)
		}
	}()
	if err := whole(path); err != nil {
		return nil, 0, fmt.Errorf("open %s: %w", path, err)
	}
	boltfile.PreloadForOpen(path)
	for _, mapped = range []int{ampleSpace, leastSpace} {
		db, err = bbolt.Open(path, 0o600, &bbolt.Options{
			Timeout: time.Second,
			// The free list is written at the journal's checkpoints and at the end: writing
			// it with every commit costs more the more has been deleted.
			NoFreelistSync:  true,
			FreelistType:    bbolt.FreelistMapType,
			InitialMmapSize: mapped,
		})
		if !errors.Is(err, syscall.ENOMEM) { // a limit of the process
			break
		}
	}
	if err != nil {
		return nil, 0, fmt.Errorf("open %s: %w", path, explain(err))
	}
	return db, mapped, nil
}

// How much of the process's address space the file has, which costs no memory. To have more, bbolt
// waits until nobody reads, and the journal does all the time: beyond it, transactions are written
// without one.
const (
	ampleSpace = 64 << 30
	leastSpace = 256 << 20
)

// Settle makes a file whole that a crash has left, for those who read it without a store.
func Settle(path string) error { return explain(journal.Settle(path)) }

// whole refuses a file that ends before its last page: what reads there is ended by the
// operating system.
func whole(path string) error {
	info, err := os.Stat(path)
	if err != nil || info.Size() == 0 {
		return nil // it is about to be made
	}
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{ReadOnly: true, Timeout: time.Second})
	if err != nil {
		return explain(err)
	}
	err = db.View(func(tx *bbolt.Tx) error {
		if info.Size() < tx.Size() {
			return fmt.Errorf("it has %d of %d bytes: %w", info.Size(), tx.Size(), ErrDamaged)
		}
		return nil
	})
	return errors.Join(err, db.Close())
}

func explain(err error) error {
	switch {
	case errors.Is(err, bolterrors.ErrTimeout):
		return errors.New("another process has it open")
	case boltfile.Damaged(err), errors.Is(err, journal.ErrBroken):
		return fmt.Errorf("%w: %w", err, ErrDamaged)
	}
	return err
}
