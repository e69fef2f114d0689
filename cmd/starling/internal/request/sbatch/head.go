package sbatch

import (
	"errors"
	"fmt"
	"iter"
	"strings"
)

// Directive is one option in the head of a script.
type Directive struct {
	Name    string // the long name: "time"
	Written string // as the script spells it: "-t"
	Value   string
	Line    int
}

// String returns the directive in a form for messages.
func (d Directive) String() string {
	switch {
	case d.Value == "":
		return d.Written
	case strings.HasPrefix(d.Written, "--"):
		return d.Written + "=" + d.Value
	}
	return d.Written + " " + d.Value
}

// Error is a problem in a line of a script.
type Error struct {
	Line   int
	Reason string
}

func (e *Error) Error() string { return fmt.Sprintf("%d: %s", e.Line, e.Reason) }

func (d Directive) errorf(format string, args ...any) error {
	return &Error{d.Line, d.String() + ": " + fmt.Sprintf(format, args...)}
}

// Head yields the numbered lines before a script's first command: comments and blank lines.
func Head(script string) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		for n, line := range numbered(script) {
			text := strings.TrimLeft(line, blanks)
			if text != "" && text[0] != '#' || !yield(n, line) {
				return
			}
		}
	}
}

func numbered(script string) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		n := 0
		for line := range strings.Lines(script) {
			if n++; !yield(n, strings.TrimRight(line, "\r\n")) {
				return
			}
		}
	}
}

// blanks are the characters of C's isspace, which sbatch uses.
const blanks = " \t\n\v\f\r"

// word is an argument for sbatch, and the line that it stands in.
type word struct {
	text string
	line int
}

// Read returns the directives of a script, in order. Errors are of type *Error.
func Read(script string) ([]Directive, error) {
	var words []word // of all lines together: an option's value may stand in the next line
	for n, line := range Head(script) {
		rest, found := strings.CutPrefix(line, "#SBATCH")
		if !found { // the former spelling, which sbatch still obeys
			if rest, found = strings.CutPrefix(line, "#SLURM"); !found || !strings.HasPrefix(strings.TrimLeft(rest, blanks), "-") {
				continue
			}
		}
		texts, err := split(rest)
		if err != nil {
			return nil, &Error{n, err.Error()}
		}
		for _, text := range texts {
			words = append(words, word{text, n})
		}
	}
	return parse(words)
}

// split cuts a line into words. Unlike in a shell, a # starts a comment also within a word, a
// backslash escapes also within quotes but never a blank, and an empty word ends the line.
func split(line string) (words []string, err error) {
	for {
		line = strings.TrimLeft(line, blanks)
		var text []byte
		var quote byte
		escaped := false
	word:
		for ; line != ""; line = line[1:] {
			switch c := line[0]; {
			case quote == 0 && strings.IndexByte(blanks, c) >= 0:
				break word
			case escaped:
				text, escaped = append(text, c), false
			case c == '\\':
				escaped = true
			case quote != 0 && c == quote:
				quote = 0
			case quote == 0 && (c == '"' || c == '\''):
				quote = c
			case quote == 0 && c == '#':
				break word
			default:
				text = append(text, c)
			}
		}
		if quote != 0 {
			return words, errors.New("a quotation mark is missing")
		}
		if len(text) == 0 {
			return words, nil
		}
		words = append(words, string(text))
	}
}

// parse reads options as getopt_long does.
func parse(words []word) (directives []Directive, err error) {
	for len(words) > 0 {
		w := words[0]
		words = words[1:]
		var found []Directive
		var needsValue bool
		switch {
		case w.text == "hetjob" || w.text == "packjob":
			err = errors.New("heterogeneous jobs aren't supported: a job has one set of resources")
		case len(w.text) > 2 && strings.HasPrefix(w.text, "--"):
			found, needsValue, err = parseLong(w.text)
		case len(w.text) > 1 && w.text[0] == '-' && w.text != "--":
			found, needsValue, err = parseShort(w.text)
		default:
			err = fmt.Errorf("%q is not an option of sbatch; put a # before a comment, and quotes around a value with spaces", w.text)
		}
		if err != nil {
			return nil, &Error{w.line, err.Error()}
		}
		if needsValue {
			last := &found[len(found)-1]
			if len(words) == 0 {
				return nil, &Error{w.line, last.Written + " needs a value"}
			}
			last.Value, words = words[0].text, words[1:]
		}
		for _, d := range found {
			d.Line = w.line
			directives = append(directives, d)
		}
	}
	return directives, nil
}

// parseLong reads --name or --name=value.
func parseLong(text string) (found []Directive, needsValue bool, err error) {
	written, value, hasValue := strings.Cut(text, "=")
	o, err := longOption(written[len("--"):])
	if err != nil {
		return nil, false, err
	}
	if hasValue && o.value == noValue {
		return nil, false, fmt.Errorf("%s takes no value", written)
	}
	return []Directive{{Name: o.name, Written: written, Value: value}}, !hasValue && o.value == requiredValue, nil
}

// parseShort reads one or more letters, the last of which may have a value: -Qc4.
func parseShort(text string) (found []Directive, needsValue bool, err error) {
	for i, letter := range text[1:] {
		o, known := shortOption(letter)
		if !known {
			return nil, false, fmt.Errorf("-%c is not an option of sbatch", letter)
		}
		d := Directive{Name: o.name, Written: "-" + string(letter)}
		if o.value != noValue {
			d.Value = text[i+2:]
			return append(found, d), d.Value == "" && o.value == requiredValue, nil
		}
		found = append(found, d)
	}
	return found, false, nil
}
