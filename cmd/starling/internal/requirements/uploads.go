package requirements

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/text"
)

// An Upload is a file or a directory that requirements name.
type Upload struct {
	Local string
	// Dir is ivoa.RequiredFiles or ivoa.RequiredProjects, and Name what it is called there.
	Dir, Name string
}

// awkward are the characters that mean something in a line of pip's.
var awkward = text.Pattern(`[^A-Za-z0-9._+!-]`)

// upload returns where a site finds a local path. A directory is a project, unless it has wheels to choose from.
func (r *reader) upload(local string, hasWheels bool) (atSite string, err error) {
	info, err := os.Stat(local)
	if errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("there is no file or directory %s", local)
	}
	whole, unknown := filepath.Abs(local)
	if err = errors.Join(err, unknown); err != nil {
		return "", err
	}
	u := Upload{Local: local, Dir: ivoa.RequiredFiles, Name: awkward().ReplaceAllString(filepath.Base(whole), "_")}
	if info.IsDir() && !hasWheels {
		if u.Dir = ivoa.RequiredProjects; !exists(local, "pyproject.toml") && !exists(local, "setup.py") {
			return "", fmt.Errorf("%s has neither pyproject.toml nor setup.py, so it can't be installed: leave it out, and send it with --workdir", local)
		}
		if inner := r.withinProject(whole); inner != "" && r.NeedInstallation().Installer == ivoa.InstallerUV {
			return inner, nil
		}
	}
	for {
		taken := slices.IndexFunc(r.Uploads, func(other Upload) bool { return other.Dir == u.Dir && other.Name == u.Name })
		if taken < 0 {
			r.Uploads = append(r.Uploads, u)
			break
		}
		if other, err := os.Stat(r.Uploads[taken].Local); err == nil && os.SameFile(info, other) {
			break
		}
		if strings.HasSuffix(u.Name, ".whl") { // its name says what it is
			return "", fmt.Errorf("%s and %s are the same package: leave one out", r.Uploads[taken].Local, local)
		}
		u.Name = "_" + u.Name
	}
	r.NeedInstallation()
	return path.Join(u.Dir, u.Name), nil
}

// withinProject returns where a site finds a member of a workspace, which goes along with the project whose files it may read; "" if none has it.
func (r *reader) withinProject(dir string) string {
	resolved, _ := filepath.EvalSymlinks(dir)
	for _, u := range r.Uploads {
		outer, _ := filepath.Abs(u.Local)
		outer, _ = filepath.EvalSymlinks(outer)
		below, err := filepath.Rel(outer, resolved)
		if u.Dir == ivoa.RequiredProjects && err == nil && filepath.IsLocal(below) && !awkward().MatchString(strings.ReplaceAll(below, "/", "")) {
			return path.Join(u.Dir, u.Name, below)
		}
	}
	return ""
}

func exists(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return err == nil
}
