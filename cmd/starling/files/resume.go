package files

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/place"
	"starling/node/data/tree"
)

// `cp -r a b` makes b, but b/a once b exists. So a repeated command resumes only if it knows that it has made b itself
// and not finished. An empty file on this machine says so: a mark at the target would be among the data that jobs read.

const (
	// markRetention is how long a mark lasts. Later the target is more likely in use than half copied.
	markRetention = 30 * 24 * time.Hour
	// unfinishedPrefix begins the names of files that are still being written.
	unfinishedPrefix = ".starling-"
	// coarsestTime is the resolution of files' times on FAT.
	coarsestTime = 2 * time.Second
)

// resumeDirectory makes the target of an unfinished copy its name again, instead of a directory to copy into. The
// caller reports to ended whether the copy is whole.
func (k *copier) resumeDirectory(ctx context.Context, from *source, to *target) (ended func(whole bool), _ error) {
	if from.top.Kind != tree.Directory || from.name == "" || !k.recursive || to.stream || to.endsWithSlash() {
		return func(bool) {}, nil
	}
	mark := k.markOf(from, *to)
	switch {
	case !to.directory:
		k.setMark(mark)
	case k.hasMark(mark):
		if err := k.checkResumable(ctx, from, *to); err != nil {
			return nil, fmt.Errorf("the unfinished copy %s can't be resumed: %w\n"+
				"to merge into that directory, write the source as %s/.; to make a subdirectory in it, write the target as %[1]s/",
				tree.Printable(to.typed), err, strings.TrimSuffix(from.label, "/"))
		}
		to.directory = false
		k.setMark(mark)
		cli.Say(k.app.Err, "resuming the unfinished copy of %s to %s", from.label, tree.Printable(to.typed))
	case to.lastName() == from.name:
		cli.Say(k.app.Err, "%s exists, so the copy goes to %[1]s/%s; to merge the two directories instead, write the source as %s/.",
			tree.Printable(to.typed), tree.Printable(from.name), strings.TrimSuffix(from.label, "/"))
		fallthrough
	default:
		return func(bool) {}, nil
	}
	return func(whole bool) {
		if whole || k.madeNoDirectory(ctx, to.operand) {
			_ = os.Remove(mark) // at worst the same command copies onto the target once more, and says so
		}
	}, nil
}

// checkResumable makes sure that a target has nothing but copies of the source's files. Since the mark was set,
// another directory may have got its name.
func (k *copier) checkResumable(ctx context.Context, from *source, to target) error {
	local := to.typed
	if to.remote {
		local = ""
	}
	copies, err := k.entriesBelow(ctx, local, to.at)
	if err != nil {
		return err
	}
	entries, err := k.entriesBelow(ctx, from.local, from.remote)
	if err != nil {
		return err
	}
	originals := map[string]tree.Entry{}
	for _, e := range entries {
		originals[e.Path] = e
	}
	for _, e := range copies {
		original := originals[e.Path]
		isAsOld := to.filesOnly || e.Modified.Sub(original.Modified).Abs() <= coarsestTime
		isCopy := e.Kind == original.Kind && (e.Kind != tree.File || e.Size == original.Size && isAsOld)
		if !isCopy && !strings.HasPrefix(path.Base(e.Path), unfinishedPrefix) {
			return fmt.Errorf("it contains %s, which doesn't match the source", tree.Printable(e.Path))
		}
	}
	return nil
}

// entriesBelow lists a local directory, or else one in a store.
func (k *copier) entriesBelow(ctx context.Context, local string, at place.Place) ([]tree.Entry, error) {
	if local == "" {
		return k.client.Existing(ctx, at.AsDirectory().Stored)
	}
	dir := &source{local: local, top: tree.Entry{Kind: tree.Directory}}
	defer dir.close()
	err := dir.list(ctx, k.client)
	return dir.entries, err
}

func (k *copier) madeNoDirectory(ctx context.Context, o operand) bool {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second) // the node may be why the copy has failed
	defer cancel()
	now, err := k.findTarget(ctx, o)
	return err == nil && !now.directory
}

func (o operand) endsWithSlash() bool {
	return o.remote && o.at.Directory() || !o.remote && strings.HasSuffix(o.typed, "/")
}

func (o operand) lastName() string {
	if o.remote {
		return path.Base(o.at.Path)
	}
	return filepath.Base(o.typed)
}

// markOf returns the file that marks a copy as unfinished; "" if this machine has no place for it.
func (k *copier) markOf(from *source, to target) string {
	dir := k.app.StateDir()
	if dir == "" {
		return ""
	}
	ends := []string{from.remote.Location().Unredacted(), to.at.Location().Unredacted(), k.client.Proposal}
	if from.local != "" {
		ends[0], _ = filepath.Abs(from.local)
	}
	if !to.remote {
		ends[1], _ = filepath.Abs(to.typed)
	}
	return filepath.Join(dir, "copies", fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(ends, "\x00")))))
}

func (k *copier) hasMark(mark string) bool {
	info, err := os.Stat(mark)
	return err == nil && k.app.Now().Sub(info.ModTime()) < markRetention
}

// setMark also removes the marks that have expired. A copy goes ahead without one.
func (k *copier) setMark(mark string) {
	if mark == "" {
		return
	}
	dir := filepath.Dir(mark)
	others, _ := os.ReadDir(dir)
	for _, other := range others {
		if name := filepath.Join(dir, other.Name()); !k.hasMark(name) {
			_ = os.Remove(name)
		}
	}
	if os.MkdirAll(dir, 0o700) == nil {
		_ = os.WriteFile(mark, nil, 0o600)
	}
}
