package admission

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
	asked "starling/node/broker/request"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/node/worker"
)

// The files over which an array runs are listed once, and written into its request.

// maxListings is how many directories are listed at a time.
const maxListings = 64

// unlisted reports whether the node has yet to find the files of an array.
func unlisted(timing *ivoa.ArrayTiming) bool {
	return timing.Each != nil && len(timing.Each.Items) == 0
}

// onlyUploads reports whether all files of an array came with it, so that no job can change their list.
func onlyUploads(timing *ivoa.ArrayTiming) bool {
	return len(timing.Sources) == 1 && len(timing.Sources[0].Items) > 0 && isUpload(timing.Sources[0].Items[0])
}

// sourcesOf returns where the files of an array come from.
func sourcesOf(timing *ivoa.ArrayTiming) []ivoa.ArrayInput {
	if len(timing.Sources) > 0 || timing.Each == nil || timing.Each.Data == "" {
		return timing.Sources
	}
	return []ivoa.ArrayInput{{Data: timing.Each.Data, Match: timing.Each.Match}}
}

// readSources checks the sources of a new array. Runs find their file where the first is mounted.
func readSources(request *ivoa.ExecutionRequest) error {
	timing := Wanted(request)
	switch {
	case len(timing.Sources) == 0:
		timing.ItemSources = nil
		return nil
	case len(timing.Sources) > ivoa.MaxSources:
		return wrong("sources", fmt.Errorf("an array can take its files from at most %d sources", ivoa.MaxSources))
	case timing.Each == nil:
		timing.Each = &ivoa.ArrayInput{Data: timing.Sources[0].Data}
	case timing.Each.Data != timing.Sources[0].Data || timing.Each.Match != "" || timing.Inherited:
		return wrong("sources", errors.New("give either each or sources"))
	}
	for _, source := range timing.Sources {
		if _, err := dataNamed(request, source.Data); err != nil {
			return err
		}
	}
	return nil
}

// listing is a search for files on behalf of a user.
type listing struct {
	svc     *Service
	caller  identity.Caller
	request *ivoa.ExecutionRequest

	datasets []*ivoa.Found // what catalogues know of the sources
	warnings []string
	// directories are those that were named exactly, and get a run each.
	directories []string
	leftOut     ivoa.LeftOut
}

// file is an item, the name of the data resource that has it, and where it lies.
type file struct{ item, source, place string }

// list finds the files of an array, and writes them and their indices into the request.
func (l *listing) list(ctx context.Context) error {
	timing := Wanted(l.request)
	var files []file
	seen := map[string]bool{}
	for _, source := range sourcesOf(timing) {
		d, err := dataNamed(l.request, source.Data)
		if err != nil {
			return err
		}
		known := len(l.datasets)
		items, err := l.itemsOf(ctx, d, source)
		if err != nil {
			return err
		}
		placeOf := func(string) string { return "" }
		if timing.FilesPerRun > 0 {
			placeOf = placeFinder(d, cmp.Or(l.datasets[known:]...))
		}
		if len(items) == 0 {
			return problem.New(problem.CodeNotFound, "no file in %s matches %q", source.Data, cmp.Or(source.Match, "*"))
		}
		for _, item := range items {
			if key := keyOfItem(d, item); isUpload(item) || !seen[key] { // two local files may have the same name and content
				files, seen[key] = append(files, file{item, source.Data, placeOf(item)}), true
			}
		}
	}
	files, err := l.newFiles(ctx, files)
	if err != nil {
		return err
	}
	if timing.FilesPerRun > 0 {
		files, err = chooseGroups(timing, files)
	} else {
		files, timing.Indices, err = ivoa.ChooseItems(files, timing.Indices)
	}
	if err != nil {
		return wrong("indices", err)
	}
	l.warnOfDirectories()
	timing.ItemSources = nil
	for _, f := range files {
		if timing.Each.Items = append(timing.Each.Items, f.item); len(timing.Sources) > 1 {
			timing.ItemSources = append(timing.ItemSources, f.source)
		}
	}
	l.warnOfRenamed()
	return nil
}

func isUpload(item string) bool { return len(uploadsIn(item)) > 0 }

// itemsAt returns an item for each place.
func itemsAt(places []ivoa.Stored) (items []string) {
	for _, at := range places {
		items = append(items, ivoa.ItemAt(at.Location()))
	}
	return items
}

// keyOfItem is the same for a file that several sources have.
func keyOfItem(d ivoa.DataResource, item string) string {
	address := addressOf(d)
	if strings.Contains(item, "://") {
		return item
	}
	if dir, stored := ivoa.LocationOf(d).Stored(); stored {
		return ivoa.ItemAt(below(dir, item).Location())
	}
	if s3, is := d.(*ivoa.S3DataResource); is {
		return fmt.Sprintln(s3.Endpoint, s3.Bucket, address, item)
	}
	return fmt.Sprintln(didOf(d).scope, address, item)
}

// below returns the place of a path in a directory.
func below(dir ivoa.Stored, name string) ivoa.Stored {
	if !dir.Directory() {
		dir.Path += "/"
	}
	dir.Path += name
	return dir
}

func (l *listing) itemsOf(ctx context.Context, d ivoa.DataResource, source ivoa.ArrayInput) ([]string, error) {
	if len(source.Items) > 0 {
		return l.lookUp(ctx, source.Items)
	}
	if ref, is := referenceNamed(l.request, source.Data); is {
		items, err := l.inResults(ctx, ref, source.Match)
		l.noteDirectory(ref, source.Match, items)
		return items, err
	}
	if location := ivoa.LocationOf(d); strings.HasPrefix(location.Unredacted(), ivoa.AllSitesPrefix) {
		return l.atAllSites(ctx, location, source.Match)
	}
	paths, dataset, err := l.svc.offers.Matching(ctx, l.caller, d, source.Match)
	if dataset != nil {
		l.datasets = append(l.datasets, dataset)
	}
	return paths, err
}

// match returns the matches in a directory of a store.
func (l *listing) match(ctx context.Context, dir ivoa.Stored, pattern string) (found []ivoa.Stored, err error) {
	names, _, err := l.svc.offers.Matching(ctx, l.caller, &ivoa.SimpleDataResource{Location: dir.Location()}, pattern)
	for _, name := range names {
		found = append(found, below(dir, name))
	}
	return found, err
}

// lookUp checks that the items which lie in stores exist, and ends those of directories with a slash.
func (l *listing) lookUp(ctx context.Context, items []string) ([]string, error) {
	if len(items) > ivoa.MaxItems {
		return nil, wrong("sources", fmt.Errorf("a list can have at most %d files", ivoa.MaxItems))
	}
	items = slices.Clone(items)
	var searches []search
	places, listed, exists := map[int]ivoa.Stored{}, map[search]bool{}, map[ivoa.Stored]bool{}
	for i, item := range items {
		location := ivoa.ParseLocation(item)
		if location.Kind() == ivoa.InStore && location.Err() != nil {
			return nil, wrong("sources", fmt.Errorf("%.200q: %w", location, location.Err()))
		}
		at, stored := location.Stored()
		if !stored || location.HasOptions() {
			continue
		}
		places[i] = at
		if !listed[searchFor(at)] { // one search for all files of a directory
			searches, listed[searchFor(at)] = append(searches, searchFor(at)), true
		}
	}
	outcomes := l.matchAll(ctx, searches, func(err error) bool { return err != nil })
	clear(listed)
	for i, item := range items {
		at, stored := places[i]
		if !stored {
			continue
		}
		if s := searchFor(at); !listed[s] {
			entries, err := outcomes[s].found, outcomes[s].err
			if listed[s] = true; err != nil {
				return nil, err
			}
			for _, entry := range entries {
				exists[entry] = true
			}
		}
		if !exists[at] {
			at.Path += "/"
		}
		items[i] = ivoa.ItemAt(at.Location())
		if !exists[at] {
			return nil, problem.New(problem.CodeNotFound, "%s is in the list of files, but doesn't exist", item)
		}
	}
	return items, nil
}

// atAllSites returns the matches in one directory of every site, sorted by their paths. It fails if a site doesn't
// answer, or refuses the user.
func (l *listing) atAllSites(ctx context.Context, location ivoa.Location, pattern string) (items []string, err error) {
	byPath := map[string][]string{}
	sites := l.svc.offers.SitesWithStores()
	searches := make([]search, len(sites))
	for i, site := range sites {
		own := location.Replace("*", string(site))
		dir, valid := own.Stored()
		if !valid {
			return nil, wrong("each", own.Err())
		}
		searches[i] = search{dir, pattern}
	}
	outcomes := l.matchAll(ctx, searches, func(error) bool { return false })
	for i, site := range sites {
		found, err := outcomes[searches[i]].found, outcomes[searches[i]].err
		switch refused, is := errors.AsType[*problem.Problem](err); {
		case err == nil, problem.Is(err, problem.CodeNotFound):
		case is && (refused.Code == problem.CodeUnavailable || refused.Code == problem.CodeForbidden):
			return nil, problem.New(refused.Code, "%s; to continue without %s, repeat --each for the other sites", problem.Reason(err), site)
		default:
			return nil, err
		}
		for _, at := range found {
			byPath[at.Path] = append(byPath[at.Path], ivoa.ItemAt(at.Location()))
		}
	}
	var repeated []string
	for _, name := range slices.Sorted(maps.Keys(byPath)) {
		if items = append(items, byPath[name]...); len(byPath[name]) > 1 {
			repeated = append(repeated, name)
		}
	}
	if len(repeated) > 0 {
		l.warn("several sites have %s, and each copy gets a run", firstOf(repeated))
	}
	return items, nil
}

// inResults returns the matches among the results of a job that has ended, or of an array's completed runs. The
// reference becomes a place in a store, so that the items stay valid in a rerun.
func (l *listing) inResults(ctx context.Context, ref reference, pattern string) ([]string, error) {
	s, err := l.svc.sessions.Job(ctx, l.caller, ref.id)
	if err != nil {
		return nil, err
	}
	if isArray(s) && !namesRun(ref) {
		found, err := l.inRuns(ctx, s, patternInRun(ref.Path, pattern))
		if len(found) > 0 {
			ref.data.Location = found[0].Location()
		}
		return itemsAt(found), err
	}
	places, err := l.svc.placesOf(ctx, l.caller, s, ref)
	if err != nil {
		return nil, err
	}
	job, _ := ivoa.ParseSelection(places[0].Path)
	places[0].Path = path.Join(job.Session, job.Path) + "/"
	ref.data.Location = places[0].Location()
	paths, _, err := l.svc.offers.Matching(ctx, l.caller, ref.data, pattern)
	if len(paths) == 0 && (err == nil || problem.Is(err, problem.CodeNotFound)) {
		places[0].Path = job.Session + "/"
		if found, _ := l.match(ctx, places[0], ivoa.OtherSpelling(joinPattern(job.Path, cmp.Or(pattern, "*")), ivoa.AnyStart)); len(found) > 0 {
			return itemsAt(found), nil
		}
	}
	return paths, err
}

// patternInRun joins a directory and a pattern for the results of one run. As in data, a leading * stands for its index.
func patternInRun(dir, pattern string) string {
	if dir == "" {
		return cmp.Or(strings.TrimPrefix(pattern, "*/"), "*")
	}
	return joinPattern(dir, pattern)
}

func joinPattern(dir, pattern string) string {
	if dir != "" && pattern != "" {
		dir += "/"
	}
	return ivoa.QuotePattern(dir) + pattern
}

// inRuns returns the matches among the results of all completed runs, in the order of their indices.
func (l *listing) inRuns(ctx context.Context, array *ivoa.Session, pattern string) ([]ivoa.Stored, error) {
	runs, err := l.svc.runsOf(ctx, l.caller, array, ivoa.SessionCompleted)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(runs, func(a, b *ivoa.Session) int { return cmp.Or(len(a.Part)-len(b.Part), cmp.Compare(a.Part, b.Part)) })
	found, known := l.inRunsBySite(ctx, runs, pattern)
	group, ctx := worker.WithContext(ctx)
	group.SetLimit(maxListings)
	for i, run := range runs {
		if known[i] {
			continue
		}
		group.Try(func() (err error) {
			found[i], err = l.inRun(ctx, run, pattern)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	var empty []string
	for i, run := range runs {
		if len(found[i]) == 0 {
			empty = append(empty, run.Part)
		}
	}
	if len(empty) > 0 {
		l.warn("%s has no match for %q in run %s", called(array), pattern, firstOf(empty))
	}
	return slices.Concat(found...), nil
}

func (l *listing) inRun(ctx context.Context, run *ivoa.Session, pattern string) ([]ivoa.Stored, error) {
	node, err := l.svc.holderOf(ctx, run)
	if err != nil {
		return nil, err
	}
	results := ivoa.Stored{Node: node, Store: ivoa.StoreSessions, Path: run.UUID() + "/"}
	switch found, err := l.match(ctx, results, pattern); {
	case problem.Is(err, problem.CodeNotFound): // the run has written no file
		return nil, nil
	case len(found) > 0 || err != nil:
		return found, err
	}
	return l.match(ctx, results, ivoa.OtherSpelling(pattern, ivoa.AnyStart))
}

// findDatasets looks up the sources of an array whose files are given, as in a rerun.
func (l *listing) findDatasets(ctx context.Context) {
	for _, source := range sourcesOf(Wanted(l.request)) {
		if d, err := dataNamed(l.request, source.Data); err == nil && l.svc.Catalogues.Knows(d) {
			_, _ = l.itemsOf(ctx, d, ivoa.ArrayInput{}) // its runs meet the same error
		}
	}
}

func (l *listing) warn(format string, args ...any) {
	l.warnings = append(l.warnings, fmt.Sprintf(format, args...))
}

// tell gives an array the warnings of its listing.
func (l *listing) tell(s *store.Session) {
	if l.leftOut != (ivoa.LeftOut{}) {
		s.Messages = append(s.Messages, l.leftOut.Message(l.svc.Now().Time()))
	}
	for _, warning := range l.warnings {
		store.Tell(s, l.svc.Now(), ivoa.LevelWarn, "{reason}", "reason", warning)
	}
}

// firstOf names the first of some things, and counts the others.
func firstOf(names []string) string {
	if len(names) == 1 {
		return names[0]
	}
	return names[0] + " and " + strconv.Itoa(len(names)-1) + " more"
}

// ListFiles finds the files of an array whose predecessors have ended. Within Tx.Change, apply gives the array a run for each.
func (svc *Service) ListFiles(ctx context.Context, s *store.Session, request *ivoa.ExecutionRequest) (apply func(*engine.Tx, *store.Session), err error) {
	caller, err := svc.ownerOf(ctx, s)
	if err != nil {
		return nil, err
	}
	l := &listing{svc: svc, caller: caller, request: request}
	if err := l.findRuns(ctx, s.Array.AfterEach); err != nil {
		return nil, err
	}
	timing := Wanted(request)
	indices, _ := ivoa.ParseIndices(timing.Indices) // findRuns wrote them
	if err := checkInputs(request, indices); err != nil {
		return nil, err
	}
	l.warnOfEqualNames()
	places := asked.NeedsOf(request).Places // the jobs that it reads stay the same
	stored, err := svc.pack(caller.User, request, uploadsOfSources(timing))
	return func(tx *engine.Tx, s *store.Session) {
		stored.save(tx, s)
		a := s.Array
		a.Indices, a.Total, a.Unlisted = timing.Indices, indices.Count, false
		store.ClearObstacle(s)
		a.ItemList, s.Staging = stored.location, slices.Concat(s.Staging, stored.uploads)
		s.Places = places
		l.tell(s)
		s.Costs = slices.Clone(s.Costs)
		for i := range s.Costs {
			s.Costs[i].Value *= float64(a.Total)
		}
	}, err
}
