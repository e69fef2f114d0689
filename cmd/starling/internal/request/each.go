package request

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/upload"
)

// Data of which each run of an array gets its own: those of --each, and of --data with placeholders.

// maxOwnUploads is how many files can be uploaded for single runs: their locations have to fit into an item list.
const maxOwnUploads = 3 * ivoa.MaxItems

// each asks for a run for each file of --each.
func (b *builder) each(w Wish) {
	if len(w.Each) == 0 || b.err != nil {
		return
	}
	all, err := b.readSources(w)
	if b.wrong("--each", w.withValuesAdvice(err)); b.err != nil {
		return
	}
	b.eachInPlace(w, &all)
	if w.Workdir != "" && w.Site == nil && slices.ContainsFunc(all.local, func(file string) bool { _, inside := Within(w.Workdir, file); return inside }) {
		b.hint("--workdir sends all of %s to every run, unless %s excludes those files", strings.Join(w.Each, ", "), upload.IgnoreFile)
	}
	if len(all.remote) == 0 && w.FilesPerRun == 0 { // groups are the node's to make
		b.wrong("--each", b.eachLocal(all))
		return
	}
	b.wrong("--each", b.eachRemote(all, max(1, w.FilesPerRun)))
}

// eachLocal uploads only the files that --array picks.
func (b *builder) eachLocal(all sources) (err error) {
	if b.eachFiles, b.timing.Indices, err = ivoa.ChooseItems(all.local, b.timing.Indices); err != nil {
		return err
	}
	b.timing.Each = new(ivoa.ArrayInput)
	return b.uploadItems(b.timing.Each, "files", b.eachFiles, b.runNumbers(), all.at)
}

// eachRemote leaves it to the node to list the files. Local ones come first, so that a rerun knows their runs.
func (b *builder) eachRemote(all sources, filesPerRun int) error {
	t := &b.timing
	if len(all.local) > 0 {
		t.Sources = make([]ivoa.ArrayInput, 1)
		runOfFile := func(n int) int { return n/filesPerRun + 1 }
		if err := b.uploadItems(&t.Sources[0], "files", all.local, runOfFile, all.at); err != nil {
			return err
		}
	}
	for _, source := range all.remote {
		source.Data = b.unique(source.name)
		source.data.Base().NeedMeta().Name = source.Data
		if b.request.Data = append(b.request.Data, source.data); len(t.Sources) == 0 {
			b.read(source.Data, all.at)
		}
		t.Sources = append(t.Sources, source.ArrayInput)
	}
	if len(t.Sources) == 1 && t.Sources[0].Items == nil { // which earlier releases know
		t.Each, t.Sources = &t.Sources[0], nil
	}
	return nil
}

// ownLocal adds local files whose names have placeholders, if the text of --data names such.
func (b *builder) ownLocal(w Wish, text string) bool {
	template, at := splitMount(text)
	byValue := len(w.Values) > 0 && ivoa.NamesValue(template) || b.timing.NamesColumn(template)
	if !ivoa.Varies(template, true) && !byValue || exists(template) {
		return false
	}
	d, _, _ := catalogued(text)
	remote := d != nil || strings.HasPrefix(text, ivoa.ResultsPrefix) || isURL(text)
	indexed := ivoa.RunValues{Row: b.timing.RunAt(0, 0).Row}.Fill(template, nil)
	switch {
	case remote && len(w.Columns)+len(w.AfterEach) > 0:
		return false
	case len(w.Each)+len(w.AfterEach) == 0 && ivoa.Varies(indexed, true):
		b.wrong("--data", fmt.Errorf("%s: {file}, {name} and {stem} need --each", template))
	case !w.IsArray():
		b.wrong("--data", fmt.Errorf("%s: {index} needs --array", template))
	case remote:
		return false
	case w.FilesPerRun > 0:
		b.wrong("--data", fmt.Errorf("%s: with --files-per-run, local files can't have placeholders: copy them to a store with `starling cp`", template))
	case b.eachFiles == nil && (len(w.Each) > 0 || ivoa.Varies(indexed, true) || b.timing.Indices == "" || b.timing.Indices[0] == '%'):
		b.wrong("--data", fmt.Errorf("%s: local files can have placeholders only if the files of --each are local too", template))
	case b.err == nil:
		indices, _ := ivoa.ParseIndices(b.timing.Indices)
		files := make([]string, indices.Count)
		for n := range files {
			values := b.timing.RunAt(n, indices.At(n))
			if b.eachFiles != nil {
				values.File = b.eachFiles[n]
			}
			files[n] = values.Fill(strings.TrimPrefix(template, "file://"), nil)
		}
		b.timing.Inputs = append(b.timing.Inputs, ivoa.ArrayInput{})
		b.wrong("--data", b.uploadItems(&b.timing.Inputs[len(b.timing.Inputs)-1], filepath.Base(template), files, b.runNumbers(), at))
	}
	return true
}

// runNumbers returns a function from the position of a run to its index.
func (b *builder) runNumbers() func(n int) int {
	indices, _ := ivoa.ParseIndices(b.timing.Indices)
	return indices.At
}

// uploadItems adds a data resource that is another of some files or directories in each run.
func (b *builder) uploadItems(in *ivoa.ArrayInput, name string, files []string, runOf func(n int) int, at string) error {
	if b.ownUploads += len(files); b.ownUploads > maxOwnUploads {
		return fmt.Errorf("an array can upload at most %d files for individual runs, but this array has %d: copy them to a store, or make several arrays", maxOwnUploads, b.ownUploads)
	}
	d := simpleData("")
	b.addRemote(d, name, at)
	in.Data, in.Items = d.Name(), make([]string, len(files))
	if missing := slices.DeleteFunc(slices.Clone(files), exists); len(missing) > 0 {
		return fmt.Errorf("%d of the runs' files were not found locally: %s", len(missing), display.Some(missing, 5))
	}
	for n, file := range files {
		parcels, err := b.parcelsOf(file)
		if err != nil {
			return err
		}
		for _, p := range parcels {
			p.Source.Run = new(runOf(n))
			b.deliveries = append(b.deliveries, delivery{Parcel: p, to: d, item: &in.Items[n]})
		}
	}
	return nil
}

// needsItemList reports whether a request of some size is too large with the items of its array.
func (b *builder) needsItemList(size int) bool {
	limits, items := ivoa.DefaultLimits(), b.timing.Items().Count()
	return items > limits.Entries || items > 0 && size > limits.Bytes
}

// uploadItemList moves the items out of the request, into an upload.
func (b *builder) uploadItemList(ctx context.Context, w Wish) error {
	list, err := json.Marshal(b.timing.Items())
	if err != nil {
		return fmt.Errorf("write the list of files: %w", err)
	}
	b.timing = *b.timing.WithoutItems()
	if b.timing.Kind == ivoa.KindArrayTiming || b.timing.Kind == ivoa.KindRunsTiming {
		b.timing.Kind = ivoa.KindPipelineTiming
	}
	locations, err := w.Send(ctx, []upload.Parcel{upload.InMemory("the list of files", ivoa.ItemListName, list)})
	if err == nil {
		b.timing.ItemList = locations[0]
	}
	return err
}

// parcelsOf returns the uploads of a file or a directory.
func (b *builder) parcelsOf(file string) ([]upload.Parcel, error) {
	info, err := os.Stat(file)
	switch {
	case err != nil:
		return nil, err
	case info.Mode().IsRegular():
		return []upload.Parcel{upload.File(file, filepath.Base(file), info.Size())}, nil
	case !info.IsDir():
		return nil, fmt.Errorf("%s is neither a file nor a directory", file)
	}
	tree, err := upload.Directory(file)
	if err != nil {
		return nil, err
	}
	for _, what := range tree.LeftOut {
		b.hint("not sent of %s: %s", file, what)
	}
	return tree.Parcels(filepath.Base(file)+"/", file), nil
}
