package statedb

import (
	"context"
	"errors"
	"fmt"
	"os"

	"go.etcd.io/bbolt"

	"starling/consensus/boltfile"
)

// shrink replaces the file by a copy without its free pages, if they are worth it. bbolt uses free pages again, but
// never gives them back, and a node that joins would be sent them all. Reads go on meanwhile; commands wait.
func (f *File) shrink(ctx context.Context) error {
	f.writing <- struct{}{}
	defer func() { <-f.writing }()
	copied := f.Path + copySuffix
	var before int64
	err := f.View(func(tx *bbolt.Tx) error {
		if !boltfile.MostlyFree(tx) {
			return nil
		}
		before = tx.Size()
		return f.write(FileName, func() error { return copyState(ctx, tx, copied, f.noSync) })
	})
	if err != nil {
		_ = os.Remove(copied)
		return fmt.Errorf("give back the free space of %s: %w", f.Path, err)
	}
	if before == 0 {
		return nil
	}
	if err := f.swap(copied, f.Origin()); err != nil {
		return err
	}
	f.Log.Info("the state's free space was given back", "file", f.Path, "bytesBefore", before)
	return nil
}

// copySuffix ends the name of the copy while it is written.
const copySuffix = ".copy"

// copyState writes a copy that has the sum of its original, so that the next start would notice a row that was lost.
func copyState(ctx context.Context, from *bbolt.Tx, path string, noSync bool) error {
	total, known, err := ReadSum(from.Bucket(MetaBucket).Get(SumKey), from.ID())
	if err != nil {
		return err
	}
	db, err := boltfile.Copy(ctx, from, path)
	if err != nil {
		return err
	}
	db.NoSync = noSync
	err = db.Update(func(tx *bbolt.Tx) error {
		if !known {
			return tx.Bucket(MetaBucket).Delete(SumKey)
		}
		return total.store(tx)
	})
	return errors.Join(err, db.Close())
}
