package upload

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"starling/cmd/starling/internal/display"
	"starling/node/data/tree"

	"golang.org/x/sys/unix"
)

const (
	// large files go by themselves, so that they needn't be sent again when others change.
	large = 8 << 20
	// maxApart of them do.
	maxApart = 15
	// maxArchive is how many bytes the others fill before another archive begins: well below what
	// nodes take of one file.
	maxArchive = 1 << 30
)

// Parcels are archives of all that is in the tree. They are unpacked in their order in one place,
// by a name as ivoa.SentFile has it.
func (t *Tree) Parcels(name, label string) (all []Parcel) {
	apart := t.largest()
	for _, e := range apart {
		all = append(all, t.parcel([]tree.Entry{e}, name, filepath.Join(label, e.Path)))
	}
	var batch, parents []tree.Entry
	var size int64
	for _, e := range t.entries {
		if e.Size > large && slices.ContainsFunc(apart, func(a tree.Entry) bool { return a.Path == e.Path }) {
			continue
		}
		parents = slices.DeleteFunc(parents, func(dir tree.Entry) bool { return !tree.Within(e.Path, dir.Path) })
		if size += tree.ArchivedSize(e); size > maxArchive && len(batch) > len(parents) {
			// The next archive names the directories again, since it changes their times.
			all = append(all, t.parcel(batch, name, label))
			batch, size = slices.Clone(parents), tree.ArchivedSize(e)
		}
		if batch = append(batch, tree.WithFallback(e)); e.Kind == tree.Directory {
			parents = append(parents, e)
		}
	}
	if len(batch) > 0 || len(all) == 0 {
		all = append(all, t.parcel(batch, name, label))
	}
	source := t.source(name, label)
	for i := range all {
		all[i].Source = source
	}
	return all
}

func (t *Tree) largest() (files []tree.Entry) {
	for _, e := range t.entries {
		if e.Size > large {
			files = append(files, e)
		}
	}
	slices.SortStableFunc(files, func(a, b tree.Entry) int { return cmp.Compare(b.Size, a.Size) })
	return files[:min(len(files), maxApart)]
}

func (t *Tree) parcel(entries []tree.Entry, name, label string) Parcel {
	return Parcel{Name: name, Label: label, Bytes: room(entries), Open: func() (io.ReadSeekCloser, error) {
		root, err := tree.OpenRoot(cmp.Or(t.Dir, "/"))
		if err != nil {
			return nil, err
		}
		before := t.stamps(root, entries)
		current := slices.Clone(entries)
		for i, now := range before {
			// The user may save a script while earlier parcels are sent, and the archive would cut the new text off at the old size.
			current[i].Size = max(current[i].Size, now.size)
		}
		archive, err := tree.NewArchive(current, func(e tree.Entry) (io.ReadSeekCloser, error) { return t.open(root, e) })
		if err != nil {
			return nil, errors.Join(err, root.Close())
		}
		return openArchive{
			Archive: archive, root: root,
			grownFiles: func() []string { return t.grownFiles(root, current) },
			changed:    func() bool { return !slices.Equal(before, t.stamps(root, entries)) },
		}, nil
	}}
}

// stamp changes when a file is written.
type stamp struct {
	size              int64 // of the part that is sent
	modified, changed unix.Timespec
}

// stamps returns those of some entries as they are now; the zero value for what is no file, or is gone.
func (t *Tree) stamps(root *tree.Root, entries []tree.Entry) []stamp {
	all := make([]stamp, len(entries))
	for i, e := range entries {
		if e.Kind != tree.File {
			continue
		}
		if stat, err := t.stat(root, e); err == nil {
			all[i] = stamp{stat.Size - t.skipped[e.Path], stat.Mtim, stat.Ctim}
		}
	}
	return all
}

func (t *Tree) stat(root *tree.Root, e tree.Entry) (stat unix.Stat_t, err error) {
	if source, elsewhere := t.sources[e.Path]; elsewhere {
		err = unix.Stat(source, &stat)
		return stat, err
	}
	n, err := root.Lookup(e.Path)
	if err != nil {
		return stat, err
	}
	return n.Stat, nil
}

func (t *Tree) grownFiles(root *tree.Root, listed []tree.Entry) (paths []string) {
	for i, now := range t.stamps(root, listed) {
		if now.size > listed[i].Size {
			paths = append(paths, listed[i].Path)
		}
	}
	return paths
}

type openArchive struct {
	*tree.Archive
	root *tree.Root
	// grownFiles returns the files that are now longer than their copies in the archive.
	grownFiles func() []string
	// changed reports whether a file has been written since the archive was opened.
	changed func() bool
}

func (a openArchive) Close() error { return errors.Join(a.Archive.Close(), a.root.Close()) }

func (t *Tree) open(root *tree.Root, e tree.Entry) (_ io.ReadSeekCloser, err error) {
	var file *os.File
	if source, elsewhere := t.sources[e.Path]; elsewhere {
		file, err = os.Open(source)
	} else {
		file, err = root.Open(e.Path)
	}
	if err != nil {
		return nil, err
	}
	return section{io.NewSectionReader(file, t.skipped[e.Path], math.MaxInt64/2), file}, nil
}

// Bytes is how much room the tree takes.
func (t *Tree) Bytes() int64 { return room(t.entries) }

func room(entries []tree.Entry) (sum int64) {
	for _, e := range entries {
		sum += e.Size
	}
	return sum
}

// A tree is worth a summary from so many bytes or files on.
const (
	manyBytes = 100 << 20
	manyFiles = 50_000
)

// Summary names the largest parts of a tree that takes long to send; "": it is small.
func (t *Tree) Summary(label string) string {
	var all tree.Totals
	parts := map[string]int64{}
	for _, e := range t.entries {
		top, _, _ := strings.Cut(e.Path, "/")
		parts[top] += e.Size
		all.Add(e)
	}
	if t.Dir == "" || all.Bytes < manyBytes && all.Files < manyFiles {
		return ""
	}
	names := slices.SortedFunc(maps.Keys(parts), func(a, b string) int { return cmp.Or(cmp.Compare(parts[b], parts[a]), cmp.Compare(a, b)) })
	names = names[:min(len(names), 3)]
	for i, name := range names {
		names[i] = fmt.Sprintf("%s (%s)", display.Clean(name), display.Size(parts[name]))
	}
	return fmt.Sprintf("%s contains %s in %s; the largest parts are %s. To leave files out, list them in %s",
		label, display.Size(all.Bytes), display.Many(int(all.Files), "file"), strings.Join(names, ", "), IgnoreFile)
}

// Archive is all of the tree in one archive.
func (t *Tree) Archive(name, label string) Parcel {
	return t.parcel(t.entries, name, label)
}
