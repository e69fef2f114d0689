package ivoa

import (
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"
)

// ArrayTiming runs the same many times at once. Each run is a session of its own,
// and part of the one that was asked for. It is a timing, and not a member of the
// request, so that a node that doesn't know it refuses it, rather than run it once.
type ArrayTiming struct {
	TimingKind
	// Indices are those of the runs: see ParseIndices. Where they are absent there
	// is one run, which has none.
	Indices string `json:"indices,omitempty"`
	// After are the ids of jobs that must have completed before any run begins.
	After []string `json:"after,omitempty"`

	// What follows came with KindRunsTiming.

	// AfterAny are those of sessions that must have ended, in whatever phase.
	AfterAny []string `json:"afterAny,omitempty"`
	// Each has a run for each file of a data resource. Indices then choose among the files, from 1.
	Each *ArrayInput `json:"each,omitempty"`
	// Inputs are further data of which each run has its own.
	Inputs []ArrayInput `json:"inputs,omitempty"`
	// Retries is the UUID of an array with the same indices, whose completed runs count as this one's.
	Retries string `json:"retries,omitempty"`

	// What follows came with KindPipelineTiming.

	// AfterEach are the UUIDs of arrays. Each run begins when their runs with its index have completed. Indices default to
	// those of the first.
	AfterEach []string `json:"afterEach,omitempty"`
	// Inherited is set by the node. It says that the items of Each are only names, taken from the first of AfterEach.
	Inherited bool `json:"inherited,omitzero"`
	// Sources are given instead of Each. The node joins their files into the items of Each, and if there are several
	// sources, it names the data resource of each item in ItemSources.
	Sources     []ArrayInput `json:"sources,omitempty"`
	ItemSources []string     `json:"itemSources,omitempty"`
	// ItemList is the location of an upload that has all items instead: an ItemList as JSON.
	ItemList Location `json:"itemList,omitzero"`
	// MaxFailures stops the array when so many runs have failed; 0: never.
	MaxFailures int64 `json:"maxFailures,omitzero"`

	// What follows came with KindValuesTiming.

	// Values has a text for each run, in the order of the indices. The runs of an array that follows this one inherit them.
	Values []string `json:"values,omitempty"`
	// ByValue is set by the node. It says that there are Values, which documents leave out.
	ByValue bool `json:"byValue,omitzero"`

	// What follows came with KindGroupsTiming.

	// FilesPerRun gives each run up to so many of the items of Each. Indices then choose among these groups.
	FilesPerRun int64 `json:"filesPerRun,omitzero"`
	// GroupEnds is set by the node. For each run it has the position after its last item.
	GroupEnds []int64 `json:"groupEnds,omitempty"`

	// What follows came with KindProductsTiming.

	// UnlessExists is the place in a store, with placeholders, of each file's or value's product. The node leaves out those
	// whose product exists, and those that an unfinished array of the same name has. It numbers the others from 1.
	UnlessExists Location `json:"unlessExists,omitzero"`
	// Columns make each of the Values a row of a table, with tabs between its cells. {COLUMN} then stands for a run's cell.
	Columns []string `json:"columns,omitempty"`
}

// Membership says that a session is part of another one. It is ours.
type Membership struct {
	// PartOf is the UUID of the whole, and Part names the part in it: an array's
	// runs are named by their indices.
	PartOf string `json:"partOf,omitempty"`
	Part   string `json:"part,omitempty"`
}

// Array says how far the runs of an array have come. It is ours, and absent from
// other sessions.
type Array struct {
	// Timing is what was asked for.
	Timing Timing `json:"timing,omitempty"`
	// Runs is how many there are in all. Those that are neither running nor at their
	// end are still to be asked for. Failed counts those that were cancelled, too.
	Runs      int64 `json:"runs" wire:"always"`
	Running   int64 `json:"running" wire:"always"`
	Completed int64 `json:"completed" wire:"always"`
	Failed    int64 `json:"failed" wire:"always"`
	// Cancelled are those among Failed that were cancelled one by one, as far as the node knows.
	Cancelled int64 `json:"cancelled,omitzero"`
	// Pending are the indices of the runs that haven't been submitted, Held those of them that were held one by one,
	// and GivenUp those of the runs that failed without being submitted.
	Pending string `json:"pending,omitempty"`
	Held    string `json:"held,omitempty"`
	GivenUp string `json:"givenUp,omitempty"`
	// Active are the indices of the runs that Running counts. Lists leave them out.
	Active string `json:"active,omitempty"`
	// Stalled is the cause of the obstacle for which all remaining runs of a RUNNING array wait. Lists leave it out.
	Stalled string `json:"stalled,omitempty"`
	// Sites are those that may run them; none: all.
	Sites []string `json:"sites,omitempty"`
	// Single says that this is one job which waits for others. Its run has no index.
	Single bool `json:"single,omitzero"`
	// Unlisted says that its runs are known only when the jobs before it have ended. Runs is 1 until then.
	Unlisted bool `json:"unlisted,omitzero"`
	// Earlier are the arrays whose completed runs count as this one's, since it repeats only those that failed.
	Earlier []string `json:"earlier,omitempty"`
	// Replaced are the runs of earlier arrays that don't count, since they were run again: see RunsAt and RunsOf.
	Replaced []string `json:"replaced,omitempty"`
}

// RunsAt names the runs of an array at one site.
func RunsAt(array, site string) string { return array + "@" + site }

// RunsOf names the runs of an array that have some indices.
func RunsOf(array string, indices Indices) string {
	indices.AtOnce = 0
	return array + "_" + indices.String()
}

// AmongRuns returns a function that reports whether a run of an array is among those that RunsAt and RunsOf have named.
func AmongRuns(names []string, array string) func(site, index string) bool {
	var sets []Indices
	for _, name := range names {
		text, isOfArray := strings.CutPrefix(name, array+"_")
		if indices, err := ParseOwnIndices(text); isOfArray && err == nil {
			sets = append(sets, indices)
		}
	}
	return func(site, index string) bool {
		number, err := strconv.Atoi(index)
		hasIndex := func(set Indices) bool { return err == nil && set.Position(number) >= 0 }
		return slices.Contains(names, RunsAt(array, site)) || slices.ContainsFunc(sets, hasIndex)
	}
}

// Bounds of an array.
const (
	MaxRuns        = 1_000_000
	MaxEarlier     = 20 // each costs one more list of runs
	maxIndexRanges = 1000
	maxIndex       = 1<<31 - 1
)

// Indices are those of an array's runs, in the order in which they begin.
type Indices struct {
	Count  int // how many there are
	AtOnce int // how many may run at once; 0: any number
	ranges []indexRange
}

type indexRange struct{ first, step, count int }

func (r indexRange) last() int { return r.first + (r.count-1)*r.step }

var errIndices = errors.New("want indices as 1-50, 0-100:10 (every tenth) or 1,5,9, and %4 behind them for at most four at a time")

// ParseIndices reads the indices of an array as batch systems have them: numbers
// and ranges with commas between them, a range with a step, and how many may run
// at once: 1-50, 0-100:10, 1,5,9, 0-999%4.
func ParseIndices(text string) (Indices, error) {
	if strings.Count(text, ",") >= maxIndexRanges {
		return Indices{}, fmt.Errorf("%q: an array has at most %d ranges of indices", Clip(text), maxIndexRanges)
	}
	i, err := ParseOwnIndices(text)
	if err != nil {
		return i, err
	}
	if index, found := i.duplicate(); found {
		return i, fmt.Errorf("%q has index %d twice", Clip(text), index)
	}
	return i, nil
}

// ParseOwnIndices is ParseIndices for a text that was checked before, or written by Indices.String. It may have any
// number of ranges, and its cost doesn't depend on their length.
func ParseOwnIndices(text string) (i Indices, err error) {
	list, atOnce, limited := strings.Cut(text, "%")
	if limited {
		if i.AtOnce, err = wholeNumber(atOnce); err != nil || i.AtOnce == 0 {
			return i, fmt.Errorf("%q: %w", Clip(text), errIndices)
		}
	}
	for part := range strings.SplitSeq(list, ",") {
		r, err := parseRange(strings.TrimSpace(part))
		if err != nil {
			return i, fmt.Errorf("%q: %w", Clip(text), err)
		}
		if i.Count += r.count; i.Count > MaxRuns {
			return i, fmt.Errorf("%q: an array has at most %d runs", Clip(text), MaxRuns)
		}
		i.ranges = append(i.ranges, r)
	}
	return i, nil
}

// duplicate finds an index that is there twice.
func (i Indices) duplicate() (index int, found bool) {
	ascending, last := true, -1
	for _, r := range i.ranges {
		ascending, last = ascending && r.first > last, r.last()
	}
	if ascending {
		return 0, false
	}
	seen := make(map[int]bool, i.Count)
	for _, r := range i.ranges {
		for index := r.first; index <= r.last(); index += r.step {
			if seen[index] {
				return index, true
			}
			seen[index] = true
		}
	}
	return 0, false
}

func parseRange(text string) (r indexRange, err error) {
	ends, step, stepped := strings.Cut(text, ":")
	first, last, ranged := strings.Cut(ends, "-")
	r = indexRange{step: 1, count: 1}
	if r.first, err = wholeNumber(first); err != nil || !ranged {
		if stepped {
			err = errIndices
		}
		return r, err
	}
	end, err := wholeNumber(last)
	if err != nil {
		return r, err
	}
	if stepped {
		if r.step, err = wholeNumber(step); err != nil || r.step == 0 {
			return r, errIndices
		}
	}
	if end < r.first {
		return r, fmt.Errorf("it ends before it begins; write %d-%d", end, r.first)
	}
	r.count = (end-r.first)/r.step + 1
	return r, nil
}

func wholeNumber(text string) (int, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n < 0 || n > maxIndex || digits(text) != len(text) {
		return 0, errIndices
	}
	return n, nil
}

// At is the index of the nth run, from 0.
func (i Indices) At(n int) int {
	for _, r := range i.ranges {
		if n < r.count {
			return r.first + n*r.step
		}
		n -= r.count
	}
	return -1
}

// Position is the inverse of At; -1 if there is no such index.
func (i Indices) Position(index int) int {
	before := 0
	for _, r := range i.ranges {
		if n := (index - r.first) / r.step; index >= r.first && n < r.count && r.first+n*r.step == index {
			return before + n
		}
		before += r.count
	}
	return -1
}

// Without returns the indices for which drop is false, in their order.
func (i Indices) Without(drop func(index int) bool) Indices {
	left := Indices{AtOnce: i.AtOnce}
	for _, r := range i.ranges {
		adjacent := false
		for n := range r.count {
			index := r.first + n*r.step
			if drop(index) {
				adjacent = false
				continue
			}
			if !adjacent {
				left.ranges, adjacent = append(left.ranges, indexRange{first: index, step: r.step}), true
			}
			left.ranges[len(left.ranges)-1].count++
			left.Count++
		}
	}
	return left
}

// Select returns the indices at some half-open ranges of positions, which must ascend.
func (i Indices) Select(positions iter.Seq2[int, int]) (some Indices) {
	rest, before := i.ranges, 0
	for from, to := range positions {
		for from < to && len(rest) > 0 {
			r := rest[0]
			count := min(to, before+r.count) - from
			if count <= 0 {
				rest, before = rest[1:], before+r.count
				continue
			}
			some.ranges = append(some.ranges, indexRange{r.first + (from-before)*r.step, r.step, count})
			some.Count, from = some.Count+count, from+count
		}
	}
	return some
}

// PositionsOf returns the positions of the indices that others have too, as half-open ranges in any order.
func (i Indices) PositionsOf(others Indices) (positions [][2]int) {
	before := 0
	for _, r := range i.ranges {
		for _, o := range others.ranges {
			low, high := max(r.first, o.first), min(r.last(), o.last())
			if low > high {
				continue
			}
			from, to := (low-r.first+r.step-1)/r.step, (high-r.first)/r.step+1
			if from < to && r.step%o.step == 0 && (r.first-o.first)%o.step == 0 {
				positions = append(positions, [2]int{before + from, before + to})
				continue
			}
			for n := from; n < to; n++ {
				if (r.first+n*r.step-o.first)%o.step == 0 {
					positions = append(positions, [2]int{before + n, before + n + 1})
				}
			}
		}
		before += r.count
	}
	return positions
}

// String writes the indices as they are parsed.
func (i Indices) String() string {
	parts := make([]string, len(i.ranges))
	for n, r := range i.ranges {
		if parts[n] = strconv.Itoa(r.first); r.count > 1 {
			parts[n] += "-" + strconv.Itoa(r.last())
		}
		if r.count > 1 && r.step > 1 {
			parts[n] += ":" + strconv.Itoa(r.step)
		}
	}
	if i.AtOnce > 0 {
		return strings.Join(parts, ",") + "%" + strconv.Itoa(i.AtOnce)
	}
	return strings.Join(parts, ",")
}
