package journal

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"go.etcd.io/bbolt"
	"golang.org/x/sys/unix"

	"starling/consensus/boltfile"
)

// ErrBroken says that a journal can't be what a crash has left.
var ErrBroken = errors.New("the journal is damaged")

var errInUse = errors.New("another process has it open")

// Paths are a journal's files, beside its database.
func Paths(database string) [2]string {
	return [2]string{database + ".journal1", database + ".journal2"}
}

// Open opens the journal of a database that isn't open yet. Where a crash has left something in it,
// the database is taken back to its last checkpoint: Serve does again what followed.
func Open(database string) (*Journal, error) { return open(database, boltfile.OpenTimeout) }

// open waits so long for another process that has the database open: it may be stopping.
func open(path string, patience time.Duration) (*Journal, error) {
	database, err := lock(path, patience)
	if err != nil {
		return nil, err
	}
	defer unlock(database)
	j := &Journal{full: full}
	for i, path := range Paths(path) {
		f, err := openFile(path)
		if err != nil {
			return nil, errors.Join(fmt.Errorf("open the journal: %w", err), j.closeFiles())
		}
		j.files[i] = f
	}
	if err := j.rewind(database); err != nil {
		return nil, errors.Join(fmt.Errorf("read the journal of %s: %w", path, err), j.closeFiles())
	}
	return j, nil
}

// lock opens a database and locks it, as bbolt does. It is nil if there is none.
func lock(path string, patience time.Duration) (*os.File, error) {
	database, err := os.OpenFile(path, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	for end := time.Now().Add(patience); ; time.Sleep(50 * time.Millisecond) {
		err := unix.Flock(int(database.Fd()), unix.LOCK_EX|unix.LOCK_NB)
		switch {
		case err == nil:
			return database, nil
		case !errors.Is(err, unix.EWOULDBLOCK):
			return nil, errors.Join(fmt.Errorf("lock %s: %w", path, err), database.Close())
		case time.Now().After(end):
			return nil, errors.Join(fmt.Errorf("open %s: %w", path, errInUse), database.Close())
		}
	}
}

// unlock closes what lock has returned. Closing alone would leave the lock with a child process that is just starting.
func unlock(database *os.File) {
	if database != nil {
		_ = unix.Flock(int(database.Fd()), unix.LOCK_UN)
		database.Close()
	}
}

func (j *Journal) closeFiles() (err error) {
	for _, f := range j.files {
		if f != nil {
			err = errors.Join(err, f.Close())
		}
	}
	if j.opened != nil {
		err = errors.Join(err, j.opened.Close())
	}
	return err
}

// left are the files that count, in the order in which they were written.
func (j *Journal) left() []*file {
	left := slices.DeleteFunc(slices.Clone(j.files[:]), func(f *file) bool { return !f.valid })
	slices.SortFunc(left, func(a, b *file) int { return int(int64(a.base.Transaction() - b.base.Transaction())) })
	return left
}

// rewind takes the database back to the checkpoint that the journal follows.
func (j *Journal) rewind(database *os.File) error {
	if database == nil {
		return j.forget()
	}
	if err := checkDamage(j.files, database); err != nil {
		return err
	}
	left := j.left()
	if len(left) == 0 {
		return j.forget() // which marks the files of older releases as obsolete
	}
	base, last := left[0].base, left[len(left)-1].last()
	newest, err := boltfile.Newest(database)
	if errors.Is(err, boltfile.ErrBroken) { // both heads were being written when the power failed
		newest = last
	} else if err != nil {
		return err
	}
	if newest < base.Transaction() || newest > last {
		// Another file was put in its place, or a program has written to it that keeps no journal.
		return j.forget()
	}
	if len(left) == 2 && left[0].last() != left[1].base.Transaction() {
		return fmt.Errorf("%w: one file ends with transaction %d, and the other follows %d", ErrBroken, left[0].last(), left[1].base.Transaction())
	}
	return boltfile.Rewind(database, base, last)
}

// forget has nothing of the journal count any more.
func (j *Journal) forget() error { return errors.Join(j.files[0].void(), j.files[1].void()) }

// Serve does again what the journal has, in the database as it was opened since Open, and takes
// what is committed from then on. Mapped is how much of its address space the process has given the
// database.
func (j *Journal) Serve(db *bbolt.DB, mapped int64) error {
	opened, err := os.Open(db.Path())
	if err != nil {
		return err
	}
	j.db, j.opened, j.sync, j.mapped = db, opened, opened.Sync, mapped
	// Any transaction before the first Commit may become the first checkpoint.
	db.NoFreelistSync = false
	if err := boltfile.FlushDirectory(filepath.Dir(db.Path())); err != nil { // all three files may be new
		return err
	}
	left := j.left()
	if len(left) == 0 {
		return nil
	}
	// In one transaction, which uses no page of the checkpoint again: a crash meanwhile changes nothing.
	// It is newer than all that the journal has, which counts no more from then on.
	err = db.Update(func(tx *bbolt.Tx) error {
		if uint64(tx.ID()) != left[len(left)-1].last()+1 { // somebody was faster
			return errInUse
		}
		for _, f := range left {
			for _, r := range f.records {
				if err := r.changes.repeat(tx); err != nil {
					return fmt.Errorf("transaction %d: %w", r.transaction, err)
				}
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("repeat what the journal has: %w", err)
	}
	return j.forget()
}

// Settle makes a database whole that a crash has left, for those who read it without its journal. One
// that is in use is left to who uses it.
func Settle(database string) error {
	opened, err := os.Open(database)
	if boltfile.Missing(err) {
		return nil
	} else if err != nil {
		return err
	}
	defer opened.Close()
	files := [2]*file{{}, {}}
	for i, path := range Paths(database) {
		text, err := os.ReadFile(path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		files[i].read(text)
	}
	// Files that are being written may look damaged, so only settle, which takes the lock, says that they are.
	if !files[0].valid && !files[1].valid && checkDamage(files, opened) == nil {
		return nil
	}
	if err := settle(database); !errors.Is(err, errInUse) {
		return err
	}
	return nil
}

func settle(database string) error {
	j, err := open(database, 0)
	if err != nil {
		return err
	}
	db, err := bbolt.Open(database, 0o600, boltfile.BoltOptions())
	if err == nil {
		err = errors.Join(j.Serve(db, 0), db.Close())
	}
	return errors.Join(err, j.Close())
}
