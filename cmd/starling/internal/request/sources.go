package request

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"starling/api/ivoa"
)

// Line is an entry of a list of files.
type Line struct {
	Number int
	Text   string
}

// sources are what all --each name together.
type sources struct {
	at     string // where runs find their file
	local  []string
	remote []remoteSource
}

// remoteSource is a directory or a dataset that the node lists, or some locations.
type remoteSource struct {
	data ivoa.DataResource
	name string
	ivoa.ArrayInput
}

// simpleData takes a location as it was typed. The node checks it.
func simpleData(location string) *ivoa.SimpleDataResource {
	return &ivoa.SimpleDataResource{Component: ivoa.Component{Kind: ivoa.KindSimpleData}, Location: ivoa.ParseLocation(location)}
}

// readSources reads all --each. A local file counts once, however often it is named.
func (b *builder) readSources(w Wish) (all sources, err error) {
	for _, typed := range w.Each {
		text, at := splitMount(typed)
		if exists(typed) {
			text, at = typed, defaultInput
		}
		if all.at = cmp.Or(all.at, at); at != all.at {
			return all, fmt.Errorf("some runs would get their file in %s and others in %s: give every --each the same :/path", all.at, at)
		}
		if list, is := strings.CutPrefix(text, "@"); is && !exists(text) && w.ReadList != nil {
			err = b.addList(w, &all, list)
		} else {
			err = b.addSource(w, &all, text)
		}
		if err != nil {
			return all, err
		}
	}
	if len(all.remote)+min(len(all.local), 1) > ivoa.MaxSources {
		return all, fmt.Errorf("an array can use at most %d remote patterns, directories and datasets: make several arrays", ivoa.MaxSources)
	}
	all.local = distinct(all.local)
	return all, nil
}

// distinct keeps the first spelling of each file. A link to a file is a file of its own, since runs see its name.
func distinct(files []string) []string {
	seen := map[string]bool{}
	return slices.DeleteFunc(files, func(file string) (again bool) {
		if dir, found := Within("/", filepath.Dir(file)); found {
			file = filepath.Join("/", dir, filepath.Base(file))
		}
		again, seen[file] = seen[file], true
		return again
	})
}

// addSource adds a pattern or a directory here, a directory of a store or of a job's results, or a dataset.
func (b *builder) addSource(w Wish, all *sources, text string) error {
	dir, pattern := splitPattern(text)
	d, name, _ := catalogued(dir)
	switch {
	case strings.HasPrefix(text, ivoa.ResultsPrefix) && !exists(dir):
		d, name = b.resultsOf(w, "--each", strings.TrimPrefix(dir, ivoa.ResultsPrefix))
	case d != nil:
		if rucio, is := d.(*ivoa.RucioDataResource); is {
			rucio.Rucio.Object = strings.TrimSuffix(rucio.Rucio.Object, "/")
		}
	case isURL(text):
		d, name = simpleData(strings.TrimSuffix(dir, "/")+"/"), path.Base(dir)
	default:
		files, err := matchLocal(strings.TrimPrefix(text, "file://"))
		all.local = append(all.local, files...)
		return err
	}
	all.remote = append(all.remote, remoteSource{d, name, ivoa.ArrayInput{Match: pattern}})
	return nil
}

func isURL(text string) bool {
	return strings.Contains(text, "://") && !strings.HasPrefix(text, "file://")
}

// addList adds the files that a list names. A directory in it counts as one file.
func (b *builder) addList(w Wish, all *sources, list string) error {
	lines, err := w.ReadList(list)
	if err == nil && len(lines) == 0 {
		err = errors.New("it names no file")
	}
	if err != nil {
		return fmt.Errorf("the list %s: %w", list, err)
	}
	for _, line := range lines {
		if err := b.addLine(w, all, line.Text, len(lines) == 1 && len(w.Each) == 1); err != nil {
			return fmt.Errorf("%s:%d: %w", list, line.Number, err)
		}
	}
	return nil
}

func (b *builder) addLine(w Wish, all *sources, text string, alone bool) error {
	_, pattern := splitPattern(text)
	d, _, _ := catalogued(text)
	isPattern := pattern != "" && !strings.HasPrefix(text, "http") // where ? begins a query
	switch file := strings.TrimPrefix(text, "file://"); {
	case exists(file):
		all.local = append(all.local, filepath.Clean(file))
	case !isPattern && b.namesResult(w, text, alone):
		dir, name := path.Split(strings.TrimSuffix(text, "/"))
		results, job := b.resultsOf(w, "--each", strings.TrimPrefix(dir, ivoa.ResultsPrefix))
		all.remote = append(all.remote, remoteSource{results, job, ivoa.ArrayInput{Match: ivoa.QuotePattern(name)}})
	case d != nil || isPattern || !isURL(text):
		return b.addSource(w, all, text)
	case strings.HasPrefix(text, ivoa.AllSitesPrefix) || strings.ContainsAny(text, " \t"):
		return errors.New("expected a single file at one site; a space in a URL must be written as %20")
	default:
		if len(all.remote) == 0 || all.remote[len(all.remote)-1].Items == nil {
			all.remote = append(all.remote, remoteSource{data: simpleData(""), name: "files"})
		}
		last := &all.remote[len(all.remote)-1]
		last.Items = append(last.Items, text)
	}
	return nil
}

// namesResult reports whether a line is session:JOB/PATH for one file or directory. Of an array, a path may also be an
// index, or mean a file of each run if no other source is named.
func (b *builder) namesResult(w Wish, text string, alone bool) bool {
	named, is := strings.CutPrefix(text, ivoa.ResultsPrefix)
	job, part, _ := strings.Cut(strings.TrimSuffix(named, "/"), "/")
	if !is || part == "" || ivoa.Varies(part, true) {
		return false
	}
	first, below, _ := strings.Cut(part, "/")
	isNumber := strings.Trim(first, "0123456789") == ""
	dependsOnJob := isNumber && below == "" || !isNumber && alone
	if !dependsOnJob || w.IsArrayJob == nil {
		return true
	}
	isArray, err := w.IsArrayJob(job)
	b.wrong("--each", err)
	return !isArray
}

// matchLocal returns the sorted matches of a pattern, or the entries of a directory. Unlike filepath.Glob it fails on a
// directory that it can't read.
func matchLocal(text string) ([]string, error) {
	dir, rest := splitPattern(text)
	switch {
	case isDirectory(text):
		dir, rest = text, "*"
	case exists(text):
		return nil, fmt.Errorf("it needs a pattern or a directory, but got the file %s: put a pattern in quotes, as in --each '%s', or write @%[1]s for a list of files",
			text, filepath.Join(filepath.Dir(text), "*"+filepath.Ext(text)))
	case rest == "":
		return nil, fmt.Errorf("no file here matches %s", text)
	}
	pattern, err := ivoa.ParsePattern(rest)
	if err != nil {
		return nil, err
	}
	files, err := pattern.Find(func(below string) (entries []ivoa.DirEntry, err error) {
		list, err := os.ReadDir(filepath.Join(dir, below, "."))
		for _, e := range list {
			link := e.Type()&fs.ModeSymlink != 0
			entries = append(entries, ivoa.DirEntry{Name: e.Name(), Link: link, Directory: e.IsDir() || link && isDirectory(filepath.Join(dir, below, e.Name()))})
		}
		return entries, err
	})
	if err == nil && len(files) == 0 {
		return nil, fmt.Errorf("no file here matches %s", text)
	}
	for i, file := range files {
		files[i] = filepath.Join(dir, file)
	}
	return files, err
}

// splitPattern cuts a text before the first name that has a wildcard. In an ivo:// identifier, ? is none.
func splitPattern(text string) (dir, pattern string) {
	wildcards, start := "*?[", 0
	if scheme, rest, found := strings.Cut(text, "://"); found {
		host, _, _ := strings.Cut(rest, "/")
		if start = len(scheme + "://" + host); strings.EqualFold(scheme, "ivo") {
			wildcards = "*["
		}
	}
	first := strings.IndexAny(text[start:], wildcards)
	if first < 0 {
		return text, ""
	}
	end := strings.LastIndexByte(text[:start+first], '/') + 1
	if dir = text[:end]; strings.HasPrefix(strings.ToLower(dir), "ivo://") {
		dir = strings.TrimSuffix(dir, "/")
	}
	return dir, text[end:]
}

func isDirectory(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.IsDir()
}
