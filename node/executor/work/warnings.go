package work

import "slices"

// warningsFile has the warnings for the completion, which is the same after a restart.
const warningsFile = "warnings.json"

func (a *Attempt) warnings() (all []string) {
	_ = a.Dir.Read(warningsFile, &all) // most attempts have none
	return all
}

func (a *Attempt) warn(warnings ...string) {
	if len(warnings) == 0 {
		return
	}
	all := append(a.warnings(), warnings...)
	slices.Sort(all)
	if err := a.Dir.Write(warningsFile, slices.Compact(all)); err != nil {
		a.Logger.Warn("a warning for a job's user is lost", "session", a.Despatch.Session.UUID, "error", err)
	}
}

// Warn adds a warning for the job's user to its completion.
func (a *Attempt) Warn(warning string) { a.warn(warning) }
