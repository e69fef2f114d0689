package work

import (
	"context"
	"encoding/json/v2"
	"slices"

	"starling/api/despatch"
	"starling/node/data/tree"
)

// A program may work in a copy of its attempt's directory.

// ProgramsDirs are the directories of an attempt whose changes outlast a program.
func ProgramsDirs() []string { return []string{workDir, checkpointDir} }

// FilesForProgram returns what Reopen needs in such a copy. Its state has no action but the runs, since the others say where
// the site fetches data, and with what credentials.
func (a *Attempt) FilesForProgram() (map[string][]byte, error) {
	state := *a.State
	state.Despatch.Sequence = slices.DeleteFunc(slices.Clone(state.Despatch.Sequence), func(action despatch.Action) bool { return action.Run == nil })
	state.Despatch.Checkpoint = withoutRestore(state.Despatch.Checkpoint)
	text, err := json.Marshal(&state, durations)
	return map[string][]byte{stateFile: text}, err
}

func withoutRestore(c *despatch.Checkpoint) *despatch.Checkpoint {
	if c == nil {
		return nil
	}
	own := *c
	own.Restore = nil
	return &own
}

// EnterCopy prepares a run in a user's copy, as that user.
func (a *Attempt) EnterCopy(c Caches) error {
	if err := a.findUsersPlaces(); err != nil {
		return err
	}
	return a.findUsersEnvironments(c)
}

// LeaveCopy does after such a run what the executor can't, since it doesn't get those files back. An error is that of an
// installation.
func (a *Attempt) LeaveCopy(hasSucceeded bool) error {
	a.warnOfLentHome()
	a.warnOfUncopied()
	if !hasSucceeded || a.State.Action != installID {
		return nil
	}
	return a.cacheBuilds()
}

// warnOfUncopied names what the copy of a later step won't have as it is.
func (a *Attempt) warnOfUncopied() {
	steps := slices.DeleteFunc(slices.Clone(a.Despatch.Sequence), func(action despatch.Action) bool { return action.Run == nil })
	if len(steps) == 0 || a.State.Action == installID || a.State.Action == steps[len(steps)-1].ID {
		return
	}
	var names []string
	_ = tree.Walk(a.Dir.Work(), tree.Visitor{Enter: func(n *tree.Node) error { // the copy back says what can't be read
		if len(names) < maxDropped && (n.Kind() == tree.Omitted || n.Kind() == tree.File && n.Stat.Nlink > 1) {
			names = append(names, n.Path())
		}
		return nil
	}})
	if len(names) > 0 {
		slices.Sort(names)
		a.warn("each step gets a copy of the job's files here, in which hard links are separate files and pipes are missing: " + tree.Some(names))
	}
}

// IsFarBeyondStorage reports whether the attempt's directory has more than its inputs and the output of its copy can explain.
func (a *Attempt) IsFarBeyondStorage(ctx context.Context) bool {
	all, _ := measure(ctx, string(a.Dir), "", nil)
	return all.bytes > 2*(a.Storage()+margin) || all.entries > 2*tree.MaxEntries
}
