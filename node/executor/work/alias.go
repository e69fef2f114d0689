package work

import (
	"encoding/json/v2"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
)

// Alias returns the program's working directory and its second path (ivoa.AliasVariable); "" if it has none.
func (a *Attempt) Alias() (workdir, alias string) {
	workdir, environment := a.onlyProgram()
	var volumes []string
	for _, m := range a.Mounts {
		volumes = append(volumes, "/"+m.Path)
	}
	alias = string(environment[ivoa.AliasVariable])
	if alias == "" || !a.InVolume(workdir) || !ivoa.ValidAlias(alias, volumes) {
		return "", ""
	}
	return workdir, alias
}

// onlyProgram returns the setting of a program that may ask for more mounts. A task may not: an earlier step could leave a
// link where the mount point is made.
func (a *Attempt) onlyProgram() (workdir string, environment map[string]Text) {
	var runs []*despatch.Run
	for _, action := range a.Despatch.Sequence {
		if action.Run != nil {
			runs = append(runs, action.Run)
		}
	}
	var program struct {
		Workdir     string          `json:"workdir"`
		Environment map[string]Text `json:"environment"`
	}
	if len(runs) != 1 || json.Unmarshal(runs[0].Executable, &program) != nil {
		return "", nil
	}
	return program.Workdir, program.Environment
}

// WithAlias repeats a backend's mounts of the working directory at its alias. Those within it are repeated too, so
// that read-only inputs stay so. target returns the field with a mount's path in the session.
func WithAlias[M any](a *Attempt, mounts []M, target func(*M) *string) []M {
	workdir, alias := a.Alias()
	for _, m := range mounts {
		if at := target(&m); alias != "" && strings.HasPrefix(*at+"/", workdir+"/") {
			*at = alias + strings.TrimPrefix(*at, workdir)
			mounts = append(mounts, m)
		}
	}
	return mounts
}
