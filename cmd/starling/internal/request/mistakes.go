package request

import (
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"starling/federation/text"
)

func looksLikeFile(name string) bool {
	fileTypes := []string{".fits", ".txt", ".csv", ".cat", ".png", ".pdf", ".json", ".log", ".out", ".h5", ".npy"}
	return isRegular(name) || !exists(name) && slices.Contains(fileTypes, strings.ToLower(path.Ext(name)))
}

// LikelyMistakes returns warnings for inputs, outputs and scripts that are valid, but rarely meant.
func (w *Wish) LikelyMistakes() (warnings []string) {
	for _, out := range w.Outputs {
		if strings.Contains(out, "=") && !outputTo().MatchString(out) {
			warnings = append(warnings, fmt.Sprintf("--output: %s is treated as one directory name; to send results,\nwrite a URL, home:PATH or STORE@SITE:PATH after the =", out))
		}
		if name, _, _ := strings.Cut(out, "="); outputTo().MatchString(out) && strings.HasSuffix(out, "/") && looksLikeFile(name) {
			meant := w.Line.EditedValues("--output", func(typed string) string {
				if !strings.HasPrefix(typed, name+"=") {
					return typed
				}
				return typed + path.Base(name)
			})
			warnings = append(warnings, w.AdviseAgain("--output: "+name+" will be a directory, since its destination is one", "end the destination with the file's name", meant))
		}
		if !outputTo().MatchString(out) && looksLikeFile(out) {
			warnings = append(warnings, fmt.Sprintf("--output: %s will be a directory; without --output, the files that the\nprogram writes in its working directory are kept", out))
		}
	}
	for _, input := range w.Data {
		file, at := splitMount(input)
		name, suffix, _ := strings.Cut(file, ":")
		switch {
		case exists(input):
		case isRegular(file) && path.Base(at) == path.Base(file) && file != input:
			warnings = append(warnings, fmt.Sprintf("--data: the path after the colon is a directory, so the file will be at %s", path.Join(at, path.Base(file))))
		case exists(name) && slices.Contains([]string{"ro", "rw", "keep", "rw:keep", "rw,keep", "keep,rw"}, strings.ToLower(suffix)):
			warnings = append(warnings, fmt.Sprintf("--data: %s is treated as a catalogue dataset; for your own data\nwrite %s, %[2]s:rw or %[2]s:/PATH:rw,keep", file, name))
		}
	}
	warnings = append(warnings, w.namesakes()...)
	script := w.shellText()
	if line := unawaited(script); line > 0 {
		warnings = append(warnings, fmt.Sprintf("the script has no `wait` after line %d; steps still running in the\nbackground are killed when it ends", line))
	}
	if readsStream().MatchString(script) && !redirectsStreams().MatchString(script) {
		warnings = append(warnings, "the script reads the job's own output, which is a pipe, and would wait until\nits time is up: write the output to a file, and read that")
	}
	return warnings
}

var (
	shellName = text.Pattern(`(?:^|[/ ])(?:ba|da|k|z)?sh(?:$|\s)`)
	// inBackground matches an & that ends a line or a block. Elsewhere it may be part of a URL or of a quoted text.
	inBackground = text.Pattern(`(?:^|[^&<>|\\])&\s*(?:$|#|done\b|fi\b|\})`)
	// endsBackground matches a command that shows that the author has thought of the steps in the background.
	endsBackground = text.Pattern(`\b(?:wait|p?kill|killall)\b`)
	// readsStream matches standard output or error as the input of a command.
	readsStream = text.Pattern(`(?m)^[^#\n]*?(?:<\s*|\b(?:[ef]?grep|cat|tail|head|wc)\s(?:[^<>|;&#\n]*\s)?)(?:/dev/std(?:out|err)|/(?:dev|proc/self)/fd/[12])\b`)
	// redirectsStreams matches a command that gives the rest of a script other streams.
	redirectsStreams = text.Pattern(`\bexec\s+[12&]?>`)
)

// shellText returns the job's script, or the text after sh -c; "" if the command is neither.
func (w *Wish) shellText() string {
	if len(w.Command) > 2 && w.Command[1] == "-c" && shellName().MatchString(w.Command[0]) {
		return w.Command[2]
	}
	body, _ := os.ReadFile(w.Script) // sending it reports an error
	first, _, _ := strings.Cut(string(body), "\n")
	if strings.HasPrefix(first, "#!") && !shellName().MatchString(first) {
		return ""
	}
	if !strings.HasPrefix(first, "#!") && path.Ext(w.Script) != ".sh" {
		return ""
	}
	return string(body)
}

// unawaited returns the number of the last line that starts a step in the background, if the script never waits for or
// ends one; else 0.
func unawaited(script string) (last int) {
	for i, line := range strings.Split(script, "\n") {
		line = strings.TrimSpace(line)
		switch {
		case strings.HasPrefix(line, "#"):
		case endsBackground().MatchString(line):
			return 0
		case inBackground().MatchString(line):
			last = i + 1
		}
	}
	return last
}

func isRegular(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}
