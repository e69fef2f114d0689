package work

import (
	"encoding/json/v2"
	"slices"

	"starling/federation/text"
)

// WarningsFile has the warnings for the completion, which is the same after a restart.
const WarningsFile = "warnings.json"

func (a *Attempt) warnings() (all []string) {
	_ = a.Dir.Read(WarningsFile, &all) // most attempts have none
	return all
}

func (a *Attempt) warn(warnings ...string) {
	if len(warnings) == 0 {
		return
	}
	all := append(a.warnings(), warnings...)
	slices.Sort(all)
	if err := a.Dir.Write(WarningsFile, slices.Compact(all)); err != nil {
		a.Logger.Warn("a warning for a job's user is lost", "session", a.Despatch.Session.UUID, "error", err)
	}
}

// Warn adds a warning for the job's user to its completion.
func (a *Attempt) Warn(warning string) { a.warn(warning) }

// AddWarningsOf adds some of those that a copy has in its WarningsFile, which may say anything.
func (a *Attempt) AddWarningsOf(file []byte) {
	const maxWarnings, maxBytes = 10, 500
	var all []string
	_ = json.Unmarshal(file, &all) // most copies have none
	all = all[:min(len(all), max(0, maxWarnings-len(a.warnings())))]
	for i, warning := range all {
		all[i] = text.Line(warning, maxBytes)
	}
	a.warn(all...)
}
