package work

import (
	"cmp"
	"crypto/sha256"
	"encoding/json/v2"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/data/tree"
	"starling/node/executor/installer"
)

// requirements are what a program wants installed.
type requirements struct {
	installer.Order
	// variables are those of the program's that the requirements name.
	variables map[string]Text
	reinstall bool
	// key stands for all that decides the environment, as far as that is known without asking a server. It is a path
	// beside the attempt's, since builds are moved there.
	key string
	// projects stands for the user's own source code; "": there is none.
	projects string
	// submission stands for the job, or for its array.
	submission string
}

func hashOf(parts ...any) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q", parts)))
}

// requirementsOf returns false for a run that has none.
func (a *Attempt) requirementsOf(run *despatch.Run) (*requirements, bool) {
	var program struct {
		Requirements string             `json:"requirements"`
		Installation *ivoa.Installation `json:"installation"`
		Environment  map[string]Text    `json:"environment"`
	}
	if json.Unmarshal(run.Executable, &program) != nil || program.Requirements == "" && program.Installation == nil {
		return nil, false // the backend reports an executable that it can't read
	}
	how, session := cmp.Or(program.Installation, &ivoa.Installation{Installer: ivoa.InstallerPip}), a.Despatch.Session
	r := &requirements{
		Order: installer.Order{
			Installer: how.Installer, Requirements: program.Requirements, Constraints: how.Constraints, Channels: how.Channels, Packages: how.Packages, Paths: how.Paths,
		},
		variables: map[string]Text{}, reinstall: how.Reinstall, submission: hashOf(cmp.Or(session.PartOf, session.UUID))[:16],
	}
	for _, name := range ivoa.VariablesIn(r.Requirements + r.Constraints) {
		if value, isSet := program.Environment[name]; isSet {
			r.variables[name] = value
		}
	}
	files := ""
	if program.Installation != nil {
		files, r.projects = a.contentOf(ivoa.RequiredFiles, r.submission), a.contentOf(ivoa.RequiredProjects, r.submission)
	}
	owner := cmp.Or(a.Despatch.Identification.User.ID, session.UUID)
	key := hashOf(owner, a.Python.Version, a.Python.Platform, a.Python.Index, r.Installer, r.Requirements, r.Constraints, r.Channels, r.Packages, r.Paths, r.variables, files)
	r.key = filepath.Join(filepath.Dir(string(a.Dir)), EnvironmentsDir, key)
	return r, true
}

// contentOf stands for the data that are mounted in a directory; "" if there are none. What has no checksum counts as unknown.
func (a *Attempt) contentOf(dir, unknown string) string {
	var parts []string
	for _, action := range a.Despatch.Sequence {
		if s := action.Stage; s != nil && tree.Within(s.Path, dir) {
			parts = append(parts, s.Path, cmp.Or(s.File, path.Base(s.Location)), cmp.Or(s.SHA256, a.State.Inputs[action.ID], unknown))
		}
	}
	if slices.ContainsFunc(a.Mounts, func(m Mount) bool { return (m.Live != nil || m.Writable) && strings.HasPrefix("/"+m.Path, dir) }) {
		parts = append(parts, unknown)
	}
	if parts == nil {
		return ""
	}
	return hashOf(parts)
}

// projectFor returns the directory of the user's own projects, as they are installed for an environment; "" if there are none.
func projectFor(environment, projects string) string {
	if projects == "" || environment == "" {
		return ""
	}
	return filepath.Join(filepath.Dir(environment), hashOf(filepath.Base(environment), projects))
}
