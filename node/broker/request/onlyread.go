package request

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/data/transfer"
	"starling/node/data/tree"
	"starling/node/store"
)

// OnlyRead tells which of an attempt's results are inputs that the job has neither changed nor sent on. Executors
// list a file that was staged into a writable volume, as TES does with every input, although the job hasn't made it.
type OnlyRead struct {
	// files are the checksums of single inputs when they were staged, by their paths; "": unknown.
	files map[string]string
	// directories are inputs that an executor keeps unchanged, because a wildcard might match something in them.
	directories []string
	sent        []func(tree.Entry) bool
}

// OnlyReadBy finds those inputs for an attempt that has measured their checksums.
func OnlyReadBy(s *store.Session, req *ivoa.ExecutionRequest, measured despatch.Provenance) OnlyRead {
	in := OnlyRead{files: map[string]string{}}
	var searched []string
	for _, sending := range Sendings(req) {
		at := inResults(sending.Path)
		if !sending.HasWildcards() {
			in.sent = append(in.sent, func(e tree.Entry) bool { return tree.Within(e.Path, at) })
			continue
		}
		searched = append(searched, inResults(plainPart(sending.TaskResult)))
		if matches, err := sending.Matcher(true); err == nil {
			in.sent = append(in.sent, matches)
		}
	}
	volumes, mounts := volumesOf(s, req)
	for _, action := range stagingOf(s, req, mounts) {
		stage, dir := action.Stage, inResults(action.Stage.Path)
		switch volume := volumeAround(volumes, dir); {
		case volume.Mode != despatch.ReadWrite || volume.Copy || stage.Files > 0:
		case stage.Unpack:
			in.directories = append(in.directories, overlaps(searched, dir)...)
		default:
			// If it has no name, nothing was staged.
			name, _ := transfer.NameOf(transfer.Request{URL: stage.Location, Name: stage.File})
			in.files[tree.Join(dir, name)] = cmp.Or(measured.Inputs[action.ID], stage.SHA256)
		}
	}
	return in
}

// inResults converts a path of the job to that of its results.
func inResults(at string) string { return strings.TrimPrefix(path.Clean("/"+at), "/") }

// volumeAround returns the innermost volume that holds a path of the results, or the zero value.
func volumeAround(volumes []despatch.Volume, at string) (inner despatch.Volume) {
	for _, v := range volumes {
		if tree.Within(at, inResults(v.Path)) && len(v.Path) > len(inner.Path) {
			inner = v
		}
	}
	return inner
}

// overlaps returns the trees that lie both in dir and in one of some directories.
func overlaps(directories []string, dir string) (all []string) {
	for _, other := range directories {
		if tree.Within(dir, other) {
			return []string{dir}
		}
		if tree.Within(other, dir) {
			all = append(all, other)
		}
	}
	return all
}

// Has reports whether a result is such an input. A file counts as unchanged unless its checksums show a change.
func (in OnlyRead) Has(e tree.Entry) bool {
	staged, isInput := in.files[e.Path]
	changed := e.Kind != tree.File || staged != "" && e.SHA256 != "" && e.SHA256 != staged
	inDirectory := slices.ContainsFunc(in.directories, func(dir string) bool { return tree.Within(e.Path, dir) })
	if !inDirectory && (!isInput || changed) {
		return false
	}
	return !slices.ContainsFunc(in.sent, func(matches func(tree.Entry) bool) bool { return matches(e) })
}

// MayBeIn reports whether there may be such inputs at or below a path of the results; "" is the top.
func (in OnlyRead) MayBeIn(dir string) bool {
	for file := range in.files {
		if tree.Within(file, dir) {
			return true
		}
	}
	return len(overlaps(in.directories, dir)) > 0
}
