package admission

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
	asked "starling/node/broker/request"
)

// warnOfEqualNames is for an array that works in a directory at a site, where {stem}.cal is the same file for
// night1/a.ms and night2/a.ms. It is no refusal, since the runs may only read that file, or print its name.
func (l *listing) warnOfEqualNames() {
	timing := Wanted(l.request)
	if _, shared := asked.DirectoryAtSite(l.request, asked.Workdir(l.request)); !shared || timing.Each == nil || timing.FilesPerRun > 0 {
		return
	}
	items := timing.Each.Items
	for _, word := range wordsOf(programsOf(l.request.Executable)) {
		if !ivoa.Varies(word, true) {
			continue
		}
		seen := map[string]int{}
		for n, item := range items {
			// Each run's own file has a path of its own.
			filled := ivoa.RunValues{Index: n, File: strconv.Itoa(n) + "/" + ivoa.ItemName(item)}.Fill(word, nil)
			if other, taken := seen[filled]; taken {
				l.warn("%.100s expands to %.100s for both %.200s and %.200s: if the runs write that file, "+
					"one overwrites the other; add {index} to its name",
					word, filled, shownItem(items[other]), shownItem(item))
				return
			}
			seen[filled] = n
		}
	}
}

// wordsOf returns the words of some programs' commands and variables, also those within a shell's script.
func wordsOf(programs []program) (words []string) {
	for _, p := range programs {
		for _, text := range slices.Concat(*p.command, slices.Sorted(maps.Values(*p.environment))) {
			words = append(words, strings.Fields(text)...)
		}
	}
	return words
}

// shownItem names an item by its path, without the query that a URL may have.
func shownItem(item string) string {
	for _, location := range ivoa.ItemLocations(item) {
		if at, stored := location.Stored(); stored {
			return strings.TrimSuffix(at.Path, "/")
		}
	}
	return ivoa.ItemName(item)
}
