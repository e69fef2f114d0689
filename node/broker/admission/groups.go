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
		address := addressOf(f.Data)
		if ivoa.NamesFiles(address) {
			return problem.New(problem.CodeInvalid, "{files} can't be part of a location: use {index}")
		}
		words = append(words, address)
	}
	if slices.ContainsFunc(words, ivoa.NamesOneFile) {
		return problem.New(problem.CodeInvalid, "with --files-per-run, a run has no {file}, {name} or {stem}: use {files} or {index}")
	}
	if len(timing.GroupEnds) == 0 { // the request lists its items itself
		count := int64(len(timing.Each.Items))
		for from := int64(0); from < count; from += timing.FilesPerRun {
			timing.GroupEnds = append(timing.GroupEnds, min(from+timing.FilesPerRun, count))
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
func (l *listing) warnOfRenamed() {
	if _, inPlace := asked.DirectoryAtSite(l.request, asked.Workdir(l.request)); inPlace {
		return
	}
	timing := Wanted(l.request)
	for n := range timing.GroupEnds {
		group, _ := groupOf(l.request, timing, n) // checkGroups reports it
		if at := slices.IndexFunc(group, func(f groupFile) bool { return f.renamed }); at >= 0 {
			l.warn("several files of a run are called %s, so each has its number in front there, as in 1-%[1]s", nameInJob(group[at].source, group[at].item))
			return
		}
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
		if !strings.Contains(item, "://") {
			location = addressOf(d)
		}
		if place, known := elements[ivoa.ItemName(item)]; known {
			return place
		}
		return asked.URLHost(location) // that of a store is its node
	}
}

// groupFile is a file of a run's group.
type groupFile struct {
	source ivoa.DataResource
	item   string
	// name is its path below the mount point.
	name    string
	renamed bool
}

// groupOf returns the files of the nth run. Those with one name, as in night*/cube.fits, get their numbers in front.
func groupOf(request *ivoa.ExecutionRequest, timing *ivoa.ArrayTiming, n int) (group []groupFile, err error) {
	source, err := dataOf(request, timing.Each)
	from, to := timing.ItemsOfRun(timing.Each, n)
	if err != nil || from == to {
		return nil, wrong("each", errors.Join(err, errors.New("a run has no files")))
	}
	count, taken := map[string]int{}, map[string]bool{}
	for at := from; at < to; at++ {
		if at < len(timing.ItemSources) && timing.ItemSources[at] != source.Base().Name() {
			if source, err = dataNamed(request, timing.ItemSources[at]); err != nil {
				return nil, err
			}
		}
		f := groupFile{source: source, item: timing.Each.Items[at], name: nameInJob(source, timing.Each.Items[at])}
		group = append(group, f)
		count[f.name]++
	}
	for i, f := range group {
		if count[f.name] > 1 && (isStored(f.source) || strings.Contains(f.item, "://")) { // a part of a dataset keeps its path
			f.name, f.renamed = strconv.Itoa(i+1)+"-"+f.name, true
		}
		if taken[f.name] {
			return nil, problem.New(problem.CodeInvalid, "two files of one run would both be called %.200q: give each its own array, or leave out --files-per-run", f.name)
		}
		group[i], taken[f.name] = f, true
	}
	return group, nil
}

// checkGroups is checkInputs for the groups.
func checkGroups(request *ivoa.ExecutionRequest) error {
	timing := Wanted(request)
	if timing.Each == nil || timing.FilesPerRun == 0 {
		return nil
	}
	for n := range timing.GroupEnds {
		group, err := groupOf(request, timing, n)
		if err != nil {
			return err
		}
		first, _ := dataOf(request, timing.Each) // groupOf has found it
		length := len(ivoa.FilesVariable) + len(group)*len(asked.MountPath(request, first)+"/\n")
		for _, f := range group {
			length += len(f.name)
		}
		if length > ivoa.MaxArgumentBytes {
			return problem.New(problem.CodeInvalid, "the names of a run's files are too long for $%s: use --files-per-run %d",
				ivoa.FilesVariable, len(group)*ivoa.MaxArgumentBytes/length*9/10)
		}
	}
	return nil
}

// takeGroup gives the nth run a data resource for each of its files, and returns their paths in the job.
func takeGroup(request *ivoa.ExecutionRequest, timing *ivoa.ArrayTiming, n int) (paths []string, own []ivoa.DataResource, err error) {
	group, err := groupOf(request, timing, n)
	if err != nil {
		return nil, nil, err
	}
	var sources []ivoa.DataResource
	for _, f := range group {
		sources = append(sources, f.source)
	}
	first, _ := dataOf(request, timing.Each) // groupOf has found it
	live, _ := asked.Live(request)
	mount := asked.MountPath(request, first)
	for i, d := range asked.Multiply(request, first, sources) {
		f := group[i]
		locations := ivoa.ItemLocations(f.item)
		if f.renamed && locations != nil {
			f.item = ivoa.ItemAt(named(locations, f.name)...)
		}
		takeItem(request, d, f.item)
		if len(live) > 0 {
			if at, is := asked.InLiveVolume(request, d); is {
				paths = append(paths, at)
				asked.DropData(request, d)
				continue
			}
		}
		if simple, is := d.(*ivoa.SimpleDataResource); is && f.renamed && locations == nil {
			simple.Location = simple.Location.WithName(f.name)
		}
		paths, own = append(paths, path.Join(mount, f.name)), append(own, d)
	}
	for _, source := range slices.Concat(timing.Sources, []ivoa.ArrayInput{*timing.Each}) {
		if d, err := dataNamed(request, source.Data); err == nil {
			asked.DropData(request, d)
		}
	}
	return paths, own, nil
}

// named returns the locations of a file, or of a directory's archives, with another name in the job.
func named(locations []ivoa.Location, name string) (renamed []ivoa.Location) {
	for _, location := range locations {
		renamed = append(renamed, location.WithName(name))
	}
	return renamed
}

func isStored(d ivoa.DataResource) bool { return ivoa.LocationOf(d).Kind() == ivoa.InStore }

// nameInJob is what takeItem will return.
func nameInJob(d ivoa.DataResource, item string) string {
	if isStored(d) {
		return path.Base(ivoa.ItemName(item))
	}
	return ivoa.ItemName(item)
}
