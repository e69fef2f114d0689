package upload

import (
	"cmp"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"starling/node/data/tree"
)

// Gather makes one tree of files and whole directories. The map has their places on this machine
// by their paths in the tree, where "." is the tree itself.
func Gather(places map[string]string) (*Tree, error) {
	g := gathering{Tree: newTree(""), found: map[string]tree.Entry{}, innerLinks: map[string]bool{}}
	names := slices.SortedFunc(maps.Keys(places), func(a, b string) int { // the outer before the inner
		return cmp.Or(cmp.Compare(len(path.Join("/", a)), len(path.Join("/", b))), cmp.Compare(a, b))
	})
	for _, name := range names {
		if err := g.put(name, places[name]); err != nil {
			return nil, err
		}
	}
	g.entries = slices.SortedFunc(maps.Values(g.found), func(a, b tree.Entry) int { return tree.Compare(a.Path, b.Path) })
	return g.Tree, nil
}

type gathering struct {
	*Tree
	found      map[string]tree.Entry
	innerLinks map[string]bool // those whose targets are sent, too
}

func (g gathering) put(name, place string) error {
	for above := name; above != "."; above = path.Dir(above) {
		if g.innerLinks[above] {
			return nil
		}
		if e, there := g.found[above]; there && e.Kind == tree.Link { // what it leads to takes its place
			delete(g.found, above)
		}
	}
	info, err := os.Stat(place)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		g.found[name], g.sources[name] = fileEntry(name, info), place
		return nil
	}
	dir, err := Directory(place)
	if err != nil {
		return err
	}
	if name != "." {
		g.found[name] = tree.Entry{Path: name, Kind: tree.Directory, Mode: info.Mode().Perm(), Modified: info.ModTime()}
	}
	for _, e := range dir.entries {
		whole := path.Join(name, e.Path)
		g.sources[whole] = cmp.Or(dir.sources[e.Path], filepath.Join(dir.Dir, e.Path))
		g.innerLinks[whole] = e.Kind == tree.Link && tree.StaysInside(e)
		e.Path = whole
		g.found[whole] = e
	}
	g.LeftOut = append(g.LeftOut, dir.LeftOut...)
	return nil
}
