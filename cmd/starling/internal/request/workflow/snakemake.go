package workflow

import (
	"cmp"
	"encoding/base64"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"starling/federation/text"
)

var (
	quoted    = text.Pattern(`"([^"\n]+)"|'([^'\n]+)'`)
	directive = text.Pattern(`^\s*([a-z_]+)\s*:`)
	wildcard  = text.Pattern(`\{[^{}]*\}`)
)

// written are the parts of a rule that name what it writes.
var written = []string{"output", "log", "benchmark"}

// layout are the directories that Snakemake's standard layout has beside the results.
var layout = []string{"workflow", "config", "resources"}

// snakeFiles are the files and directories that a Snakefile names, and those of them that its rules write.
type snakeFiles struct {
	workdir           string
	read, named, made map[string]bool
}

// snakefile adds a Snakefile, with what its texts and its configuration name: a Snakefile is a
// program, and only Snakemake could tell exactly. Names with wildcards are all that match. What a
// rule writes isn't sent, though it may be here from the last time.
func (f files) snakefile(path, workdir string) error {
	if _, err := f.add(path); err != nil {
		return err
	}
	s := newSnakeFiles(workdir)
	if err := s.rules(path); err != nil {
		return err
	}
	if filepath.Dir(path) == filepath.Join(workdir, layout[0]) {
		for _, dir := range layout {
			s.name(dir, workdir)
		}
	}
	return s.addTo(f)
}

// configured adds what a configuration names.
func (f files) configured(values any, workdir string) error {
	s := newSnakeFiles(workdir)
	s.values(values)
	return s.addTo(f)
}

// newSnakeFiles begins with what Snakemake has recorded as made in a directory: one file for each
// output, named by its path in base64, which is split into directories where it is long.
func newSnakeFiles(workdir string) *snakeFiles {
	s := &snakeFiles{workdir: workdir, read: map[string]bool{}, named: map[string]bool{}, made: map[string]bool{}}
	_ = fs.WalkDir(os.DirFS(filepath.Join(workdir, ".snakemake", "metadata")), ".", func(record string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return nil // it has never run here
		}
		if name, err := base64.URLEncoding.DecodeString(strings.NewReplacer("/", "", "@", "").Replace(record)); err == nil {
			s.made[filepath.Join(workdir, string(name))] = true
		}
		return nil
	})
	return s
}

func (s *snakeFiles) rules(path string) error {
	if s.read[path] {
		return nil
	}
	s.read[path], s.named[path] = true, true
	body, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	part := ""
	for line := range strings.Lines(string(body)) {
		line, _, _ = strings.Cut(line, "#")
		if begins := directive().FindStringSubmatch(line); begins != nil {
			part = begins[1]
		}
		for _, text := range quoted().FindAllStringSubmatch(line, -1) {
			if err := s.text(text[1]+text[2], part, filepath.Dir(path)); err != nil {
				return err
			}
		}
	}
	return nil
}

// text notes what a string names in a part of a Snakefile that lies in a directory.
func (s *snakeFiles) text(text, part, dir string) error {
	if slices.Contains(written, part) {
		for _, found := range matching(text, s.workdir) {
			s.made[found] = true
		}
		return nil
	}
	for _, found := range s.name(text, s.workdir, dir) {
		switch {
		case isDirectory(found):
		case part == "include" || part == "snakefile":
			if err := s.rules(found); err != nil {
				return err
			}
		case part == "configfile":
			if values, err := read(found); err == nil { // else Snakemake says what is wrong
				s.values(values)
			}
		}
	}
	return nil
}

func (s *snakeFiles) name(text string, dirs ...string) []string {
	all := matching(text, dirs...)
	for _, found := range all {
		if !isDirectory(found) || within(found, s.workdir) && found != s.workdir {
			s.named[found] = true
		}
	}
	return all
}

func (s *snakeFiles) values(value any) {
	switch value := value.(type) {
	case string:
		s.name(value, s.workdir)
	case []any:
		for _, one := range value {
			s.values(one)
		}
	case map[string]any:
		for _, one := range value {
			s.values(one)
		}
	}
}

// addTo adds what is named and isn't made. Of a directory that has both, it adds the rest.
func (s *snakeFiles) addTo(f files) error {
	mixed := map[string]bool{}
	for path := range s.made {
		for dir := filepath.Dir(path); !mixed[dir]; dir = filepath.Dir(dir) {
			mixed[dir] = true
		}
	}
	var add func(path string) error
	add = func(path string) error {
		if s.isMade(path) || filepath.Base(path) == ".snakemake" {
			return nil
		}
		if !mixed[path] {
			_, err := f.add(path)
			return err
		}
		entries, err := os.ReadDir(path)
		for _, entry := range entries {
			err = cmp.Or(err, add(filepath.Join(path, entry.Name())))
		}
		return err
	}
	for _, path := range slices.Sorted(maps.Keys(s.named)) {
		if err := add(path); err != nil {
			return err
		}
	}
	return nil
}

// isMade reports whether a path is an output, or lies in a directory() that is one.
func (s *snakeFiles) isMade(path string) bool {
	if s.made[path] && !isDirectory(path) { // an output may begin with the name of any directory
		return true
	}
	for ; path != s.workdir && within(path, s.workdir); path = filepath.Dir(path) {
		if _, err := os.Stat(filepath.Join(path, ".snakemake_timestamp")); err == nil {
			return true
		}
	}
	return false
}

func isDirectory(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// matching are the files and directories here that a text of a Snakefile names, from either directory.
func matching(text string, dirs ...string) (found []string) {
	pattern := wildcard().ReplaceAllString(text, "*")
	if strings.Contains(text, "://") || strings.Trim(pattern, "*./") == "" {
		return nil
	}
	for _, dir := range dirs {
		all, err := filepath.Glob(filepath.Join(dir, pattern))
		if err != nil {
			return nil
		}
		for _, path := range all {
			if info, err := os.Stat(path); err == nil && (info.Mode().IsRegular() || info.IsDir()) {
				found = append(found, path)
			}
		}
	}
	return found
}
