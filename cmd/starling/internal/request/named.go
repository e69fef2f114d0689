package request

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"starling/federation/text"
)

// A mention is a text in a command that may be the name of a file.
type mention struct {
	name string
	word int // its index in the command
	// written says that an option marks it as a result, which may be here from the last run.
	written bool
	// loose says that it is only part of a longer text, such as a line for a shell.
	loose bool
}

// mentions finds the possible file names in a command: whole words, the values of NAME=FILE,
// --option=FILE and @FILE, the items of NAME=[A,B], and the words of longer texts.
func mentions(command []string) (all []mention) {
	for i, word := range command {
		if i == 0 && !strings.Contains(word, "/") { // a program on the PATH
			continue
		}
		written := i > 0 && strings.HasPrefix(command[i-1], "-") && isWritten(command[i-1])
		if exists(word) && !strings.HasPrefix(word, "-") {
			all = append(all, mention{name: word, word: i, written: written})
			continue
		}
		loose := strings.ContainsFunc(word, unicode.IsSpace)
		if key, value, found := strings.Cut(word, "="); found && !strings.ContainsFunc(key, unicode.IsSpace) {
			word, written = value, isWritten(key)
			loose = loose && !strings.HasPrefix(value, "[")
		} else if strings.HasPrefix(word, "-") && !loose {
			continue
		}
		if exists(word) {
			all = append(all, mention{name: word, word: i, written: written})
			continue
		}
		for _, name := range wordsOf(word) {
			all = append(all, mention{name: name, word: i, written: written, loose: loose})
		}
	}
	return all
}

var (
	redirection = text.Pattern(`>\s*[^\s;|&]+`)
	submitDir   = text.Pattern(`\$\{?(?:SLURM_SUBMIT_DIR|PWD)\}?"?/`)
)

// wordsOf cuts a text at the characters that separate file names in lists and programs. It
// leaves out the files that a shell would write.
func wordsOf(line string) []string {
	return strings.FieldsFunc(redirection().ReplaceAllString(line, " "), isSeparator)
}

func isSeparator(r rune) bool {
	return unicode.IsSpace(r) || strings.ContainsRune("=,;@()[]<>|&\"'`", r)
}

// isWritten reports whether an option usually names a file to write.
func isWritten(option string) bool {
	return slices.Contains([]string{"o", "of", "out", "output", "outfile", "output-file", "msout"}, strings.ToLower(strings.TrimLeft(option, "-")))
}

// named returns the files here that go along with a command, and warns of those that it names
// and that don't. A container has the files of its image, so it gets only its job script unasked.
func (b *builder) named(w Wish) (files []string) {
	all := mentions(w.Command)
	for _, name := range w.Reads {
		all = append(all, mention{name: name})
	}
	seen := map[string]bool{filepath.Clean(w.Script): true, ".": true, "..": true}
	for _, m := range all {
		info, err := os.Stat(m.name)
		if err != nil || seen[filepath.Clean(m.name)] || filepath.IsAbs(m.name) || inVolume(w, m.name) || m.written || m.loose && !looksLikePath(m.name) {
			continue
		}
		seen[filepath.Clean(m.name)] = true
		switch {
		case w.Image != "":
			b.hint("%s is here, and isn't sent to a container: use --workdir . to send this directory, or --data %[1]s to put it in /input", m.name)
		case info.IsDir():
			b.hint("%s is a directory here, and isn't uploaded: --workdir . sends the whole current directory, or --data %[1]s puts it into /input", m.name)
		case !info.Mode().IsRegular():
		case !filepath.IsLocal(m.name):
			b.hint("%s isn't uploaded, since it is outside the current directory: use --data %[1]s to put it in /input", m.name)
		case m.loose:
			b.hint("%s is here, and isn't uploaded, since it is only part of an argument: use --workdir . to send this directory", m.name)
		default:
			files = append(files, m.name)
		}
	}
	if w.Script != "" {
		return b.withScript(w, files, seen)
	}
	if len(files) > 0 && startsBesideVolumes(w, files) {
		b.hint("%s isn't uploaded, since the command names a volume by a relative path; name the volume by its absolute path, such as /input", strings.Join(files, ", "))
		return nil
	}
	return files
}

// looksLikePath tells file names from the ordinary words of a text, as test or data.
func looksLikePath(word string) bool {
	return strings.ContainsAny(word, "./") && strings.Trim(word, "./") != ""
}

// withScript adds the job script to the files that are sent, and warns of those that its text names.
func (b *builder) withScript(w Wish, files []string, seen map[string]bool) []string {
	if startsBesideVolumes(w, files) {
		b.hint("the script starts in %s, so relative paths won't find the job's volumes: use absolute paths, such as /input", Workdir)
	}
	var missing []string
	body, _ := os.ReadFile(w.Script) // sending it reports an error
	for line := range strings.Lines(string(body)) {
		if strings.HasPrefix(strings.TrimSpace(line), "#") {
			continue
		}
		for _, word := range wordsOf(submitDir().ReplaceAllString(line, "./")) {
			if name := filepath.Clean(word); looksLikePath(word) && !seen[name] && !filepath.IsAbs(word) && !inVolume(w, word) && exists(word) {
				seen[name], missing = true, append(missing, name)
			}
		}
	}
	if len(missing) > 0 {
		b.hint("%s names files here that aren't uploaded (%s): use --workdir . to send this directory", w.Script, strings.Join(missing, ", "))
	}
	if b.script.apart {
		return files
	}
	return append([]string{b.script.name}, files...)
}

// foreign warns of files that a command names by their whole paths here, or by paths that lead out
// of --workdir. Sessions don't have them.
func (b *builder) foreign(w Wish) {
	sent, err := filepath.Abs(w.Workdir)
	if err != nil || sent == "/" {
		return
	}
	for _, m := range mentions(w.Command) {
		info, err := os.Stat(m.name)
		if err != nil || m.name == w.Script || inVolume(w, strings.TrimPrefix(m.name, "/")) || strings.Trim(m.name, "./") == "" {
			continue
		}
		name, err := filepath.Rel(sent, m.name)
		switch {
		case !filepath.IsAbs(m.name):
			if w.Workdir != "" && !m.written && !filepath.IsLocal(m.name) {
				b.hint("%s isn't uploaded, since it is outside --workdir: use --data %[1]s to put it in /input", m.name)
			}
		case err != nil || name == "." || b.aliased && filepath.IsLocal(name):
		case !filepath.IsLocal(name):
			if !IsInstalled(m.name) && filepath.Dir(m.name) != "/" && !m.written { // only a note: the site may have it too
				b.told(m.name)("this isn't uploaded; unless the site has it too, --data " + m.name + " puts it into /input")
			}
		case w.Workdir == "" && (w.Image != "" || m.loose || !info.Mode().IsRegular()):
			b.hint("%s is a path on this machine: write %s, and --workdir . to send this directory", m.name, name)
		default:
			b.hint("%s is a path on this machine: write %s, which is uploaded", m.name, name)
		}
	}
}

// IsInstalled reports whether a path belongs to this machine's system or software, of which
// sites have their own.
func IsInstalled(path string) bool {
	top, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	return filepath.IsAbs(path) && slices.Contains([]string{"bin", "cvmfs", "dev", "etc", "lib", "lib64", "opt", "proc", "sbin", "sys", "usr"}, top)
}

// startsBesideVolumes reports whether a command leads into a volume by a relative path, as
// input/table.vot does, which is right where programs start that have no files of their user's.
// Where a whole word names one of the files, a mere value, as in --mode=output, doesn't keep that
// from being sent.
func startsBesideVolumes(w Wish, files []string) bool {
	w.Outputs = slices.DeleteFunc(slices.Clone(w.Outputs), func(at string) bool { return !path.IsAbs(at) })
	if slices.ContainsFunc(files, func(file string) bool { return slices.Contains(w.Command, file) }) {
		return slices.ContainsFunc(w.Command, func(word string) bool { return inVolume(w, word) })
	}
	return slices.ContainsFunc(mentions(w.Command), func(m mention) bool { return inVolume(w, m.name) && (!m.loose || looksLikePath(m.name)) })
}

// hint warns that the program may miss a file.
func (b *builder) hint(format string, values ...any) {
	switch {
	case b.warn != nil:
		b.warn(fmt.Sprintf(format, values...))
	case b.tell != nil:
		b.tell(fmt.Sprintf(format, values...))
	}
}
