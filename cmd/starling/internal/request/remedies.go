package request

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/guess"
	"starling/federation/text"
)

// Common slips with files and arrays, each with the command line that was meant.

// advise ends a message with a corrected line, or else with the same advice in words. Only some commands take all flags.
func (w Wish) advise(problem, inWords string, meant guess.Line) string {
	if !w.Line.Is("run", "exec", "offers") || meant.String() == w.Line.String() || !meant.CanBeShown() {
		return problem + ": " + inWords
	}
	return meant.After(problem + "; you may mean:")
}

// AdviseAgain is advise for a job that is submitted as it was typed. Its key would only return that job.
func (w Wish) AdviseAgain(problem, inWords string, meant guess.Line) string {
	w.Line = w.Line.Without("--key")
	return w.advise(problem, inWords, meant.Without("--key"))
}

// inputNamed returns the job's path of what --data brings under a relative name, and that source; "" if there is none.
func (w Wish) inputNamed(name string) (inJob, source string) {
	first, _, _ := strings.Cut(path.Clean(name), "/")
	for _, data := range w.Data {
		source, at := splitMount(data)
		called := path.Base(filepath.ToSlash(source))
		if d, name, _ := catalogued(data); d != nil {
			called = name
		} else if isURL(source) {
			called = ivoa.ItemName(source)
		}
		if called == first && filepath.IsLocal(name) && path.IsAbs(at) && !strings.HasPrefix(source, ivoa.ResultsPrefix) && at != Workdir {
			return path.Join(at, name), source
		}
	}
	return "", ""
}

func (w Wish) withPath(name, inJob string) guess.Line {
	return w.Line.Edited(func(word string) string { return replaceName(word, name, inJob) })
}

// namesakes warns of each name in the command that means a local file, although --data brings another of that name.
func (w Wish) namesakes() (warnings []string) {
	for _, m := range mentions(w.Command) {
		inJob, source := w.inputNamed(m.name)
		local := m.name
		if w.Workdir != "" && w.Site == nil {
			local = filepath.Join(w.Workdir, m.name)
		}
		isSent := w.Workdir != "" || w.Image == "" && !m.loose && isRegular(local)
		if inJob == "" || m.written || !exists(local) || !isSent || isSameFile(source, local, m.name) {
			continue
		}
		problem := fmt.Sprintf("%s in the command is not the one from --data, but that of the working directory", m.name)
		if w.Workdir == "" {
			problem = fmt.Sprintf("%s in the command is your local file, not the one from --data", m.name)
		}
		warnings = append(warnings, w.AdviseAgain(problem, "that one is "+inJob, w.withPath(m.name, inJob)))
	}
	return slices.Compact(warnings)
}

// isSameFile reports whether a source of --data, or the part of it that a name means, is a local file itself.
func isSameFile(source, local, name string) bool {
	_, below, _ := strings.Cut(path.Clean(name), "/")
	one, err := os.Stat(filepath.Join(source, below))
	other, otherErr := os.Stat(local)
	return err == nil && otherErr == nil && os.SameFile(one, other)
}

var (
	missingModule = text.Pattern(`No module named '?([\w]+)`)
	// unwritable matches a local file's name before the error, as tools have it, or after it, as Python has.
	unwritable  = text.Pattern(ivoa.LocalFilesDir + `([^\s'"’:]+).*Read-only file system|Read-only file system.*` + ivoa.LocalFilesDir + `([^\s'"’:]+)`)
	missingFile = text.Pattern(`(?im)^.*(?:no such file|not found|does not exist|can(?:not|'t) open).*$`)
)

// Remedy says what to do about a job that has failed with some output; "" if nothing is known.
func (w Wish) Remedy(output string) string {
	if found := unwritable().FindStringSubmatch(output); found != nil && w.Site != nil {
		name := found[1] + found[2]
		atSite := path.Join(Workdir, w.Site.Below, name)
		return w.AdviseAgain(name+" in the command is your local file", "that in the site's directory is "+atSite, w.withPath(name, atSite))
	}
	if found := missingModule().FindStringSubmatch(output); found != nil {
		if remedy := w.remedyForModule(found[1]); remedy != "" {
			return remedy
		}
	}
	for _, line := range slices.Backward(missingFile().FindAllString(output, -1)) {
		for _, word := range wordsOf(line) {
			if remedy := w.remedyFor(strings.TrimPrefix(strings.Trim(word, ":‘’"), Workdir+"/")); remedy != "" {
				return remedy
			}
		}
	}
	return ""
}

func (w Wish) remedyForModule(name string) string {
	const usual = "requirements.txt"
	unusedDefault := w.remedyForPythonPath()
	switch own := w.moduleBeside(name); {
	case own != "" && w.Workdir == "":
		return w.adviseWorkdir(own)
	case own != "":
		return ""
	case unusedDefault != "":
		return unusedDefault
	case w.Image != "":
		return ""
	case !w.Software.IsEmpty():
		return w.adviseOnSoftware(name)
	case isRegular(usual):
		return w.AdviseAgain("the site's Python has no "+name, "add --requirements "+usual, w.Line.With("--requirements", usual))
	}
	return "the site's Python has no " + name + ": list your packages in " + usual + ", and add --requirements " + usual
}

var (
	// defaultIfEmpty and defaultIfUnset match a default for PYTHONPATH, in a shell script or a Makefile.
	defaultIfEmpty = text.Pattern(`(?m)^[^#\n]*(?:\$\{PYTHONPATH:[-=][^}]|-z "?\$\{?PYTHONPATH\b)`)
	defaultIfUnset = text.Pattern(`(?m)^[^#\n]*(?:\$\{PYTHONPATH[-=][^}]|\bPYTHONPATH\s*\?=)`)
)

// remedyForPythonPath is for a job whose own default for that variable isn't used, since executors set it.
func (w Wish) remedyForPythonPath() string {
	const problem = "jobs have a PYTHONPATH, so your default for it isn't used"
	if slices.ContainsFunc(w.Env, func(variable string) bool { return strings.HasPrefix(variable, "PYTHONPATH=") }) {
		return ""
	}
	switch script := w.commandWithScripts(); {
	case defaultIfUnset().MatchString(script):
		return problem + ": begin the job's command with `env -u PYTHONPATH`"
	case defaultIfEmpty().MatchString(script):
		return w.AdviseAgain(problem, "add --env PYTHONPATH=", w.Line.With("--env", "PYTHONPATH="))
	}
	return ""
}

// maxScriptSize is in bytes. A larger file of a command is data.
const maxScriptSize = 1 << 20

// commandWithScripts returns the command, and the text of the local scripts and the Makefile that it names.
func (w Wish) commandWithScripts() string {
	command := strings.Join(w.Command, "\n")
	texts := []string{command}
	for _, name := range wordsOf(command) {
		if name == "make" {
			name = "Makefile"
		}
		for _, file := range slices.Compact([]string{filepath.Clean(name), filepath.Join(w.Workdir, name)}) {
			if info, err := os.Stat(file); err == nil && info.Mode().IsRegular() && info.Size() <= maxScriptSize {
				body, _ := os.ReadFile(file) // there is then no advice
				texts = append(texts, string(body))
			}
		}
	}
	return strings.Join(texts, "\n")
}

func (w Wish) remedyFor(name string) string {
	if inJob, _ := w.inputNamed(name); inJob != "" {
		return w.AdviseAgain("the job has "+name+" at "+inJob, "use that path", w.withPath(name, inJob))
	}
	wasSent := w.Image == "" && slices.Contains(w.Command, name) && isRegular(name) || name == w.Script
	if w.Workdir == "" && !wasSent && looksLikePath(name) && filepath.IsLocal(name) && exists(name) {
		return w.adviseWorkdir(name)
	}
	return ""
}

func (w Wish) adviseWorkdir(name string) string {
	return w.AdviseAgain(name+" is here, but wasn't uploaded", "add --workdir .", w.Line.With("--workdir", "."))
}

// moduleBeside returns the file or the directory of a Python module that lies here, or beside a script of the command.
func (w Wish) moduleBeside(module string) string {
	for _, word := range append(slices.Clone(w.Command), ".") {
		for _, name := range []string{module + ".py", module} {
			if name = filepath.Join(filepath.Dir(word), name); filepath.IsLocal(name) && exists(name) {
				return name
			}
		}
	}
	return ""
}

// CheckProgram refuses a notebook as the command. A container's entry point may take one.
func (w Wish) CheckProgram() error {
	if w.Notebook || w.Image != "" || len(w.Command) != 1 || !strings.EqualFold(filepath.Ext(w.Command[0]), ".ipynb") {
		return nil
	}
	meant := w.Line
	if w.Line.Is("run") {
		meant = w.Line.WithoutDashes().With("--notebook")
	}
	return fmt.Errorf("%s\nto run all its cells instead, give the command: jupyter nbconvert --to notebook --execute --output-dir . %s",
		w.advise(w.Command[0]+" is a notebook, not a program", "`starling run --notebook` opens it", meant), display.ShellWord(w.Command[0]))
}
