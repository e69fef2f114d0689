package request

import (
	"cmp"
	"io/fs"
	"net/url"
	"path"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/documents"
	"starling/node/config"
	"starling/node/data/tree"
	"starling/node/site"
	"starling/node/store"
)

// Data that lie on the site's file system are mounted where they are, if the session only reads them.

// Directories says where the site's storage elements and stores lie on its file system.
type Directories struct {
	Node     identity.Tag
	Elements []config.StorageElement
	Stores   []config.Store
	Shared   string
	// Mounts says how many it takes to read an input of a request in the shared directory.
	Mounts map[ivoa.Stored]int
}

// DirectoriesOf returns those of a node.
func DirectoriesOf(n *site.Node) Directories {
	return Directories{Node: n.Name.Tag(), Elements: n.StorageElements, Stores: n.Stores, Shared: n.Shared.Directory}
}

// Find returns where the file or directory of a location lies; nil if not on the site's file system.
func (d Directories) Find(location ivoa.Location) *despatch.InPlace {
	if at, stored := location.Stored(); stored {
		i := slices.IndexFunc(d.Stores, func(s config.Store) bool { return s.Name == at.Store && (s.InPlace || s.AsUser) })
		if i < 0 || identity.NodeName(at.Node).Tag() != d.Node {
			return nil
		}
		return &despatch.InPlace{Root: d.Stores[i].Directory, Path: cmp.Or(strings.TrimSuffix(at.Path, "/"), ".")}
	}
	var best config.StorageElement
	var path string
	for _, e := range d.Elements {
		if e.Directory == "" || len(e.URL) <= len(best.URL) {
			continue
		}
		if below, is := pathBelow(e.URL, location.Unredacted()); is {
			best, path = e, below
		}
	}
	if path == "" {
		return nil
	}
	return &despatch.InPlace{Root: best.Directory, Path: path}
}

// pathBelow returns the path of a location below a base URL. With a query, a URL may mean anything
// but the file, such as a part of it.
func pathBelow(base, location string) (path string, is bool) {
	b, err := url.Parse(base)
	u, other := url.Parse(location)
	if err != nil || other != nil || u.RawQuery != "" || u.User != nil || origin(u) != origin(b) || strings.Contains(strings.ToLower(u.RawPath), "%2f") {
		return "", false
	}
	// XRootD's URLs begin their paths with two slashes.
	path, is = strings.CutPrefix("/"+strings.TrimLeft(u.Path, "/")+"/", strings.TrimRight("/"+strings.TrimLeft(b.Path, "/"), "/")+"/")
	path = cmp.Or(strings.TrimSuffix(path, "/"), ".")
	return path, is && fs.ValidPath(path)
}

func origin(u *url.URL) string {
	return u.Scheme + "://" + strings.ToLower(u.Hostname()) + ":" + cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme])
}

// InPlace sums up what a session reads in place.
type InPlace struct {
	Mounts  int
	Bytes   int64
	Sources []string // storage elements and stores
	// Copied is how many more files lie there, for which the session has no mounts left.
	Copied int
}

// inPlaceNeed comes before a directory that a session's executor must be able to mount from.
const inPlaceNeed = "urn:starling:data:in-place" + LocatedAt

// NeededDirectory returns the directory that a need names.
func NeededDirectory(need string) (dir string, is bool) { return strings.CutPrefix(need, inPlaceNeed) }

// local is a part of a piece of data that lies on the site's file system.
type local struct {
	data, part int
	copy       copied
	root       string
	files      int
	bytes      int64
}

// chooseInPlace decides which parts of which data are read in place: the largest files first.
func (r *reader) chooseInPlace(brought map[int]brought) map[int][]local {
	var all []local
	for i, d := range r.Request.Data {
		if r.mayMount(i, d) {
			all = append(all, r.localParts(i, d, brought[i].by.BringTo)...)
		}
	}
	chosen := map[int][]local{}
	fitting, left := largestFirst(all, despatch.MaxInPlace)
	for _, l := range fitting {
		chosen[l.data] = append(chosen[l.data], l)
		r.DataKinds = AddOnce(r.DataKinds, inPlaceNeed+l.root)
		r.InPlace.Mounts += l.files
		r.InPlace.Bytes += l.bytes
		r.InPlace.Sources = AddOnce(r.InPlace.Sources, r.directories.nameOf(l.root))
	}
	r.InPlace.Copied = left
	return chosen
}

// largestFirst takes parts for as long as there are mounts, and counts the files of the others.
func largestFirst(all []local, mounts int) (fitting []local, left int) {
	slices.SortStableFunc(all, func(a, b local) int { return cmp.Compare(b.bytes/int64(b.files), a.bytes/int64(a.files)) })
	for _, l := range all {
		if l.files > mounts {
			left += l.files
			continue
		}
		fitting, mounts = append(fitting, l), mounts-l.files
	}
	return fitting, left
}

func (d Directories) nameOf(root string) string {
	if root == d.Shared {
		return "the shared directory"
	}
	if i := slices.IndexFunc(d.Elements, func(e config.StorageElement) bool { return e.Directory == root }); i >= 0 {
		return d.Elements[i].Name
	}
	return "store " + d.Stores[slices.IndexFunc(d.Stores, func(s config.Store) bool { return s.Directory == root })].Name
}

// localParts lists the parts of a piece of data that an executor of the request could mount. bringTo is
// the storage element to which they are brought first, if any.
func (r *reader) localParts(i int, d ivoa.DataResource, bringTo string) (all []local) {
	if mounts := r.sharedMounts(d); mounts > 0 {
		return []local{{i, 0, copiesOf(d, nil)[0], r.directories.Shared, mounts, max(dataBytes(d), 0)}}
	}
	add := func(part, files int, bytes int64, copies []copied) {
		for _, c := range copies {
			root := ""
			if at := r.directories.Find(c.location); at != nil {
				root = at.Root
			}
			if slices.ContainsFunc(r.takers, func(e despatch.Registration) bool { return slices.Contains(e.InPlace, root) }) {
				all = append(all, local{i, part, c, root, max(files, 1), bytes})
				return
			}
		}
	}
	var there []copied
	for _, e := range r.directories.Elements {
		if e.Name == bringTo {
			there = []copied{{source: e.Name, location: ivoa.FoundCopy{Location: e.URL}.At()}}
		}
	}
	or := func(copies []copied) []copied {
		if bringTo != "" {
			return there
		}
		return copies
	}
	parts := filesOf(d)
	if len(parts) == 0 {
		add(0, 1, max(dataBytes(d), 0), or(copiesOf(d, r.directories.Elements)))
	}
	for part, f := range parts {
		bytes, _ := f.Bytes()
		add(part, int(f.Count), bytes, or(copiesOfFile(f)))
	}
	return all
}

// mayMount reports whether a session can do with a read-only mount of a piece of data. Executors open
// a program's standard input themselves, and can't make a volume within a directory that isn't theirs.
func (r *reader) mayMount(i int, d ivoa.DataResource) bool {
	v := r.volumeOf(i)
	if v == nil || v.Mode.Writable() || v.Mode.Copied() {
		return false
	}
	within := func(path string) bool { return strings.HasPrefix(path, strings.TrimSuffix(v.Path, "/")+"/") }
	for _, p := range programs(r.Request.Executable) {
		switch e := p.Executable.(type) {
		case *ivoa.DockerContainer:
			if within(e.Stdin) {
				return false
			}
		case *ivoa.Process:
			if within(e.Stdin) {
				return false
			}
		}
	}
	if !heldLocation(d).IsDirectory() {
		return true
	}
	for k, other := range r.Request.Data { // directories of one name are merged, and a mount would hide the other
		if k != i && heldLocation(other).IsDirectory() && !areApart(d, other) && r.directoryOf(k) == r.directoryOf(i) {
			return false
		}
	}
	return !slices.ContainsFunc(r.Request.Compute.Mounted().Volumes, func(other ivoa.VolumeMount) bool {
		inner, simple := other.(*ivoa.SimpleVolumeMount)
		return simple && inner != v && within(inner.Path)
	})
}

// areApart reports whether two inputs are results of jobs, and neither has the other. Those are mounted part by part.
func areApart(one, other ivoa.DataResource) bool {
	a, isResults := ivoa.LocationOf(one).Selection()
	b, alsoResults := ivoa.LocationOf(other).Selection()
	if !isResults || !alsoResults {
		return false
	}
	if a.Runs > 0 && b.Runs > 0 && a.Path == b.Path { // the runs of one array at two sites, or those that a rerun has kept
		return true
	}
	otherRuns := a.Run != "" && b.Run != "" && a.Run != b.Run
	pathA, pathB := strings.TrimSuffix(a.Path, "/"), strings.TrimSuffix(b.Path, "/")
	return otherRuns || pathA != "" && pathB != "" && !tree.Within(pathA, pathB) && !tree.Within(pathB, pathA)
}

// volumeOf is the volume in which a piece of data appears: its own, or that of its storage.
func (r *reader) volumeOf(i int) *ivoa.SimpleVolumeMount {
	own := len(r.components) - len(r.Request.Data) + i
	return cmp.Or(r.volumeAt(documents.PlaceRef(own)), r.volumeAt(r.Request.Data[i].Place().Storage))
}

// directoryOf is where a program finds an input that is a directory; "" if it has no volume.
func (r *reader) directoryOf(i int) string {
	v := r.volumeOf(i)
	if v == nil {
		return ""
	}
	location := ivoa.LocationOf(r.Request.Data[i])
	at, _ := location.Stored()
	upload, _ := location.Upload()
	return path.Join(v.Path, cmp.Or(location.Name(), at.Name(), upload.Name))
}

// volumeAt is the last volume of the component at a place. Volumes still refer to components by name.
func (r *reader) volumeAt(place string) (last *ivoa.SimpleVolumeMount) {
	for _, v := range writtenLast(r.Request.Compute.Mounted().Volumes) {
		if v, simple := v.(*ivoa.SimpleVolumeMount); simple {
			if index, known := r.names[v.Resource]; known && documents.PlaceRef(index) == place {
				last = v
			}
		}
	}
	return last
}

// noteInPlace records the chosen parts in a session's staging.
func noteInPlace(s *store.Staging, parts []local) {
	s.InPlace, s.Mounts = nil, 0
	for _, l := range parts {
		s.InPlace, s.Mounts = append(s.InPlace, l.part), s.Mounts+l.files
	}
	slices.Sort(s.InPlace)
}
