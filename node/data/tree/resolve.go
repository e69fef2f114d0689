package tree

import (
	"iter"
	"slices"
	"strings"
)

// maxHops is how many links Linux follows in one path.
const maxHops = 40

// Follow returns what a path of a tree leads to. Its kind is 0 if that is nothing, or lies outside of the tree.
func Follow(path string, at func(path string) Entry) Entry {
	reached := Entry{Kind: Directory}
	names, hops := strings.Split(path, "/"), 0
	for len(names) > 0 {
		name := names[0]
		names = names[1:]
		switch {
		case reached.Kind != Directory || name == ".." && reached.Path == "":
			return Entry{}
		case name == "" || name == ".":
			continue
		case name == "..":
			reached.Path, _ = Split(reached.Path)
			continue
		}
		next := at(Join(reached.Path, name))
		if next.Kind != Link {
			reached = next
			continue
		}
		hops++
		if hops > maxHops || strings.HasPrefix(next.Target, "/") {
			return Entry{}
		}
		names = slices.Concat(strings.Split(next.Target, "/"), names)
	}
	return reached
}

// Listing is a tree whose entries are listed, such as a job's results.
type Listing interface {
	// Entries yields the entries from a path on, in the order of Compare.
	Entries(from string) iter.Seq2[Entry, error]
}

// Find returns the entry at a path, and follows no link. A directory may be known only by what is in it.
func Find(in Listing, path string) (e Entry, found bool, err error) {
	for first, err := range in.Entries(path) {
		if err != nil || !Within(first.Path, path) {
			return Entry{}, false, err
		}
		if first.Path == path {
			return first, true, nil
		}
		return Entry{Path: path, Kind: Directory}, true, nil
	}
	return Entry{}, false, nil
}

// Resolve is Follow in a listing. A path that leads into an omitted entry gives that entry, which says why.
func Resolve(in Listing, path string) (e Entry, found bool, err error) {
	e, found, err = Find(in, path)
	if err != nil || path == "" || found && e.Kind != Link {
		return e, found, err
	}
	var last Entry
	e = Follow(path, func(step string) Entry {
		if err == nil {
			last, _, err = Find(in, step)
		}
		return last
	})
	switch {
	case err != nil || last.Kind == Omitted:
		return last, err == nil, err
	case e.Kind == Directory: // after "..", Follow knows only its path
		return Find(in, e.Path)
	}
	return e, e.Kind != 0, nil
}
