package work

import (
	"fmt"
	"log/slog"
	"slices"

	"starling/api/despatch"
)

// Reopen finds an attempt whose run is about to start, on a machine that isn't its executor's
// but shares the directory. Sessions that have booked no storage may use so many GiB.
func Reopen(dir Dir, id string, unbooked int64) (*Attempt, error) {
	state, err := dir.load()
	if err != nil {
		return nil, fmt.Errorf("read the job's saved state: %w", err)
	}
	all := state.Despatch.Sequence
	at := slices.IndexFunc(all, func(action despatch.Action) bool { return (action.ID == id || id == installID) && action.Run != nil })
	if at < 0 {
		return nil, fmt.Errorf("the job has no run %q", id)
	}
	a := &Attempt{Area: &Area{Options: Options{Unbooked: unbooked, Logger: slog.Default()}}, Despatch: &state.Despatch, Dir: dir, State: state, Steps: state.Steps}
	a.Mounts, err = mounts(all[at].Run)
	return a, err
}
