package work

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/node/data/tree"
)

// giveAliases gives each file whose path a node can't list a name of its own: what doesn't print is
// written as in a URL, as %E9.
func giveAliases(entries []tree.Entry) {
	given := map[string]bool{}
	taken := func(name string) bool {
		_, found := slices.BinarySearchFunc(entries, name, func(e tree.Entry, path string) int { return tree.Compare(e.Path, path) })
		return found || given[name]
	}
	for i, e := range entries {
		plain := printable(e.Path)
		if plain == e.Path || e.Kind != tree.File {
			continue
		}
		name := plain
		for n := 2; taken(name); n++ {
			name = fmt.Sprintf("%s~%d", plain, n)
		}
		entries[i].Alias, given[name] = name, true
	}
}

// roomForNumbers is what giveAliases may add, in bytes.
const roomForNumbers = 10

// printable is tree.Printable, but a part of a name that is too long is replaced by its hash.
func printable(name string) string {
	out := tree.Printable(name)
	if len(out) <= despatch.MaxName {
		return out
	}
	sum := sha256.Sum256([]byte(name))
	hash := "~" + hex.EncodeToString(sum[:8])
	return strings.ToValidUTF8(out[:despatch.MaxName-len(hash)-roomForNumbers], "") + hash
}
