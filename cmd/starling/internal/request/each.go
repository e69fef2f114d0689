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
	"starling/cmd/starling/internal/sending"
)

// Data of which each run of an array gets its own: those of --each, and of --data with placeholders.

// maxOwnUploads is how many files can be uploaded for single runs: their locations have to fit into a request.
const maxOwnUploads = 5000

// each reads --each: a pattern or a directory here, a directory of a store or of a job's results, or a dataset.
func (b *builder) each(w Wish) {
	if w.Each == "" || b.err != nil {
		return
	}
	text, at := splitMount(w.Each)
	if exists(w.Each) {
		text, at = w.Each, defaultInput
	}
	dir, pattern := splitPattern(text)
	switch d, name, _ := catalogued(dir); {
	case strings.HasPrefix(text, ivoa.ResultsPrefix) && !exists(dir):
		if d, name := b.resultsOf(w, "--each", strings.TrimPrefix(dir, ivoa.ResultsPrefix)); d != nil {
			b.eachRemote(d, name, pattern, at)
		}
	case d != nil:
		if rucio, is := d.(*ivoa.RucioDataResource); is {
			rucio.Rucio.Object = strings.TrimSuffix(rucio.Rucio.Object, "/")
		}
		b.eachRemote(d, name, pattern, at)
	case strings.Contains(text, "://") && !strings.HasPrefix(text, "file://"):
		dir = strings.TrimSuffix(dir, "/") + "/"
		b.eachRemote(&ivoa.SimpleDataResource{Component: ivoa.Component{Kind: ivoa.KindSimpleData}, Location: dir}, path.Base(dir), pattern, at)
	default:
		b.wrong("--each", b.eachLocal(w, strings.TrimPrefix(text, "file://"), at))
	}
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

// eachRemote leaves it to the node to list the files.
func (b *builder) eachRemote(d ivoa.DataResource, name, pattern, at string) {
	b.addRemote(d, name, at)
	b.timing.Each = &ivoa.ArrayInput{Data: d.Base().Name(), Match: pattern}
}

func (b *builder) eachLocal(w Wish, pattern, at string) error {
	info, err := os.Stat(pattern)
	if err == nil && (!info.IsDir() || expandedByShell(pattern, w.Command)) {
		return fmt.Errorf("it needs a pattern or a directory, and got %s: put a pattern in quotes, as in --each '%s'", pattern, filepath.Join(filepath.Dir(pattern), "*"+filepath.Ext(pattern)))
	}
	dir, rest := splitPattern(pattern)
	if err == nil {
		dir, rest = pattern, "*"
	}
	files, err := glob(dir, rest)
	if err != nil {
		return err
	}
	if len(files) == 0 {
		return fmt.Errorf("no file here matches %s", pattern)
	}
	if b.eachFiles, b.timing.Indices, err = ivoa.ChooseItems(files, b.timing.Indices); err != nil {
		return err
	}
	if _, inside := Within(w.Workdir, b.eachFiles[0]); inside && w.Workdir != "" {
		b.hint("--workdir sends all of %s to every run, unless %s names them", pattern, sending.IgnoreFile)
	}
	b.timing.Each = new(ivoa.ArrayInput)
	return b.uploadItems(b.timing.Each, "files", b.eachFiles, at)
}

// expandedByShell reports whether a command begins with what seems to be the next match of a pattern without quotes.
func expandedByShell(first string, command []string) bool {
	if len(command) == 0 {
		return false
	}
	info, err := os.Stat(command[0])
	return err == nil && info.IsDir() && filepath.Dir(filepath.Clean(command[0])) == filepath.Dir(filepath.Clean(first))
}

// glob returns the sorted paths below a directory that match a pattern, as a shell finds them. Unlike filepath.Glob
// it fails on a directory that it can't read.
func glob(dir, pattern string) ([]string, error) {
	if pattern == "" {
		return nil, nil
	}
	pattern, onlyDirectories := strings.CutSuffix(pattern, "/")
	parts, found := strings.Split(pattern, "/"), []string{filepath.Clean(dir)}
	for depth, part := range parts {
		var deeper []string
		for _, below := range found {
			entries, err := os.ReadDir(below)
			if err != nil {
				return nil, err
			}
			for _, e := range entries {
				matches, err := ivoa.MatchName(part, e.Name())
				if err != nil {
					return nil, err
				}
				name := filepath.Join(below, e.Name())
				if matches && (depth == len(parts)-1 && !onlyDirectories || isDirectory(name)) {
					deeper = append(deeper, name)
				}
			}
		}
		found = deeper
	}
	return found, nil
}

func isDirectory(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.IsDir()
}

// ownLocal adds local files whose names have placeholders, if the text of --data names such.
func (b *builder) ownLocal(w Wish, text string) bool {
	template, at := splitMount(text)
	if !ivoa.Varies(template, true) || exists(template) {
		return false
	}
	d, _, _ := catalogued(text)
	remote := d != nil || strings.HasPrefix(text, ivoa.ResultsPrefix) || strings.Contains(text, "://") && !strings.HasPrefix(text, "file://")
	indexed := ivoa.RunValues{}.Fill(template, nil)
	switch {
	case w.Each == "" && ivoa.Varies(indexed, true):
		b.wrong("--data", fmt.Errorf("%s: {file}, {name} and {stem} need --each", template))
	case w.Each == "" && w.Array == "":
		b.wrong("--data", fmt.Errorf("%s: {index} needs --array", template))
	case remote:
		return false
	case w.Each != "" && b.eachFiles == nil:
		b.wrong("--data", fmt.Errorf("%s: local files can have placeholders only if those of --each are local too", template))
	case b.err == nil:
		indices, _ := ivoa.ParseIndices(b.timing.Indices)
		files := make([]string, indices.Count)
		for n := range files {
			values := ivoa.RunValues{Index: indices.At(n)}
			if b.eachFiles != nil {
				values.File = b.eachFiles[n]
			}
			files[n] = values.Fill(strings.TrimPrefix(template, "file://"), nil)
		}
		b.timing.Inputs = append(b.timing.Inputs, ivoa.ArrayInput{})
		b.wrong("--data", b.uploadItems(&b.timing.Inputs[len(b.timing.Inputs)-1], filepath.Base(template), files, at))
	}
	return true
}

// uploadItems adds a data resource that is another of some files or directories in each run.
func (b *builder) uploadItems(in *ivoa.ArrayInput, name string, files []string, at string) error {
	if b.ownUploads += len(files); b.ownUploads > maxOwnUploads {
		return fmt.Errorf("an array uploads at most %d files for single runs, and this has %d: copy them to a store, or make several arrays", maxOwnUploads, b.ownUploads)
	}
	d := &ivoa.SimpleDataResource{Component: ivoa.Component{Kind: ivoa.KindSimpleData}}
	b.addRemote(d, name, at)
	in.Data, in.Items = d.Name(), make([]string, len(files))
	if missing := slices.DeleteFunc(slices.Clone(files), exists); len(missing) > 0 {
		return fmt.Errorf("%d of the runs' files aren't here: %s", len(missing), display.Some(missing, 5))
	}
	indices, _ := ivoa.ParseIndices(b.timing.Indices)
	for n, file := range files {
		parcels, err := b.parcelsOf(file)
		if err != nil {
			return err
		}
		for _, p := range parcels {
			p.Source.Run = new(indices.At(n))
			b.deliveries = append(b.deliveries, delivery{Parcel: p, to: d, item: &in.Items[n]})
		}
	}
	return nil
}

// parcelsOf returns the uploads of a file or a directory.
func (b *builder) parcelsOf(file string) ([]sending.Parcel, error) {
	info, err := os.Stat(file)
	switch {
	case err != nil:
		return nil, err
	case info.Mode().IsRegular():
		return []sending.Parcel{sending.File(file, filepath.Base(file), info.Size())}, nil
	case !info.IsDir():
		return nil, fmt.Errorf("%s is neither a file nor a directory", file)
	}
	tree, err := sending.Directory(file)
	if err != nil {
		return nil, err
	}
	for _, what := range tree.LeftOut {
		b.hint("not sent of %s: %s", file, what)
	}
	return tree.Parcels(filepath.Base(file)+"/", file), nil
}
