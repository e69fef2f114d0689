package upload

import (
	"context"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"starling/node/data/tree"
)

// CrateUploads is the directory of a crate that has copies of its job's uploads.
const CrateUploads = "uploads"

// Finder finds the files that a crate lists, by their checksums. A crate may come from anybody, so it gets only what
// lies in its own directory, has its listed path in the current one, or was uploaded for its job from this machine.
type Finder struct {
	crate, current, home string               // without links
	sources              map[string][]*Source // by the name of their upload
	bySize               map[int64][]string
	sums                 map[Local]string
}

// Local is the content of a file of this machine, from an offset on.
type Local struct {
	Path   string
	Offset int64
}

// NewFinder takes the crate's directory, the user's home, and the sources of the crate's job, if any.
func NewFinder(crate, home string, sources []*Source) *Finder {
	f := &Finder{crate: resolve(crate), current: resolve("."), home: resolve(home), sources: map[string][]*Source{}, sums: map[Local]string{}}
	for _, s := range sources {
		f.sources[s.Name] = append(f.sources[s.Name], s)
	}
	return f
}

// resolve returns an absolute path without links, or "".
func resolve(path string) string {
	if path != "" {
		path, _ = filepath.EvalSymlinks(absolute(path))
	}
	return path
}

// Find looks for a file of the upload with a name. A single file's entry has no path, and may have a negative size: unknown.
func (f *Finder) Find(ctx context.Context, upload string, e tree.Entry) (Local, bool) {
	if found, ok := f.match(ctx, e, f.namesakes(upload, e.Path)); ok {
		return found, true
	}
	if f.bySize == nil {
		f.bySize = map[int64][]string{}
		f.index(filepath.Join(f.crate, CrateUploads), true)
		if !tree.Within(f.home, strings.TrimSuffix(f.crate, "/")) { // a crate that was saved in the home doesn't own all of it
			f.index(f.crate, false)
		}
	}
	return f.match(ctx, e, f.bySize[e.Size])
}

// namesakes returns where a file would be if it has kept its name.
func (f *Finder) namesakes(upload, path string) (paths []string) {
	for _, place := range [][2]string{{f.crate, CrateUploads}, {f.crate, ""}, {f.current, ""}} {
		if found := resolve(filepath.Join(place[0], place[1], upload, path)); f.allows(place[0], found) {
			paths = append(paths, found)
		}
	}
	for _, s := range f.sources[upload] {
		if paths = append(paths, s.File, s.Files[path]); s.Dir != "" && filepath.IsLocal(path) {
			paths = append(paths, filepath.Join(s.Dir, path))
		}
	}
	return paths
}

// allows refuses a path that has left a directory by a link, and ~/.ssh and its like for a crate that is run in the home.
func (f *Finder) allows(dir, path string) bool {
	isPrivate := func(path string) bool { return strings.HasPrefix(path, f.home+"/.") }
	return dir != "" && tree.Within(path, dir) && (!isPrivate(path) || isPrivate(dir))
}

// maxIndexed bounds the search of a directory for renamed files, in entries.
const maxIndexed = 200_000

// index follows no links, and skips what it can't read.
func (f *Finder) index(dir string, withHidden bool) {
	wanted := func(d fs.DirEntry) bool { return withHidden || d.Name()[0] != '.' }
	seen := 0
	_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		switch seen++; {
		case seen > maxIndexed:
			return fs.SkipAll
		case err != nil || path == dir:
		case d.IsDir() && !wanted(d):
			return fs.SkipDir
		case d.Type().IsRegular() && wanted(d):
			if info, err := d.Info(); err == nil {
				f.bySize[info.Size()] = append(f.bySize[info.Size()], path)
			}
		}
		return nil
	})
}

func (f *Finder) match(ctx context.Context, e tree.Entry, paths []string) (Local, bool) {
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil || !info.Mode().IsRegular() {
			continue
		}
		local := Local{Path: path}
		if e.Size >= 0 {
			local.Offset = info.Size() - e.Size
		}
		if local.Offset != 0 && (local.Offset != int64(len(byteOrderMark)) || !startsWithMark(path)) { // scripts are sent without it
			continue
		}
		if _, hashed := f.sums[local]; !hashed {
			f.sums[local], _ = Parcel{Open: local.Open}.SHA256(ctx) // an unreadable file matches nothing
		}
		if f.sums[local] == e.SHA256 {
			return local, true
		}
	}
	return Local{}, false
}

// Open opens the content. The zero Local is empty.
func (l Local) Open() (io.ReadSeekCloser, error) {
	if l.Path == "" {
		return memoryFile{strings.NewReader("")}, nil
	}
	info, err := os.Stat(l.Path)
	if err != nil {
		return nil, err
	}
	file, err := os.Open(l.Path)
	if err != nil {
		return nil, err
	}
	return section{io.NewSectionReader(file, l.Offset, info.Size()-l.Offset), file}, nil
}

// Show is how messages name a file that was found.
func (f *Finder) Show(l Local) string { return strings.TrimPrefix(l.Path, f.current+"/") }
