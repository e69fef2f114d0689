package request

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"starling/api/ivoa"
)

// Pipelines write absolute paths into their scripts and configuration files. These bound the search for them.
const (
	maxSearchedFiles = 1000
	maxSearchedBytes = 256 << 10 // of one file
)

// namedDirectory returns the absolute path of the directory that is sent, if the job names it, and where it does.
// optional says that this is neither the script nor the command, but a file that may be a mere note.
func namedDirectory(w Wish) (dir, where string, optional bool) {
	logical, err := filepath.Abs(w.Workdir)
	if err != nil || logical == "/" || logical == Workdir {
		return "", "", false
	}
	physical, err := filepath.EvalSymlinks(logical)
	if err != nil {
		return "", "", false
	}
	pattern, err := regexp.Compile(`(?m)^[ \t]*(?:(?:[^#\s].*)?[^\w./#\s}-]|[^#\s].*[ \t])?(` +
		regexp.QuoteMeta(logical) + `|` + regexp.QuoteMeta(physical) + `)(?:$|[^\w.-])`) // a whole path, outside comments
	if err != nil { // the path isn't UTF-8
		return "", "", false
	}
	find := func(text string) bool {
		if !strings.Contains(text, logical) && !strings.Contains(text, physical) {
			return false
		}
		if found := pattern.FindStringSubmatch(text); found != nil {
			dir = found[1]
		}
		return dir != ""
	}
	if find(smallText(w.Script)) {
		return dir, w.Script, false
	}
	if w.Workdir == "" || w.Launcher == nil {
		return "", "", false
	}
	if slices.ContainsFunc(slices.Concat(w.Command, w.Env), func(word string) bool { return word != w.Script && find(word) }) {
		return dir, "the command", false
	}
	top, _ := fs.Glob(os.DirFS(w.Workdir), "*")
	below, _ := fs.Glob(os.DirFS(w.Workdir), "[^.]*/*")
	for _, name := range append(top, below...)[:min(len(top)+len(below), maxSearchedFiles)] {
		isLog := slices.Contains([]string{".out", ".err", ".log"}, path.Ext(name))
		if !isLog && find(smallText(filepath.Join(w.Workdir, name))) {
			return dir, name, true
		}
	}
	return "", "", false
}

// smallText returns the content of a small text file, and "" for anything else.
func smallText(file string) string {
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() || info.Size() > maxSearchedBytes {
		return ""
	}
	content, _ := os.ReadFile(file) // sending it reports an error
	if slices.Contains(content, 0) {
		return ""
	}
	return string(content)
}

// alias lets a Slurm script find the directory that is sent under the path that it has here, and warns other scripts
// that they won't. Only the former have a launcher, which notices an older node that ignores the alias.
func (b *builder) alias(w *Wish) {
	dir, where, optional := namedDirectory(*w)
	if dir == "" {
		return
	}
	volumes := []string{Workdir, defaultInput, stdin}
	for _, data := range w.Data {
		_, at := splitMount(data)
		volumes = append(volumes, path.Clean(at))
	}
	for _, at := range w.Outputs {
		volumes = append(volumes, path.Clean(at))
	}
	switch {
	case slices.Contains(volumes, dir): // the user has put something there
	case w.Workdir == "":
		b.hint("%s refers to %s, a path on this machine: --workdir . sends this directory", where, dir)
	case w.Launcher == nil || !ivoa.ValidAlias(dir, volumes):
		b.hint("%s refers to %s, a path on this machine: the job sees that directory at %s, so write relative paths", where, dir, Workdir)
	default:
		w.Env, b.aliased = append(slices.Clone(w.Env), ivoa.AliasVariable+"="+dir), true
		if optional {
			w.Env = append(w.Env, ivoa.OptionalAliasVariable+"=1")
		}
	}
}
