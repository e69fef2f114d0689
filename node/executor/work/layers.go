package work

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/data/atomicfile"
	"starling/node/data/checksum"
	"starling/node/data/transfer"
	"starling/node/data/tree"
)

// A job inherits a directory in two passes. It reads the lists at the head of all layers, and then takes only the last
// version of each file. So a long chain writes no more than a short one, and a conflict writes nothing.

type inheritance struct {
	merge  tree.Merge
	layers []layer
}

type layer struct {
	from transfer.Request
	jobs map[string]string // what they are called, by their attempts
}

var errEnough = errors.New("the rest of the archive isn't needed")

// readLayer visits the members of a layer, until visit returns errEnough.
func (a *Attempt) readLayer(ctx context.Context, l layer, visit func(part, attempt, name string, content io.Reader) error) error {
	_, err := a.stream(ctx, l.from, func(archive io.Reader) error {
		return tree.ReadArchive(ctx, archive, func(e tree.Entry, content io.Reader) error {
			part, rest, _ := strings.Cut(e.Path, "/")
			attempt, name, _ := strings.Cut(rest, "/")
			return visit(part, attempt, name, content)
		})
	})
	if errors.Is(err, errEnough) {
		return nil
	}
	return err
}

// discardHalfInherited empties the tracked directory after a restart, where a file that was cut short would pass for
// a conflict. Storage that is kept has more in it than can be fetched again.
func (a *Attempt) discardHalfInherited() {
	kept := slices.ContainsFunc(a.Despatch.Storage, func(s despatch.Storage) bool { return s.Existing || s.Kept() })
	if dir := a.tracked(); dir != "" && !kept && a.Dir.link(dir) == "" {
		empty(filepath.Join(a.Dir.Work(), dir))
	}
}

// addLayer reads the lists of a layer.
func (in *inputs) addLayer(ctx context.Context, s *despatch.Stage) error {
	if where, err := relative(s.Path); err != nil || where != in.tracked() {
		return fmt.Errorf("%s must be inside the writable volume in which the program starts", s.Name)
	}
	l := layer{in.from(transfer.Request{}, s, 0), map[string]string{}}
	in.inherited.layers = append(in.inherited.layers, l)
	return in.readLayer(ctx, l, func(part, attempt, name string, list io.Reader) (err error) {
		if part != despatch.LayerLists {
			return errEnough
		}
		if l.jobs[attempt], err = url.PathUnescape(name); err != nil {
			return err
		}
		return in.inherited.merge.Add(l.jobs[attempt], list)
	})
}

// applyLayers changes the tracked directory as the jobs before have, and returns the files that it has written.
func (a *Attempt) applyLayers(ctx context.Context) (written map[string]tree.Entry, err error) {
	dir, err := tree.NewWriter(filepath.Join(a.Dir.Work(), a.tracked()))
	if err != nil {
		return nil, err
	}
	defer func() { err = cmp.Or(err, dir.Close(), a.checkMountPoints()) }()
	update, err := a.planLayers(ctx, dir)
	switch {
	case err != nil:
		return nil, err
	case update.Conflicts() != nil:
		return nil, transfer.Permanent(fmt.Errorf("the job can't inherit its directory: %w. Use different names, or start from your own files with --fresh-workdir; %s", update.Conflicts(), ivoa.WorkAtSite))
	case update.Growth() > a.room():
		return nil, transfer.Permanent(fmt.Errorf("the inherited directory doesn't fit into the job's storage: %s", bookAtLeast(a.Storage()-a.room()+update.Growth()+margin)))
	}
	var bytes int64
	written, wanted := map[string]tree.Entry{}, update.Files()
	for _, files := range wanted {
		for _, e := range files {
			written[e.Path], bytes = e, bytes+e.Size
		}
	}
	a.warn(layerWarnings(a.inherited.merge.Warnings(), bytes)...)
	return written, update.Apply(dir, func() error {
		for _, l := range a.inherited.layers {
			if err := a.takeFiles(ctx, l, wanted, dir); err != nil {
				return err
			}
		}
		return nil
	})
}

// layerWarnings adds advice to the warnings of a merge, and for a job that inherits many bytes.
func layerWarnings(warnings []string, bytes int64) []string {
	if bytes > ivoa.LargeWorkdir {
		warnings = append(warnings, fmt.Sprintf("the job has inherited a copy of %d GiB", bytes>>30))
	}
	if last := len(warnings) - 1; last >= 0 {
		warnings[last] += "; " + ivoa.WorkAtSite
	}
	return warnings
}

// leftOutFile has the first lines of the job's own list of changes; see tree.Merge.LeaveOut.
const leftOutFile = "left-out"

// planLayers leaves the conflicts out for a job that joins its predecessors' results itself.
func (a *Attempt) planLayers(ctx context.Context, dir *tree.Writer) (*tree.Update, error) {
	update, err := a.inherited.merge.Plan(ctx, dir)
	if err != nil || !a.Despatch.Joins || update.Conflicts() == nil {
		return update, err
	}
	var list bytes.Buffer // to which no write fails
	out := tree.NewManifestWriter(&list)
	for _, line := range a.inherited.merge.LeaveOut(update.Paths(tree.Conflict)) {
		_ = out.Add(line)
	}
	_ = out.Flush()
	if err := atomicfile.Write(a.Dir.Join(leftOutFile), list.Bytes(), 0o600); err != nil {
		return nil, err
	}
	return a.inherited.merge.Plan(ctx, dir)
}

// takeFiles writes the wanted files that a layer has, and deletes them from the map.
func (a *Attempt) takeFiles(ctx context.Context, l layer, wanted map[string]map[string]tree.Entry, dir *tree.Writer) error {
	left := 0
	for attempt, job := range l.jobs {
		a.cloneResults(ctx, attempt, wanted[job], dir)
		left += len(wanted[job])
	}
	if left == 0 {
		return nil
	}
	err := a.readLayer(ctx, l, func(part, attempt, name string, content io.Reader) error {
		job, hasher := l.jobs[attempt], checksum.NewHasher()
		e, is := wanted[job][name]
		if !is || part != despatch.LayerFiles {
			return nil
		}
		if err := dir.Put(e, io.TeeReader(content, hasher)); err != nil {
			return err
		}
		if checksum.Of(e.Size, e.SHA256).Verify(hasher.Content()) != nil {
			return fmt.Errorf("%.200q is not what %s wrote: its checksum differs", name, job)
		}
		delete(wanted[job], name)
		if left--; left == 0 {
			return errEnough
		}
		return nil
	})
	if err == nil && left > 0 {
		err = fmt.Errorf("%d files of the inherited directory are no longer kept", left)
	}
	return err
}

// cloneResults takes files from the directory of an attempt that this executor has performed for the same user. Those
// that it can't take stay in the map.
func (a *Attempt) cloneResults(ctx context.Context, attempt string, wanted map[string]tree.Entry, to *tree.Writer) {
	session, digits, _ := strings.Cut(attempt, ".")
	number, _ := strconv.Atoi(digits)
	dir, err := a.DirOf(session, number)
	var earlier State
	if len(wanted) == 0 || err != nil || dir.Read(stateFile, &earlier) != nil && dir.Read(settledFile, &earlier) != nil ||
		earlier.Despatch.Identification.User.ID != a.Despatch.Identification.User.ID {
		return
	}
	from, err := tree.OpenRoot(dir.Work())
	if err != nil {
		return
	}
	defer from.Close()
	maps.DeleteFunc(wanted, func(name string, e tree.Entry) bool {
		file, err := from.OpenBelow(strings.Trim(earlier.Despatch.Tracked, "/"), name)
		if err != nil {
			return false
		}
		defer file.Close()
		info, err := file.Stat() // in a partition, two sites may each have made an attempt of this number
		return err == nil && info.ModTime().Equal(e.Modified) && to.Clone(ctx, e, file) == nil
	})
}
