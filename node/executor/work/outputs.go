//go:build linux

package work

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"starling/api/despatch"
	"starling/node/data/tree"
	"starling/node/executor"
)

const (
	manifestFile = "manifest"
	// maxListed is how many outputs a completion lists beside stdout and stderr.
	maxListed = despatch.MaxListed - 2
	// maxSyncs is how many files are synced one by one; beyond, the whole file
	// system is, which is faster.
	maxSyncs = 8
)

// savedFile has the savedResults of an attempt whose program has run.
const savedFile = "saved.json"

// savedResults are kept for a restarted executor. It can't find the results again once the unchanged inputs are
// removed: their directories would seem to be changed, and complete. And the node may be serving the manifest already.
type savedResults struct {
	Action   string               `json:"action"` // the last run
	Files    []despatch.File      `json:"files"`
	Manifest *despatch.Manifest   `json:"manifest"`
	Failure  *despatch.Completion `json:"failure"`
}

// save writes the manifest of the results, and sees to it that they are on disk before the node is
// told that they are there. It fails if a result can't be kept. The error is executor.ErrDetached
// or nil.
func (a *Attempt) save(ctx context.Context, id string) (*despatch.Completion, error) {
	if !a.State.Run {
		return a.saveDespiteOutages(ctx, id)
	}
	var saved savedResults
	if a.Dir.Read(savedFile, &saved) == nil && saved.Action == a.State.Action {
		a.files, a.manifest, a.savedBefore = saved.Files, saved.Manifest, true
		a.newFinder().findKeptInputs() // or the release would remove them
		return saved.Failure, nil
	}
	failure, err := a.saveDespiteOutages(ctx, id)
	if err != nil {
		return nil, err
	}
	saved = savedResults{Action: a.State.Action, Files: a.files, Manifest: a.manifest, Failure: failure}
	if err := a.Dir.Write(savedFile, saved); err != nil {
		a.Logger.Warn("the list of a job's results can't be kept for a restart", "session", a.Despatch.Session.UUID, "error", err)
	}
	return failure, nil
}

func (a *Attempt) saveDespiteOutages(ctx context.Context, id string) (*despatch.Completion, error) {
	for {
		began := time.Now()
		failure, err := a.saveOnce(ctx, id)
		if err != nil {
			return nil, err
		}
		if hadOutage, err := executor.OutageSince(ctx, began); !hadOutage || err != nil {
			return failure, err
		}
		a.files, a.manifest, a.summed = nil, nil, 0 // results may have seemed to be missing
	}
}

func (a *Attempt) saveOnce(ctx context.Context, id string) (*despatch.Completion, error) {
	f, err := a.findResults()
	if len(f.hidden) > 0 {
		a.Report.Log(id, "these directories are not kept, since their names begin with a dot: "+strings.Join(f.hidden[:min(len(f.hidden), 10)], ", "))
	}
	if err == nil && (len(f.found) > 0 || f.hasChanges()) {
		giveAliases(f.found)
		err = cmp.Or(a.restoreModes(modesFile, f.found), a.awaitSpace(ctx, id, func() error { return f.tryManifest(ctx) }))
	}
	switch {
	case errors.Is(err, executor.ErrDetached):
		return nil, executor.ErrDetached
	case err != nil:
		return Failure(executor.CodeResults, false, fmt.Errorf("the results can't be listed: %w", tree.Cause(err))), nil
	case len(f.lost) > 0:
		return Failure(executor.CodeResults, false, fmt.Errorf("%d of the results can't be kept, such as %.300q: %s", len(f.lost), f.lost[0].Path, f.lost[0].Reason)), nil
	case f.unlocked:
		return Failure(executor.CodeSpace, false, a.overfull(ctx, 0)), nil
	}
	return nil, nil
}

// tryManifest is writeManifest, and can be repeated if the disk is full.
func (f *finder) tryManifest(ctx context.Context) error {
	if f.waited {
		if err := f.probeSpace(); err != nil { // spares reading all results again
			return err
		}
		var cancel context.CancelFunc
		ctx, cancel = executor.PastWalltime(ctx) // or they would get no checksums
		defer cancel()
	}
	files, lost, summed := f.files, f.lost, f.summed
	err := f.writeManifest(ctx)
	if isDiskFull(err) {
		f.files, f.lost, f.summed, f.manifest, f.waited = files, lost, summed, nil, true
		f.freeSpace()
	}
	return err
}

func (f *finder) writeManifest(ctx context.Context) error {
	root, err := tree.OpenRoot(f.Dir.Work())
	if err != nil {
		return err
	}
	defer root.Close()
	file, err := os.Create(f.Dir.Join(manifestFile))
	if err != nil {
		return err
	}
	defer file.Close()
	sum := sha256.New()
	out, few := tree.NewManifestWriter(io.MultiWriter(file, sum)), len(f.found) <= maxSyncs
	m := &despatch.Manifest{Places: f.places()}
	for i, e := range f.found {
		if e.Kind == tree.File {
			if e, err = f.withChecksum(ctx, root, e, few); err != nil {
				return err
			}
			f.found[i].Size, f.found[i].SHA256 = e.Size, e.SHA256
		}
		holdsMore := i+1 < len(f.found) && tree.Within(f.found[i+1].Path, e.Path)
		if !f.list(e) && !holdsMore {
			m.Unlisted++
		}
		if err := out.Add(e); err != nil {
			return err
		}
	}
	if err := out.Flush(); err != nil {
		return err
	}
	if m.Changes, err = f.listChanges(); err != nil {
		return err
	}
	size, err := file.Seek(0, io.SeekCurrent)
	m.File = despatch.File{Name: manifestFile, Role: despatch.RoleManifest, Location: location(file.Name()), Bytes: size, SHA256: hex.EncodeToString(sum.Sum(nil))}
	f.manifest = m
	if few {
		return cmp.Or(err, file.Sync(), file.Close())
	}
	return cmp.Or(err, unix.Syncfs(int(file.Fd())), file.Close())
}

// withChecksum reads a file. One that can't be read is omitted.
func (f *finder) withChecksum(ctx context.Context, root *tree.Root, e tree.Entry, sync bool) (tree.Entry, error) {
	described, err := f.describe(ctx, root, e.Path, sync)
	if err == executor.ErrDetached {
		return e, err
	}
	if err != nil {
		e = tree.Entry{Path: e.Path, Kind: tree.Omitted, Reason: "it can't be read: " + tree.Cause(err).Error()}
		f.lost = append(f.lost, e)
		return e, nil
	}
	e.Size, e.SHA256 = described.Bytes, described.SHA256
	return e, nil
}

// list adds a file to those that the history shows, while there is room.
func (f *finder) list(e tree.Entry) bool {
	if e.Kind != tree.File || len(f.files) == maxListed {
		return false
	}
	file, storage := f.whereKept(e.Path)
	listed := despatch.File{
		Name: e.Name(), Location: location(file), Bytes: e.Size, SHA256: e.SHA256, Role: despatch.RoleOutput, Storage: storage,
		Untouched: e.SHA256 != "" && e.SHA256 == f.State.Sums[e.Path],
	}
	if listed.Check() != nil { // its location is too long
		return false
	}
	f.files = append(f.files, listed)
	return true
}

// places are where the results lie once storage is kept.
func (a *Attempt) places() []despatch.File {
	places := []despatch.File{{Location: location(a.Dir.Work())}}
	_ = a.keeping(func(s despatch.Storage, m Mount) error {
		places = append(places, despatch.File{Name: m.Path, Location: location(filepath.Join(a.storagePath(s.ID), storageData)), Storage: s.ID})
		return nil
	})
	return places
}
