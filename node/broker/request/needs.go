package request

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/store"
	"starling/node/workflow"
)

// maxPlaceBytes bounds the places of one job, some 80 paths. An array's session is written with every run, and all
// descriptions must fit into accounting.MaxStateBytes.
const maxPlaceBytes = 6 << 10

// placeOverhead is what a place takes in JSON beside its location, in bytes.
const placeOverhead = 24

// NeedsOf returns the references of a job, an array or a workflow. An array's request must have its items.
func NeedsOf(req *ivoa.ExecutionRequest) store.Needs {
	var c collector
	c.collect(req)
	var places []store.Place
	for _, p := range c.places {
		places = append(places, p.Place)
	}
	return store.Needs{Reads: c.reads(), Places: summarise(places)}
}

// maxRunPlaces bounds the memory of RunPlacesOf. Beyond it, a path with a placeholder counts for all runs.
const maxRunPlaces = 4 * ivoa.MaxItems

// RunPlacesOf returns the places of an array exactly, each with the run that needs it.
func RunPlacesOf(req *ivoa.ExecutionRequest) []store.RunPlace {
	c := collector{byRun: true}
	c.collect(req)
	return c.places
}

func (c *collector) collect(req *ivoa.ExecutionRequest) {
	if req.Schedule != nil {
		c.timing, _ = req.Schedule.Timing.(*ivoa.ArrayTiming)
	}
	if c.byRun && c.timing != nil {
		indices, _ := ivoa.ParseOwnIndices(c.timing.Indices) // without any, all places count for every run
		for n := range min(indices.Count, maxRunPlaces+1) {
			c.indices = append(c.indices, indices.At(n))
		}
	}
	items := c.itemsByData()
	_, live := Live(req)
	written := Written(req)
	for i, d := range req.Data {
		simple, is := d.(*ivoa.SimpleDataResource)
		switch {
		case !is || written[i] && !live[i]:
		case len(items[simple.Name()]) > 0:
			c.addItems(simple.Location, items[simple.Name()], live[i])
		default:
			c.addForRuns(simple.Location, live[i])
		}
	}
	for _, d := range workflow.StepData(req).Data {
		c.add(ivoa.LocationOf(d), false, store.EveryRun)
	}
}

// jobOf returns the job whose results or changes a location names. For a run that is named by its index, that is its
// array.
func jobOf(location ivoa.Location) (job identity.UUID, is bool) {
	name, _ := location.Layer()
	if at, _ := location.Stored(); at.Store == ivoa.StoreSessions {
		name = at.Path
	} else if results, is := location.Results(); is {
		name = results.Session
	}
	if end := strings.IndexAny(name, "_./#"); end >= 0 {
		name = name[:end]
	}
	job, err := identity.ParseUUID(name)
	return job, err == nil
}

type collector struct {
	jobs   []identity.UUID
	places []store.RunPlace
	timing *ivoa.ArrayTiming // nil: the request is for one job
	// With byRun, indices are those of the runs, in their order.
	byRun   bool
	indices []int
}

// runItem is an item of an array, with the index of its run or store.EveryRun.
type runItem struct {
	text  string
	index int
}

// itemsByData returns the items of the runs, by the names of the data resources that they come from.
func (c *collector) itemsByData() map[string][]runItem {
	items := map[string][]runItem{}
	if c.timing == nil {
		return items
	}
	for _, in := range c.timing.AllInputs() {
		if in == c.timing.Each && c.timing.Inherited { // its items are only names
			continue
		}
		run := 0
		for n, item := range in.Items {
			source, index := in.Data, store.EveryRun
			if in == c.timing.Each && n < len(c.timing.ItemSources) {
				source = c.timing.ItemSources[n]
			}
			if c.timing.RunsOf(in) == len(c.indices) && run < len(c.indices) {
				index = c.indices[run]
			}
			if _, end := c.timing.ItemsOfRun(in, run); n+1 == end {
				run++
			}
			items[source] = append(items[source], runItem{item, index})
		}
	}
	for _, source := range c.timing.Sources {
		if len(items[source.Data]) > 0 {
			continue
		}
		for _, item := range source.Items { // it isn't listed yet
			items[source.Data] = append(items[source.Data], runItem{item, store.EveryRun})
		}
	}
	return items
}

func (c *collector) addItems(source ivoa.Location, items []runItem, mounted bool) {
	dir, stored := source.Stored()
	for _, item := range items {
		switch locations := ivoa.ItemLocations(item.text); {
		case locations != nil:
			for _, location := range locations {
				c.addExactly(location, mounted, item.index)
			}
		case stored:
			at := dir
			at.Path = strings.TrimPrefix(strings.TrimSuffix(dir.Path, "/")+"/"+item.text, "/")
			c.addExactly(at.Location(), mounted, item.index)
		default:
			c.addExactly(source, false, item.index)
		}
	}
}

// addForRuns fills in the placeholders of a location for each run, if the runs are known.
func (c *collector) addForRuns(location ivoa.Location, mounted bool) {
	at, _ := location.Stored()
	if len(c.indices) == 0 || len(c.places)+len(c.indices) > maxRunPlaces || !c.varies(at.Path) {
		c.add(location, mounted, store.EveryRun)
		return
	}
	for n, index := range c.indices {
		values := c.timing.RunAt(n, index)
		if each := c.timing.Each; each != nil && len(each.Items) == len(c.indices) {
			values.Name = ivoa.ItemName(each.Items[n])
		}
		c.add(values.FillLocation(location, url.PathEscape), mounted, index)
	}
}

// varies is true also for the placeholders of files, which an array may not have listed yet.
func (c *collector) varies(path string) bool { return ivoa.Varies(path, true) || c.timing.Varies(path) }

// add takes a location in which the runs of an array may fill in placeholders.
func (c *collector) add(location ivoa.Location, mounted bool, index int) {
	at, _ := location.Stored()
	_, isResults := jobOf(location)
	if isResults || at.Node == "" || c.timing == nil || !c.varies(at.Path) {
		c.addExactly(location, mounted, index)
		return
	}
	at.Path, _, _ = strings.Cut(at.Path, "{")
	c.places = append(c.places, store.RunPlace{Place: store.Place{Location: at.Location().Unredacted(), Prefix: true}, Index: index})
}

func (c *collector) addExactly(location ivoa.Location, mounted bool, index int) {
	if job, is := jobOf(location); is {
		c.jobs = append(c.jobs, job)
	} else if at, stored := location.Stored(); stored {
		place := store.Place{Location: at.Location().Unredacted(), Mounted: mounted, Existed: mounted && location.Existed()}
		c.places = append(c.places, store.RunPlace{Place: place, Index: index})
	}
}

// manyReads is the number from which the jobs that an array reads may not all fit into the record.
const manyReads = 100

// reads adds the predecessors of an array that reads many jobs. These are then the runs of an array among its
// predecessors, and the record keeps the oldest ids.
func (c *collector) reads() []identity.UUID {
	jobs := store.SortedUUIDs(c.jobs)
	if len(jobs) < manyReads || c.timing == nil {
		return jobs
	}
	for _, text := range slices.Concat(c.timing.After, c.timing.AfterAny) {
		if id, err := identity.ParseJobID(text); err == nil {
			jobs = append(jobs, id.Session)
		}
	}
	return store.SortedUUIDs(jobs)
}

// summarise bounds places. If there are too many, it merges those of each directory into their common prefix, and if
// need be those of each store. It may so add files, but leaves none out.
func summarise(places []store.Place) []store.Place {
	slices.SortStableFunc(places, func(a, b store.Place) int { return cmp.Compare(a.Location, b.Location) })
	places = slices.Compact(places)
	for _, groupOf := range []func(string) string{parentOf, storeOf} {
		size := 0
		for _, p := range places {
			size += len(p.Location) + placeOverhead
		}
		if size > maxPlaceBytes {
			places = merge(places, groupOf)
		}
	}
	return slices.Clone(places) // without the room of those that were merged
}

func merge(places []store.Place, groupOf func(location string) string) (merged []store.Place) {
	groups := map[string]int{}
	for _, p := range places {
		group := groupOf(p.Location)
		switch i, known := groups[group]; {
		case p.Existed: // its mount asks for just that place
			merged = append(merged, p)
		case known:
			merged[i] = store.Place{Location: commonPrefix(merged[i].Location, p.Location), Prefix: true}
		default:
			groups[group] = len(merged)
			merged = append(merged, p)
		}
	}
	return merged
}

// storeOf returns starling://NODE/STORE/.
func storeOf(location string) string {
	parts := strings.SplitAfterN(location, "/", 5)
	return strings.Join(parts[:4], "")
}

// parentOf returns the location of the directory that has a place; that of a store is the store.
func parentOf(location string) string {
	end := strings.LastIndexByte(strings.TrimSuffix(location, "/"), '/') + 1
	return location[:max(end, len(storeOf(location)))]
}

func commonPrefix(a, b string) string {
	n := 0
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return a[:n]
}
