package tes

import (
	"path"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/text"
)

// Files of a task lie at any absolute paths, inputs and outputs in the same directories. Each
// directory that a task names is a volume of its session.

// extendedGlob matches a path with ** or {a,b}, which Nextflow uses beyond the standard's wildcards.
var extendedGlob = text.Pattern(`[^\\](\*\*|\{.*,.*\})`)

// result is the output in a session's request, without its location.
func (o Output) result() ivoa.TaskResult {
	return ivoa.TaskResult{Path: o.Path, ExtendedGlob: o.PathPrefix != "" && extendedGlob().MatchString(o.Path)}
}

// several reports whether an output's path has wildcards.
func (o Output) several() bool { return o.result().Wildcard() >= 0 }

// dropEmptyContent has inputs use their URLs: the standard ignores a URL only if the content is not empty.
func (t *Task) dropEmptyContent() {
	for i, in := range t.Inputs {
		if !in.URL.IsZero() && in.Content != nil && *in.Content == "" {
			t.Inputs[i].Content = nil
		}
	}
}

// addPrefixes makes patterns of outputs that have {a,b} in both path and URL: their client has taken them for plain names.
func (t *Task) addPrefixes() {
	for i, out := range t.Outputs {
		if out.PathPrefix != "" || out.several() || !extendedGlob().MatchString(out.Path) {
			continue
		}
		prefix, _ := path.Split(out.Path[:strings.Index(out.Path, "{")])
		if pattern := out.Path[len(prefix):]; strings.HasSuffix(out.URL.Unredacted(), "/"+pattern) {
			t.Outputs[i].PathPrefix = prefix
			t.Outputs[i].URL = out.URL.Rewrite(func(url string) string { return strings.TrimSuffix(url, pattern) })
		}
	}
}

// directory is the innermost one that has all of an output.
func (o Output) directory() string {
	if i := o.result().Wildcard(); i >= 0 {
		return above(o.Path[:i] + "*")
	}
	if o.Type == Directory {
		return path.Clean(o.Path)
	}
	return above(o.Path)
}

// directory is the volume in which an input lies.
func (in Input) directory() string {
	if in.Type == Directory {
		return path.Clean(in.Path)
	}
	return above(in.Path)
}

func above(file string) string { return path.Dir(path.Clean(file)) }

// directories are all that must be there when a task begins, the outer before the inner.
func (t *Task) directories() []string {
	var all []string
	for _, in := range t.Inputs {
		all = append(all, in.directory())
	}
	for _, out := range t.Outputs {
		if out.Type != Directory || out.several() {
			all = append(all, out.directory())
		}
	}
	for _, e := range t.Executors {
		for _, file := range []string{e.Stdout, e.Stderr} {
			if file != "" {
				all = append(all, above(file))
			}
		}
	}
	for _, volume := range t.Volumes {
		all = append(all, path.Clean(volume))
	}
	for _, out := range t.Outputs {
		if out.Type == Directory && !out.several() {
			all = append(all, t.volumeFor(out.directory(), all))
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// readOnlyDirectories are those that hold an input which lies at a site, and in which the task has nothing but inputs.
func (t *Task) readOnlyDirectories(found places) (all []string) {
	written := (&Task{Outputs: t.Outputs, Executors: t.Executors, Volumes: t.Volumes}).directories()
	for _, e := range t.Executors {
		if e.Workdir != "" {
			written = append(written, path.Clean(e.Workdir))
		}
	}
	for i, in := range t.Inputs {
		if in.Type == Directory && found.live[i] != nil {
			written = append(written, found.live[i].path)
		}
	}
	for _, in := range t.Inputs {
		dir := above(in.Path)
		overlaps := func(other string) bool { return within(other, dir) || within(dir, other) }
		nested := func(other Input) bool { return above(other.Path) != dir && overlaps(above(other.Path)) }
		if in.URL.Kind() == ivoa.InStore && !hides(dir) && !slices.Contains(all, dir) &&
			!slices.ContainsFunc(written, overlaps) && !slices.ContainsFunc(t.Inputs, nested) {
			all = append(all, dir)
		}
	}
	return all
}

// imageDirectories are those in which images keep their programs and data.
var imageDirectories = []string{"/app", "/etc", "/home", "/lib", "/opt", "/root", "/srv", "/usr", "/var"}

// volumeFor chooses the volume of an output that is a directory. The task makes that itself, in the
// directory above; unless it begins there, or a volume above would hide files of the image.
func (t *Task) volumeFor(dir string, volumes []string) string {
	holds := func(outer string) bool { return within(above(dir), outer) }
	begins := slices.ContainsFunc(t.Executors, func(e Executor) bool { return within(path.Clean(e.Workdir), dir) })
	if begins || hides(above(dir)) || slices.ContainsFunc(imageDirectories, holds) && !slices.ContainsFunc(volumes, holds) {
		return dir
	}
	return above(dir)
}
