package work

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/node/data/atomicfile"
	"starling/node/data/tree"
)

// What a program changes in the tracked directory is listed for the jobs that inherit it.
const (
	baselineFile = "baseline" // a manifest of that directory before the program
	changesFile  = "changes"
)

// tracked is the directory whose changes are listed, relative to the work directory; "": none.
func (a *Attempt) tracked() string {
	dir := strings.Trim(a.Despatch.Tracked, "/")
	if m, _ := a.Mounts.around(dir); m.Path != dir || !a.passesOn(dir) {
		return ""
	}
	return dir
}

// passesOn leaves out the inputs that are mounted within the tracked directory.
func (a *Attempt) passesOn(path string) bool {
	m, _ := a.Mounts.around(path)
	return m.Writable && !m.Copy && m.Live == nil
}

func (a *Attempt) lastStage() (id string) {
	for _, action := range a.Despatch.Sequence {
		if action.Stage != nil {
			id = action.ID
		}
	}
	return id
}

// completeInputs applies the layers to the tracked directory, removes the links that no script names, and writes the baseline.
func (a *Attempt) completeInputs(ctx context.Context) error {
	dir := a.tracked()
	if dir == "" {
		return a.removeWorkLinks(ctx)
	}
	inherited, err := a.applyLayers(ctx)
	if a.inherited = (inheritance{}); err != nil {
		return err
	}
	if err := a.removeWorkLinks(ctx); err != nil {
		return err
	}
	if len(inherited) > 0 {
		a.State.Unpacked = append(a.State.Unpacked, dir)
	}
	file, err := os.Create(a.Dir.Join(baselineFile))
	if err != nil {
		return err
	}
	out, buffer := tree.NewManifestWriter(file), make([]byte, 256<<10)
	err = tree.Walk(filepath.Join(a.Dir.Work(), dir), tree.Visitor{
		Enter: func(n *tree.Node) (err error) {
			if n.PathLength() > tree.MaxPath || !a.passesOn(tree.Join(dir, n.Path())) {
				return fs.SkipDir
			}
			e, known := inherited[n.Path()]
			if !known {
				e, err = n.Summed(ctx, buffer)
			}
			return cmp.Or(unlessForeign(err), out.Add(e))
		},
		Failed: func(_ *tree.Node, err error) error { return unlessForeign(err) },
	})
	return cmp.Or(err, out.Flush(), file.Close())
}

// compareWithBaseline notes the former versions of the results, and what the program has deleted.
func (f *finder) compareWithBaseline() error {
	dir := f.tracked()
	if dir == "" || !f.State.Run {
		return nil
	}
	baseline, err := os.Open(f.Dir.Join(baselineFile))
	if err != nil {
		return nil // the attempt was released before a restart, and has its list
	}
	defer baseline.Close()
	root, err := tree.OpenRoot(f.Dir.Work())
	if err != nil {
		return err
	}
	defer root.Close()
	f.was = map[string]string{}
	for e, err := range tree.ReadChanges(baseline) {
		if err != nil {
			return err
		}
		path := tree.Join(dir, e.Path)
		if _, changed := slices.BinarySearchFunc(f.found, path, func(e tree.Entry, path string) int { return tree.Compare(e.Path, path) }); changed {
			f.was[e.Path] = e.Version()
		} else if _, err := root.Lookup(path); tree.IsAbsent(err) {
			f.deleted = append(f.deleted, tree.Entry{Path: e.Path, Kind: tree.Omitted, Was: e.Version()})
		}
	}
	return nil
}

// listChanges writes the list, once the results have their checksums. There is none if some of them are lost.
func (f *finder) listChanges() (*despatch.File, error) {
	if f.tracked() == "" || len(f.lost) > 0 {
		return nil, nil
	}
	name := f.Dir.Join(changesFile)
	if f.was != nil || !f.State.Run {
		if err := atomicfile.Write(name, f.changes(), 0o600); err != nil {
			return nil, err
		}
	}
	list, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	sum := sha256.Sum256(list)
	return &despatch.File{Name: changesFile, Role: despatch.RoleManifest, Location: location(name), Bytes: int64(len(list)), SHA256: hex.EncodeToString(sum[:])}, err
}

func (f *finder) changes() []byte {
	leftOut, _ := os.ReadFile(f.Dir.Join(leftOutFile)) // few attempts have one
	list := bytes.NewBuffer(leftOut)                   // to which no write fails
	out, prefix := tree.NewManifestWriter(list), f.tracked()+"/"
	for _, e := range f.found {
		if name, inside := strings.CutPrefix(e.Path, prefix); inside && f.State.Run && e.Kind != tree.Omitted && f.passesOn(e.Path) {
			e.Path, e.Was, e.Alias, e.Partial = name, f.was[name], "", false
			_ = out.Add(e)
		}
	}
	for _, e := range f.deleted {
		_ = out.Add(e)
	}
	_ = out.Flush()
	return list.Bytes()
}

// hasChanges reports whether there is a list to report, though there may be no result.
func (f *finder) hasChanges() bool {
	return len(f.deleted) > 0 || f.tracked() != "" && (fileExists(f.Dir.Join(changesFile)) || fileExists(f.Dir.Join(leftOutFile)))
}

func fileExists(name string) bool {
	_, err := os.Lstat(name)
	return err == nil
}
