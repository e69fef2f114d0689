package statedb

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"

	"starling/consensus/boltfile"
)

// largeState takes seconds to read.
const largeState = 1 << 30

// VerifyState reads all of a state, before anything of it is served, and compares it with
// its sum, where that is known: what an older program has written last can't be told.
func VerifyState(path string, log *slog.Logger) error {
	if info, err := os.Stat(path); err == nil && info.Size() >= largeState {
		log.Info("all of the state is read before any of it is served", "file", path, "bytes", info.Size())
	}
	var found sum
	var stored []byte
	transaction, err := boltfile.ReadWhole(path, func(r boltfile.Row) {
		if r.Bucket == string(MetaBucket) && bytes.Equal(r.Key, SumKey) {
			stored = bytes.Clone(r.Value)
		}
		found.add(r.Bucket, r.Key, r.Value)
	})
	if err != nil {
		return fmt.Errorf("open %s: %w", path, err)
	}
	want, known, err := ReadSum(stored, transaction)
	if err == nil && known && found != want {
		err = fmt.Errorf("%w: it does not hold what was written to it", boltfile.ErrCorrupt)
	}
	if err != nil {
		return fmt.Errorf("open %s: %w; restore it from a backup", path, err)
	}
	return nil
}
