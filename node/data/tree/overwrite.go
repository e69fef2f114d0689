package tree

import "slices"

// Overwrite says which files and links at its target a copy replaces.
type Overwrite string

// The choices, as the API spells them.
const (
	OverwriteAll   Overwrite = ""
	OverwriteNone  Overwrite = "none"  // cp -n
	OverwriteOlder Overwrite = "older" // cp -u
)

// Filter returns the entries that are to be copied, and counts the others. There is what the target has, by the same
// paths and in the order of Compare.
func (o Overwrite) Filter(entries, there []Entry) (copied []Entry, kept int) {
	byPath := func(e Entry, path string) int { return Compare(e.Path, path) }
	copied = slices.DeleteFunc(slices.Clone(entries), func(e Entry) bool {
		i, found := slices.BinarySearchFunc(there, e.Path, byPath)
		return found && o.keeps(there[i], e)
	})
	return copied, len(entries) - len(copied)
}

func (o Overwrite) keeps(there, e Entry) bool {
	if e.Kind != File && e.Kind != Link {
		return false
	}
	return o == OverwriteNone || o == OverwriteOlder && there.Kind != Directory && !e.Modified.After(there.Modified)
}
