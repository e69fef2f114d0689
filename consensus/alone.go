package consensus

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"starling/consensus/boltfile"
	"starling/consensus/statedb"
)

// AloneFile is where the state is put aside of a node that was by itself and joins
// a federation.
const AloneFile = "state.alone.db"

// setAside makes room for a federation's state where a node had one of its own: the
// outbox has kept what that was made of (OutboxOptions.Keep), and hands it over as
// it does everything. A state of which the outbox lacks something stays, and the
// node can't join.
func setAside(options Options) error {
	path := filepath.Join(options.Dir, statedb.FileName)
	if info, err := os.Stat(path); boltfile.Missing(err) || err == nil && info.Size() == 0 {
		return nil
	}
	applied, err := statedb.OwnPositions(path)
	if err != nil || len(applied) == 0 {
		return err
	}
	store, err := options.Outbox.Store()
	if err != nil {
		return err
	}
	first, last, err := options.Outbox.Span()
	if err != nil {
		return err
	}
	if len(applied) > 1 || applied[store] == 0 || first != 1 || last < applied[store] {
		return fmt.Errorf("%s holds a record that this node made by itself, and its outbox does not have all of it any more, so that a federation can't be handed it: "+
			"begin a federation here (--bootstrap), which the others join; or, to give that record up, move %s away", path, statedb.FileName)
	}
	aside := filepath.Join(options.Dir, AloneFile)
	if _, err := os.Stat(aside); !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s is to be put aside as %s, which is there already: move that away", path, AloneFile)
	}
	options.Log.Info("what this node recorded by itself will be handed to the federation", "records", applied[store], "kept", aside)
	return os.Rename(path, aside)
}
