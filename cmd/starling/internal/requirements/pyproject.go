package requirements

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"starling/api/ivoa"
)

func readTOML(file string, into any) (toml.MetaData, error) {
	content, _, err := readText(file)
	if err != nil {
		return toml.MetaData{}, err
	}
	keys, err := toml.Decode(content, into)
	if err != nil {
		return keys, fmt.Errorf("%s: %s", file, strings.TrimPrefix(err.Error(), "toml: "))
	}
	return keys, nil
}

// readPyproject has pip install a package itself. An application isn't meant to be built, and gets only its dependencies.
func (r *reader) readPyproject(file string) error {
	var content struct {
		Project struct{ Dependencies, Dynamic []string }
	}
	keys, err := readTOML(file, &content)
	if err != nil {
		return err
	}
	r.base = filepath.Dir(file)
	// pip would take other packages of the same names from the site's index.
	for _, key := range keys.Keys() {
		switch key[:min(len(key), 3)].String() {
		case "tool.uv.sources", "tool.uv.index", "tool.uv.index-url", "tool.uv.extra-index-url", "tool.uv.find-links":
			return fmt.Errorf("%s has %s, which pip ignores: run `uv lock`, and give uv.lock", file, key)
		case "tool.poetry.source", "tool.pdm.source":
			return fmt.Errorf("%s has %s, which pip ignores: export a requirements.txt, and give that", file, key)
		}
	}
	switch {
	case keys.IsDefined("build-system") || exists(r.base, "setup.py") || slices.Contains(content.Project.Dynamic, "dependencies"):
		return r.addLine(r.base, ".", &r.requirements)
	case !keys.IsDefined("project"):
		return fmt.Errorf("%s has neither [project] nor [build-system], so it lists no packages for pip", file)
	}
	for _, line := range content.Project.Dependencies {
		if err := r.addLine(r.base, line, &r.requirements); err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
	}
	return nil
}

// readUVLock uploads the lock with its pyproject.toml, and with the packages that it has by their paths.
func (r *reader) readUVLock(file string) error {
	var lock struct {
		Package []struct {
			Source struct{ Editable, Directory, Path, Registry string }
		}
	}
	dir := filepath.Dir(file)
	if _, err := readTOML(file, &lock); err != nil {
		return err
	}
	r.Installation = &ivoa.Installation{Installer: ivoa.InstallerUV}
	if !exists(dir, "pyproject.toml") {
		return fmt.Errorf("uv needs the pyproject.toml beside %s, and there is none", file)
	}
	r.Uploads = []Upload{{file, ivoa.RequiredFiles, "uv.lock"}, {filepath.Join(dir, "pyproject.toml"), ivoa.RequiredFiles, "pyproject.toml"}}
	var paths []string
	for _, p := range lock.Package {
		if found := p.Source.Registry; found != "" && !strings.Contains(found, "://") { // uv looks for it beside the lock
			atSite, err := r.upload(from(dir, found), true)
			if err != nil || atSite != ivoa.RequiredFiles+"/"+filepath.Clean(found) {
				return fmt.Errorf("%s has wheels from %s: put that directory directly in the project, and run `uv lock`", file, found)
			}
		}
		if local := cmp.Or(p.Source.Editable, p.Source.Directory, p.Source.Path); local != "" && exists(from(dir, local), "") { // uv may not need it
			paths = append(paths, local)
		}
	}
	slices.Sort(paths) // a workspace before its members, which are uploaded with it
	for _, local := range paths {
		atSite, err := r.upload(from(dir, local), false)
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		if r.Installation.Paths == nil {
			r.Installation.Paths = map[string]string{}
		}
		r.Installation.Paths[local] = atSite
	}
	return nil
}
