package ivoa

import (
	"cmp"
	"fmt"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// ArrayInput is a data resource that differs from run to run.
type ArrayInput struct {
	// Data is the name of the data resource.
	Data string `json:"data,omitempty"`
	// Match is a pattern that the node applies to that directory or dataset to find Items. Without
	// one, it takes every entry of a directory, and every file of a dataset.
	Match string `json:"match,omitempty"`
	// Items has one entry for each run, in the order of the indices: a path within the data resource, or
	// a location that replaces it. The archives of one directory are locations separated by spaces.
	Items []string `json:"items,omitempty"`
}

// MaxItems is how many runs an array can have whose inputs are listed.
const MaxItems = 100_000

// MaxSources is how many sources the files of an array can have.
const MaxSources = 100

// AllSitesPrefix begins the location of a source that is the same directory at every site.
const AllSitesPrefix = SchemeSent + "://*/"

// AllInputs returns Each, if it is set, and Inputs.
func (t *ArrayTiming) AllInputs() (all []*ArrayInput) {
	if t.Each != nil {
		all = append(all, t.Each)
	}
	for i := range t.Inputs {
		all = append(all, &t.Inputs[i])
	}
	return all
}

// NeedsPipelineKind reports whether a node that doesn't know KindPipelineTiming would misread the timing.
func (t *ArrayTiming) NeedsPipelineKind() bool {
	return len(t.AfterEach)+len(t.Sources) > 0 || t.MaxFailures != 0 || t.Each != nil && strings.Contains(t.Each.Match, AnyDepth)
}

// WithoutItems returns a copy for documents, which would otherwise grow with the array.
func (t *ArrayTiming) WithoutItems() *ArrayTiming {
	short := *t
	short.Inputs = slices.Clone(t.Inputs)
	short.Values, short.GroupEnds = nil, nil
	if t.Each != nil {
		short.Each = new(*t.Each)
	}
	for _, in := range short.AllInputs() {
		in.Items = nil
	}
	short.Sources, short.ItemSources, short.ItemList = slices.Clone(t.Sources), nil, Location{}
	for i := range short.Sources {
		short.Sources[i].Items = nil
	}
	return &short
}

// ChooseItems numbers files from 1, and picks those that indices name. Indices that are empty, or
// only a limit such as %4, pick all; they are returned in full.
func ChooseItems[T any](items []T, indices string) (chosen []T, full string, err error) {
	full = strings.TrimSpace(indices)
	if full == "" || full[0] == '%' {
		chosen, full = items, "1-"+strconv.Itoa(len(items))+full
	}
	if len(chosen) > MaxItems {
		return nil, "", fmt.Errorf("%d files match, and an array takes at most %d: narrow the pattern, or pick some with indices", len(items), MaxItems)
	}
	parsed, err := ParseIndices(full)
	if err != nil || chosen != nil {
		return chosen, full, err
	}
	if parsed.Count > MaxItems {
		return nil, "", fmt.Errorf("an array over files has at most %d runs", MaxItems)
	}
	for n := range parsed.Count {
		index := parsed.At(n)
		if index < 1 || index > len(items) {
			return nil, "", fmt.Errorf("there is no file number %d: they are numbered from 1 to %d", index, len(items))
		}
		chosen = append(chosen, items[index-1])
	}
	return chosen, full, nil
}

// RunValues are what the placeholders of one run stand for.
type RunValues struct {
	Index int
	// File is the path of the run's file in the session; "" if the array isn't over files.
	File string
	// Files take the place of File if the array has FilesPerRun.
	Files []string
	// Name replaces the name of File in {name} and {stem}, if the run has inherited one.
	Name string
	// Value is "" if the array has no values.
	Value string
	// Row has the cells of the value by their columns, if the array has a table. These hide other placeholders of the same names.
	Row map[string]string
}

const indexWord = `index(?::[0-9]{1,2}d?)?`

// placeholder also matches ${name} and {{name}}, so that Fill can tell them from {name}.
var placeholder = sync.OnceValue(func() *regexp.Regexp {
	const word = `(?:` + indexWord + `|files?|name|stem|value)`
	return regexp.MustCompile(`\{\{` + word + `\}\}|\$?\{` + word + `\}`)
})

// Fill replaces {index}, {index:03}, {file}, {files}, {name}, {stem} and {value} in a text. A shell's ${name} stays as it
// is, and {{name}} becomes {name}. Escape, unless it is nil, is applied to each value.
func (v RunValues) Fill(text string, escape func(string) string) string {
	name := cmp.Or(v.Name, v.File)
	pattern := placeholder()
	if v.Row != nil {
		pattern = rowPlaceholder()
	}
	if escape == nil {
		escape = func(value string) string { return value }
	}
	return pattern.ReplaceAllStringFunc(text, func(found string) string {
		word := strings.Trim(found, "{}")
		isIndex := strings.HasPrefix(word, "index")
		cell, isColumn := v.Row[word]
		switch {
		case v.Row != nil && strings.HasPrefix(found, "{{"):
			return "{" + word + "}"
		case isColumn:
			return escape(cell)
		case v.Row != nil && !placeholder().MatchString(found):
			return found
		case found[0] == '$', (word == "name" || word == "stem") && name == "", word == "file" && v.File == "", word == "files" && len(v.Files) == 0, word == "value" && v.Value == "":
			return found
		case found[1] == '{':
			return "{" + word + "}"
		case word == "files":
			return strings.Join(v.Files, " ")
		case isIndex:
			width, _ := strconv.Atoi(strings.Trim(word, "index:"))
			return fmt.Sprintf("%0*d", width, v.Index)
		}
		return escape(map[string]string{"file": v.File, "name": path.Base(name), "stem": stem(path.Base(name)), "value": v.Value}[word])
	})
}

// FillLocation is Fill for a location.
func (v RunValues) FillLocation(l Location, escape func(string) string) Location {
	return ParseLocation(v.Fill(l.text, escape))
}

// stem is a name without its extension, and without that of its compression: m31 for m31.fits.fz.
func stem(name string) string {
	bare := name
	if ext := path.Ext(bare); slices.Contains([]string{".gz", ".fz", ".bz2", ".xz", ".zst"}, strings.ToLower(ext)) {
		bare = strings.TrimSuffix(bare, ext)
	}
	return cmp.Or(strings.TrimSuffix(bare, path.Ext(bare)), name)
}

// Varies reports whether a text has a placeholder: {index}, or in an array over files any other.
func Varies(text string, overFiles bool) bool {
	one, other := RunValues{Index: 1}, RunValues{Index: 2}
	if overFiles {
		one.File, other.File = "a", "b"
	}
	return one.Fill(text, nil) != other.Fill(text, nil)
}

// ItemLocations returns the locations of an item of an ArrayInput. An item that is a path has none.
func ItemLocations(item string) (locations []Location) {
	if !strings.Contains(item, "://") {
		return nil
	}
	for text := range strings.FieldsSeq(item) {
		locations = append(locations, ParseLocation(text))
	}
	return locations
}

// ItemAt is the inverse of ItemLocations.
func ItemAt(locations ...Location) string {
	texts := make([]string, len(locations))
	for i, location := range locations {
		texts[i] = location.text
	}
	return strings.Join(texts, " ")
}

// ItemName is what an item of an ArrayInput is called below the path at which its data are mounted.
func ItemName(item string) string {
	if locations := ItemLocations(item); locations != nil {
		return locations[0].FileName()
	}
	return strings.TrimSuffix(item, "/")
}

// ResultsPrefix begins the locations of other sessions' results.
const ResultsPrefix = "session:"

// ResultsOf is the location of what a session has written, or all runs of an array:
//
//	session:UUID/PATH#name=NAME
//
// The node that is asked replaces it by places in stores, once that session has ended.
type ResultsOf struct {
	Session string
	Path    string // of a part; "": all
	Name    string // of the directory in which they appear; "": the UUID
}

// Location writes the location.
func (r ResultsOf) Location() Location {
	text := ResultsPrefix + r.Session
	if r.Path != "" {
		text += "/" + (&url.URL{Path: r.Path}).EscapedPath()
	}
	if r.Name != "" {
		return ParseLocation(text).WithName(r.Name)
	}
	return ParseLocation(text)
}

// parseResults reads JOB/PATH.
func parseResults(text string) (Stored, error) {
	job, escaped, _ := strings.Cut(text, "/")
	path, err := parsePath(escaped)
	return Stored{Store: job, Path: strings.TrimSuffix(path, "/")}, err
}

// Selection is a directory of the store StoreSessions that has results at the paths to which `starling files`
// downloads them. With Run and Runs unset, those are the results of one session.
type Selection struct {
	Session string
	// Run is an index, below which the session's results appear.
	Run string
	// Runs says that Session is an array, of which the node has so many completed runs. The results of each
	// appear below its index.
	Runs int
	// Path leaves out all results of a session but those at or below it.
	Path string
	// Layer selects what the sessions have changed in their working directory instead, as an archive for executors.
	Layer bool
}

// WorkLink is the link in a whole session's results that leads to where it started, which is work/ only if it had uploads.
const WorkLink = ".work"

// AnyStart stands for the directory in which a job has started, where the caller can't know it.
const AnyStart = "?"

// OtherSpelling returns what a path among a job's results means if there is nothing at it as typed. The results lie below
// the directory in which the job has started, which is work/ only if it had uploads, and users may write that or not.
func OtherSpelling(typed, start string) string {
	first, rest, _ := strings.Cut(typed, "/")
	if rest != "" && first == "work" && (start == "" || start == AnyStart) {
		return rest
	}
	if start == AnyStart {
		start = "work"
	} else if rest != "" && first == WorkLink {
		typed = rest
	}
	return strings.TrimPrefix(start+"/"+typed, "/")
}

// WorkLinks is a pattern for each WorkLink in the selection; "" if it has none.
func (s Selection) WorkLinks() string {
	switch {
	case s.Layer || s.Path != "":
		return ""
	case s.Runs > 0:
		return "*/" + WorkLink
	}
	return path.Join(s.Run, WorkLink)
}

// At is the selection's place at a node.
func (s Selection) At(node string) Stored {
	name := s.Session + "." + s.Run + "." + strconv.Itoa(s.Runs)
	if s.Layer {
		name += layerSuffix
	}
	return Stored{Node: node, Store: StoreSessions, Path: path.Join(name, s.Path) + "/"}
}

// ParseSelection reads a path of the store StoreSessions; is says whether it is that of a selection.
func ParseSelection(at string) (s Selection, is bool) {
	first, rest, _ := strings.Cut(at, "/")
	first, layer := strings.CutSuffix(first, layerSuffix)
	parts := strings.Split(first, ".")
	if len(parts) != 3 || digits(parts[1]) != len(parts[1]) {
		return s, false
	}
	runs, err := wholeNumber(parts[2])
	return Selection{Session: parts[0], Run: parts[1], Runs: runs, Layer: layer, Path: strings.TrimSuffix(rest, "/")}, err == nil
}
