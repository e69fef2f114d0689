package evidence

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Evidence is a directory that a Recorder has written.
type Evidence struct {
	entries []entry // in order
	jobs    map[string]*job
	ids     map[string]string // by the names of Recorder.Name and of runs; "" if the submission has failed
	names   map[string]string // by id
}

type entry struct {
	at     time.Time
	number int
	source string
	text   string
}

// Read reads a directory of evidence.
func Read(dir string) (*Evidence, error) {
	files, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	e := &Evidence{jobs: map[string]*job{}, ids: map[string]string{}, names: map[string]string{}}
	for _, file := range files {
		source, isLog := strings.CutSuffix(file.Name(), logSuffix)
		if !isLog {
			continue
		}
		text, err := os.ReadFile(filepath.Join(dir, file.Name()))
		if err != nil {
			return nil, err
		}
		e.entries = append(e.entries, parseEntries(source, string(text))...)
	}
	if len(e.entries) == 0 {
		return nil, fmt.Errorf("%s has no logs of a simulation: want the directory that a failed test has named", dir)
	}
	slices.SortFunc(e.entries, func(a, b entry) int { return cmp.Compare(a.number, b.number) })
	names, err := os.ReadFile(filepath.Join(dir, namesFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for line := range strings.Lines(string(names)) {
		name, id, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		e.name(id, name)
	}
	e.findJobs()
	return e, nil
}

func (e *Evidence) name(id, name string) {
	if name != "" {
		e.ids[name] = id
	}
	if id != "" {
		e.names[id] = name
	}
}

// parseEntries takes a line without a time and a number for more of the last entry.
func parseEntries(source, text string) (entries []entry) {
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n")
		stamp, rest, _ := strings.Cut(line, " ")
		digits, rest, _ := strings.Cut(rest, " ")
		at, badTime := time.Parse(timeLayout, stamp)
		number, badNumber := strconv.Atoi(digits)
		switch {
		case badTime == nil && badNumber == nil:
			entries = append(entries, entry{at, number, source, rest})
		case len(entries) > 0:
			entries[len(entries)-1].text += "\n" + strings.TrimPrefix(line, "\t")
		}
	}
	return entries
}

func (e entry) isLog() bool { return e.source != History && e.source != Checks }

func (e entry) firstLine() string {
	line, _, _ := strings.Cut(e.text, "\n")
	return line
}

// attribute returns the value of an attribute of a log line, or "".
func (e entry) attribute(name string) string {
	_, rest, found := strings.Cut(e.text, " "+name+"=")
	if !found || !e.isLog() {
		return ""
	}
	if quoted, err := strconv.QuotedPrefix(rest); err == nil {
		value, _ := strconv.Unquote(quoted)
		return value
	}
	value, _, _ := strings.Cut(rest, " ")
	return value
}

const (
	uuidLength  = 36
	traceLength = 32
)

// idsIn yields the UUIDs and traces in a text. A regular expression would take seconds for the logs of one run.
func idsIn(text string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return r != '-' && (r < '0' || r > '9') && (r < 'a' || r > 'f') }) {
			word = strings.Trim(word, "-")
			if (len(word) == uuidLength || len(word) == traceLength) && !yield(word) {
				return
			}
		}
	}
}
