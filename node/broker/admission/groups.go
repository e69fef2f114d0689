package admission

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
	asked "starling/node/broker/request"
	"starling/node/problem"
)

// An array with FilesPerRun gives each run a group of files that lie at the same place.

// readGroups checks what a new array says of its groups.
func readGroups(request *ivoa.ExecutionRequest) error {
	timing := Wanted(request)
	switch {
	case timing.FilesPerRun == 0:
		timing.GroupEnds = nil
		return nil
	case timing.FilesPerRun < 0 || timing.FilesPerRun > ivoa.MaxFilesPerRun:
		return wrong("filesPerRun", fmt.Errorf("--files-per-run must be from 1 to %d", ivoa.MaxFilesPerRun))
	case timing.Each == nil:
		return wrong("filesPerRun", errors.New("--files-per-run needs --each"))
	case timing.Inherited:
		return wrong("filesPerRun", errors.New("runs that follow others one by one can't be grouped: give --each a pattern, and leave out --after-each"))
	}
	words := wordsOf(programsOf(request.Executable))
	for _, f := range request.Files() {
		if address, _ := addressOf(f.Data); address != nil && ivoa.NamesFiles(*address) {
			return problem.New(problem.CodeInvalid, "{files} can't be part of a location: use {index}")
		} else if address != nil {
			words = append(words, *address)
		}
	}
	if slices.ContainsFunc(words, ivoa.NamesOneFile) {
		return problem.New(problem.CodeInvalid, "with --files-per-run, a run has no {file}, {name} or {stem}: use {files} or {index}")
	}
	if len(timing.GroupEnds) == 0 { // the request lists its items itself
		for end := range len(timing.Each.Items) {
			if end++; int64(end)%timing.FilesPerRun == 0 || end == len(timing.Each.Items) {
				timing.GroupEnds = append(timing.GroupEnds, int64(end))
			}
		}
	}
	return checkGroupEnds(timing)
}

// checkGroupEnds is for a rerun, or a request that pretends to be one.
func checkGroupEnds(timing *ivoa.ArrayTiming) error {
	last := int64(0)
	for _, end := range timing.GroupEnds {
		if end <= last || end-last > timing.FilesPerRun {
			return wrong("groupEnds", errors.New("each group must have from 1 to filesPerRun items"))
		}
		last = end
	}
	if last != int64(len(timing.Each.Items)) {
		return wrong("groupEnds", errors.New("the last group must end with the last item"))
	}
	return nil
}

// chooseGroups groups files by their places, and picks the groups that the indices name. It writes those indices and the
// groups' ends into the timing, and returns their files.
func chooseGroups(timing *ivoa.ArrayTiming, files []file) ([]file, error) {
	var places []string
	byPlace := map[string][]file{}
	for _, f := range files {
		if byPlace[f.place] == nil {
			places = append(places, f.place)
		}
		byPlace[f.place] = append(byPlace[f.place], f)
	}
	var groups [][]file
	for _, place := range places {
		groups = slices.AppendSeq(groups, slices.Chunk(byPlace[place], int(timing.FilesPerRun)))
	}
	chosen, indices, err := ivoa.ChooseItems(groups, timing.Indices)
	if err != nil {
		return nil, fmt.Errorf("the files make %d runs, which --array picks by the numbers 1 to %[1]d", len(groups))
	}
	timing.Indices, timing.GroupEnds, files = indices, nil, nil
	for _, group := range chosen {
		files = append(files, group...)
		timing.GroupEnds = append(timing.GroupEnds, int64(len(files)))
	}
	if len(files) > ivoa.MaxItems {
		return nil, fmt.Errorf("%d files match, and an array takes at most %d: narrow the pattern, or pick some runs with --array", len(files), ivoa.MaxItems)
	}
	return files, nil
}

// warnOfRenamed names the first file that takeGroup will rename.
func (l *listing) warnOfRenamed(files []file) {
	if _, inPlace := asked.DirectoryAtSite(l.request, asked.Workdir(l.request)); inPlace {
		return
	}
	from := int64(0)
	for _, to := range Wanted(l.request).GroupEnds {
		seen := map[string]bool{}
		for _, f := range files[from:to] {
			d, _ := dataNamed(l.request, f.source) // it was listed
			name := nameInJob(d, f.item)
			if seen[name] {
				l.warn("several files of a run are called %s, so each has its number in front there, as in 1-%[1]s", name)
				return
			}
			seen[name] = true
		}
		from = to
	}
}

// placeFinder returns a function that says where an item of a data resource lies: at a node, a host, or some storage
// elements of a dataset, which may be nil.
func placeFinder(d ivoa.DataResource, dataset *ivoa.Found) func(item string) string {
	elements := map[string]string{}
	for _, f := range dataset.Parts() {
		var names []string
		for _, c := range f.Copies {
			names = append(names, c.Element+asked.URLHost(c.Location))
		}
		slices.Sort(names)
		for name := f.Name; name != "." && name != "/" && elements[name] == ""; name = path.Dir(name) { // an item may be a directory
			elements[name] = strings.Join(names, " ")
		}
	}
	return func(item string) string {
		location, _, _ := strings.Cut(item, " ")
		if address, _ := addressOf(d); !strings.Contains(item, "://") && address != nil {
			location = *address
		}
		if place, known := elements[ivoa.ItemName(item)]; known {
			return place
		}
		return asked.URLHost(location) // that of a store is its node
	}
}

// takeGroup gives the nth run a data resource for each of its files, and returns their paths in the job.
func takeGroup(request *ivoa.ExecutionRequest, timing *ivoa.ArrayTiming, n int) (paths []string, own []ivoa.DataResource, err error) {
	first, err := dataOf(request, timing.Each)
	from, to := timing.ItemsOfRun(timing.Each, n)
	if err != nil || from == to {
		return nil, nil, wrong("each", errors.Join(err, errors.New("a run has no files")))
	}
	items, sources := timing.Each.Items[from:to], make([]ivoa.DataResource, to-from)
	names := map[string]int{}
	for i, item := range items {
		if sources[i] = first; from+i < len(timing.ItemSources) {
			if sources[i], err = dataNamed(request, timing.ItemSources[from+i]); err != nil {
				return nil, nil, err
			}
		}
		names[nameInJob(sources[i], item)]++
	}
	for i, d := range asked.Multiply(request, first, sources) {
		name := takeItem(request, d, items[i])
		if at, is := asked.InLiveVolume(request, d); is {
			paths = append(paths, at)
			asked.DropData(request, d)
			continue
		}
		if simple, is := d.(*ivoa.SimpleDataResource); is && names[name] > 1 && d.Place().Only == "" { // as for night*/cube.fits
			name = strconv.Itoa(i+1) + "-" + name
			simple.Location = ivoa.SplitURL(simple.Location).With("name", name).String()
		}
		paths, own = append(paths, path.Join(asked.MountPath(request, d), name)), append(own, d)
	}
	for _, source := range slices.Concat(timing.Sources, []ivoa.ArrayInput{*timing.Each}) {
		if d, err := dataNamed(request, source.Data); err == nil {
			asked.DropData(request, d)
		}
	}
	return paths, own, nil
}

// nameInJob is what takeItem will return.
func nameInJob(d ivoa.DataResource, item string) string {
	if simple, is := d.(*ivoa.SimpleDataResource); is && ivoa.HolderOf(simple.Location) != "" {
		return path.Base(ivoa.ItemName(item))
	}
	return ivoa.ItemName(item)
}
