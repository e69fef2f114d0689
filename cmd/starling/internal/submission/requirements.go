package submission

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/text"
)

var (
	pipComment = text.Pattern(`(?:^|\s+)#.*`)
	pipInclude = text.Pattern(`^(?:-r\s*|--requirement[\s=]+)["']?([^"':]+)["']?$`)
)

// requirementsReader joins a requirements file with those that it includes.
type requirementsReader struct {
	// seen are the files that were read. pip, too, needs each only once.
	seen  []fs.FileInfo
	lines []string
}

// readRequirements returns the lines of a requirements file without comments, so that files which mean the same share an
// environment at a site.
func readRequirements(name, home string) (string, error) {
	name = expandHome(name, home)
	switch extension := filepath.Ext(name); {
	case extension == ".toml" || extension == ".lock":
		return "", fmt.Errorf("%s is not in pip's format: list its dependencies in a requirements.txt, one on each line; `uv export --no-emit-project` prints them", name)
	case extension == ".yml" || extension == ".yaml":
		return "", fmt.Errorf("%s is not in pip's format: list its Python packages in a requirements.txt, one on each line", name)
	}
	var r requirementsReader
	if err := r.read(name); err != nil {
		return "", err
	}
	joined := strings.Join(r.lines, "")
	return joined, ivoa.CheckRequirements(joined)
}

func (r *requirementsReader) read(name string) error {
	info, err := os.Stat(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("there is no file %s; give a file with a package on each line, such as requirements.txt", name)
	case err != nil:
		return err
	case info.Size() > 4*ivoa.MaxRequirementsBytes: // as UTF-16, and with comments
		return fmt.Errorf("%s is too large for a list of packages", name)
	case slices.ContainsFunc(r.seen, func(other fs.FileInfo) bool { return os.SameFile(info, other) }):
		return nil
	}
	r.seen = append(r.seen, info)
	lines, err := readLines(name)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	var whole strings.Builder
	for i, line := range append(lines, "") {
		part, goesOn := strings.CutSuffix(strings.TrimRight(pipComment().ReplaceAllString(line, ""), " \t"), `\`)
		whole.WriteString(part)
		if goesOn {
			continue
		}
		if err := r.add(filepath.Dir(name), strings.Join(strings.Fields(whole.String()), " ")); err != nil {
			return fmt.Errorf("%s:%d: %w", name, i+1, err)
		}
		whole.Reset()
	}
	return nil
}

// add takes one line of a file in a directory.
func (r *requirementsReader) add(dir, line string) error {
	included := pipInclude().FindStringSubmatch(line)
	switch {
	case line == "":
		return nil
	case included != nil && filepath.IsAbs(included[1]):
		return r.read(included[1])
	case included != nil:
		return r.read(filepath.Join(dir, included[1]))
	}
	r.lines = append(r.lines, line+"\n")
	return ivoa.CheckRequirement(line)
}

// takeRequirements reads the file of --requirements, if there is one.
func (q *Request) takeRequirements(home string) (err error) {
	switch {
	case q.requirements == "":
		return nil
	case q.Wish.Image != "":
		return errors.New("it uses the site's Python, so leave out --image, or install the packages in the image")
	case q.Wish.Notebook:
		return errors.New("a notebook uses the site's Jupyter: install packages in a cell, with %pip install -r " + q.requirements)
	}
	q.Wish.Requirements, err = readRequirements(q.requirements, home)
	if err == nil && q.Wish.Requirements == "" {
		q.Wish.Warn(q.requirements + " names no package, so the job uses the site's Python as it is")
	}
	return err
}
