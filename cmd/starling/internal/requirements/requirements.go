// Package requirements reads the file in which a project lists its software. It reads only what a request and its
// uploads need: resolving is left to the site's installers.
package requirements

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"starling/api/ivoa"
)

// Software is what a job wants installed.
type Software struct {
	// Requirements and Installation are those of ivoa.Process. They have no comments, so that files which mean the same
	// share an environment at a site.
	Requirements string
	Installation *ivoa.Installation
	// Uploads are what they name on this machine.
	Uploads  []Upload
	Warnings []string
}

// IsEmpty reports whether there is nothing to install.
func (s Software) IsEmpty() bool { return s.Requirements == "" && s.Installation == nil }

// NeedInstallation returns the Installation, which it makes if there is none.
func (s *Software) NeedInstallation() *ivoa.Installation {
	s.Installation = cmp.Or(s.Installation, &ivoa.Installation{Installer: ivoa.InstallerPip})
	return s.Installation
}

// A format is a kind of file that projects have.
type format struct {
	matches func(name string) bool
	read    func(r *reader, file string) error
}

// formats are tried in order.
func formats() []format {
	hasExtension := func(extensions ...string) func(string) bool {
		return func(name string) bool { return slices.Contains(extensions, filepath.Ext(name)) }
	}
	return []format{
		{func(name string) bool { return name == "uv.lock" }, (*reader).readUVLock},
		{func(name string) bool { return name == "pyproject.toml" }, (*reader).readPyproject},
		{hasExtension(".yml", ".yaml"), (*reader).readEnvironment},
		{hasExtension(".toml", ".lock", ".py"), func(_ *reader, file string) error {
			return fmt.Errorf("%s has no format that sites install: give a requirements.txt, pyproject.toml, uv.lock or environment.yml", file)
		}},
		{func(string) bool { return true }, func(r *reader, file string) error { return r.readPip(file, &r.requirements) }},
	}
}

// reader gathers the Software of a file, and of those that it includes.
type reader struct {
	Software
	requirements, constraints list
	// base is where pip would look for a relative path; "": in the current directory.
	base string
}

// Read reads a file in any of the formats.
func Read(file string) (Software, error) {
	var r reader
	all := formats()
	chosen := slices.IndexFunc(all, func(f format) bool { return f.matches(strings.ToLower(filepath.Base(file))) })
	if err := all[chosen].read(&r, file); err != nil {
		return Software{}, err
	}
	r.Requirements = r.requirements.text.String()
	if constraints := r.constraints.text.String(); constraints != "" && !r.IsEmpty() {
		r.NeedInstallation().Constraints = constraints
	}
	if r.Installation != nil {
		if err := r.Installation.Check(); err != nil {
			return Software{}, fmt.Errorf("%s: %w", file, err)
		}
	}
	return r.Software, ivoa.CheckRequirements(r.Requirements, r.Installation != nil)
}

// maxFileBytes bounds a file that is read. A uv.lock has about 10 KiB for each package.
const maxFileBytes = 16 << 20

// readText reads a file as editors save it.
func readText(file string) (string, fs.FileInfo, error) {
	info, err := os.Stat(file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", nil, fmt.Errorf("there is no file %s; give a file with a package on each line, such as requirements.txt", file)
	case err != nil:
		return "", nil, err
	case info.IsDir():
		return "", nil, fmt.Errorf("%s is a directory; give its requirements.txt, pyproject.toml, uv.lock or environment.yml", file)
	case info.Size() > maxFileBytes:
		return "", nil, fmt.Errorf("%s is too large for a list of packages", file)
	}
	body, err := os.ReadFile(file)
	if err == nil {
		body, err = ivoa.UTF8(body)
	}
	if err != nil {
		return "", nil, fmt.Errorf("%s: %w", file, err)
	}
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(body)), info, nil
}
