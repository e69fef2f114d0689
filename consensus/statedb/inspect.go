package statedb

import (
	"fmt"
	"log/slog"
	"path/filepath"

	"go.etcd.io/bbolt"

	"starling/accounting"
	"starling/consensus/boltfile"
)

// Inspect opens the state of a node that is down, for reading only, as `starling
// debug` does.
func Inspect(dir string, read func(accounting.View) error) error {
	return InspectFile(filepath.Join(dir, FileName), read)
}

// InspectFile is Inspect for a state that was moved aside.
func InspectFile(path string, read func(accounting.View) error) error {
	if err := VerifyState(path, slog.New(slog.DiscardHandler)); err != nil {
		return err
	}
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{ReadOnly: true, Timeout: boltfile.OpenTimeout})
	if err != nil {
		return fmt.Errorf("open %s: %w", path, boltfile.Explain(err))
	}
	defer db.Close()
	return db.View(func(tx *bbolt.Tx) error {
		if tx.Bucket(StateBucket) == nil {
			return fmt.Errorf("open %s: it holds no state", path)
		}
		return boltfile.GuardFaults(func() error { return read(RecordIn(tx)) })
	})
}
