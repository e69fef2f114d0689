package request

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"unicode/utf8"

	"starling/cmd/starling/internal/upload"
)

// scriptPlace is where a session finds its job script.
type scriptPlace struct {
	name string // relative to the working directory; "": there is no script
	// apart says that it lies outside the directory whose files are sent, and goes by itself.
	apart bool
}

func placeScript(w Wish) scriptPlace {
	if w.Script == "" {
		return scriptPlace{}
	}
	top := cmp.Or(w.Workdir, ".")
	if name, inside := Within(top, w.Script); inside {
		if w.Workdir == "" && filepath.IsLocal(w.Script) || filepath.Clean(w.Script) == name {
			name = w.Script // $0 stays as it was typed
		}
		return scriptPlace{name: name}
	}
	name := filepath.Base(w.Script)
	for exists(filepath.Join(top, name)) || name[0] == '.' || name[0] == '-' { // neither hidden nor an option
		name = "script-" + name
	}
	return scriptPlace{name: name, apart: true}
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// Within returns the name of a file relative to a directory, and whether it lies in there.
// Links to directories are followed.
func Within(dir, path string) (name string, inside bool) {
	resolve := func(path string) string {
		path, _ = filepath.EvalSymlinks(path) // "" if it is missing
		if filepath.IsAbs(path) || path == "" {
			return path
		}
		here, _ := os.Getwd()
		here, _ = filepath.EvalSymlinks(here)
		return filepath.Join(here, path)
	}
	parent, base := filepath.Split(path)
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		parent, base = path, ""
	}
	name, err := filepath.Rel(resolve(dir), filepath.Join(resolve(cmp.Or(parent, ".")), base))
	return name, err == nil && filepath.IsLocal(name)
}

// command is the command as the session runs it.
func (b *builder) command(w Wish) []string {
	command := slices.Clone(w.Command)
	if i := slices.Index(command, w.Script); i >= 0 && w.Script != "" {
		command[i] = b.script.name
		if w.Chdir != "" && w.Site == nil {
			command[i], _ = filepath.Rel(w.Chdir, b.script.name) // both lie in the working directory
		}
	}
	for _, word := range command {
		if !utf8.ValidString(word) { // a request can carry nothing else
			b.wrong("the command", fmt.Errorf("%.60q is not UTF-8: convert it, or put the command in a script", word))
		}
	}
	return slices.Concat(w.Wrapper, w.Launcher, command)
}

// bringScript sends a script that lies elsewhere into the storage of the working directory. It
// goes as an archive like the user's other files: a single file there would count as a result.
func (b *builder) bringScript(w Wish, storage string) {
	if !b.script.apart {
		return
	}
	tree, err := upload.Renamed(map[string]string{b.script.name: w.Script})
	if err != nil {
		b.wrong("send the script", err)
		return
	}
	if w.Marked != "" || markedProgram([]string{w.Script}) != "" {
		tree.Skip(w.Script, int64(len(ByteOrderMark)))
	}
	for _, p := range tree.Parcels("", w.Script) {
		b.bring(p, storage)
	}
}
