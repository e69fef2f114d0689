package work

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/node/data/tree"
)

// walk is fs.WalkDir below a root, for names of any bytes.
func walk(root *os.Root, name string, visit fs.WalkDirFunc) error {
	info, err := root.Lstat(name)
	if err != nil {
		return ended(visit(name, nil, err))
	}
	return ended(descend(root, name, fs.FileInfoToDirEntry(info), visit))
}

func ended(err error) error {
	if err == fs.SkipDir || err == fs.SkipAll {
		return nil
	}
	return err
}

func descend(root *os.Root, name string, entry fs.DirEntry, visit fs.WalkDirFunc) error {
	if err := visit(name, entry, nil); err != nil || !entry.IsDir() {
		if err == fs.SkipDir && entry.IsDir() {
			return nil
		}
		return err
	}
	entries, err := readDir(root, name)
	if err != nil {
		if err = visit(name, entry, err); err != nil {
			if err == fs.SkipDir {
				return nil
			}
			return err
		}
	}
	for _, below := range entries {
		if err := descend(root, path.Join(name, below.Name()), below, visit); err != nil {
			if err == fs.SkipDir {
				return nil
			}
			return err
		}
	}
	return nil
}

func readDir(root *os.Root, name string) ([]fs.DirEntry, error) {
	dir, err := root.Open(name)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	entries, err := dir.ReadDir(-1)
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	return entries, err
}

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
