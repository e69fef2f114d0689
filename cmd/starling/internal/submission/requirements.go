package submission

import (
	"errors"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/requirements"
)

// takeRequirements reads the file of --requirements, if there is one.
func (q *Request) takeRequirements(home string) error {
	switch {
	case q.requirements == "":
		return nil
	case q.Wish.Image != "":
		return errors.New("it uses the site's Python, so leave out --image, or install the packages in the image")
	case q.Wish.Notebook:
		return errors.New("a notebook uses the site's Jupyter: install packages in a cell, with %pip install -r " + q.requirements)
	}
	software, err := requirements.Read(expandHome(q.requirements, home))
	if err != nil {
		return err
	}
	if software.IsEmpty() {
		q.Wish.Warn(q.requirements + " names no package, so the job uses the site's Python as it is")
	} else if q.reinstall {
		software.NeedInstallation().Reinstall = true
	}
	for _, warning := range software.Warnings {
		q.Wish.Warn(warning)
	}
	lines := software.Requirements
	if software.Installation != nil {
		lines += software.Installation.Constraints
	}
	for _, name := range ivoa.VariablesIn(lines) {
		if !slices.ContainsFunc(q.Wish.Env, func(variable string) bool { return strings.HasPrefix(variable, name+"=") }) {
			q.Wish.Warn(q.requirements + " has ${" + name + "}, which the job doesn't set: add --env " + name + `="$` + name + `"`)
		}
	}
	q.Wish.Software = software
	return nil
}

// dropsSoftware reports whether a node of an earlier release has ignored some of what a job wants installed.
func (q *Request) dropsSoftware(s *ivoa.Session) bool {
	p, isProcess := s.Executable.(*ivoa.Process)
	wanted := q.Wish.Software
	return isProcess && (wanted.Requirements != "" && p.Requirements == "" || wanted.Installation != nil && p.Installation == nil)
}
