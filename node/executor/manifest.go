package executor

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"

	"starling/api/despatch"
	"starling/node/data/tree"
)

// sendTree sends the results of a manifest: the small files as one pack, and the others through
// sendAlone, which may call its argument in the background. It returns the manifest as the node is to
// see it. The caller closes the places when all is sent.
func (e *errand) sendTree(ctx context.Context, m despatch.Manifest, from *places, sendAlone func(name string, send func() error)) (*despatch.Manifest, error) {
	file, err := openLocal(m.File)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	manifest := tree.Manifest{File: file, Size: m.File.Bytes}
	var totals tree.Totals
	for entry, err := range manifest.From("") {
		if err != nil {
			return nil, err
		}
		if totals.Add(entry); entry.Kind == tree.File && !entry.Packed() {
			sendAlone(entry.Name(), func() error { return e.sendEntry(ctx, entry, from) })
		}
	}
	if m.Pack, err = e.sendPack(ctx, manifest.Pack(totals.Packed, from.open)); err != nil {
		return nil, err
	}
	if m.Changes != nil {
		if m.Changes, err = e.sendChanges(ctx, *m.Changes); err != nil {
			return nil, err
		}
	}
	m.Places = slices.Clone(m.Places)
	for i := range m.Places {
		m.Places[i].Location = ""
	}
	m.File.Location = ""
	return &m, e.send(ctx, m.File, file)
}

func (e *errand) sendChanges(ctx context.Context, list despatch.File) (*despatch.File, error) {
	file, err := openLocal(list)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	list.Location = ""
	return &list, e.send(ctx, list, file)
}

func (e *errand) sendEntry(ctx context.Context, entry tree.Entry, from *places) error {
	content, err := from.open(entry)
	if err != nil {
		return err
	}
	defer content.Close()
	return e.send(ctx, despatch.File{Name: entry.Name(), Role: despatch.RoleOutput, Bytes: entry.Size, SHA256: entry.SHA256}, content)
}

func (e *errand) sendPack(ctx context.Context, pack io.ReadSeekCloser) (*despatch.File, error) {
	defer pack.Close()
	sum := sha256.New()
	size, err := io.Copy(sum, pack)
	if err != nil {
		return nil, err
	}
	f := despatch.File{Name: despatch.RolePack, Role: despatch.RolePack, Bytes: size, SHA256: hex.EncodeToString(sum.Sum(nil))}
	return &f, e.send(ctx, f, pack)
}

// places opens the files of a manifest on this machine. It is safe for concurrent use.
type places struct {
	manifest despatch.Manifest
	mu       sync.Mutex
	roots    map[string]*tree.Root // by location
}

func (p *places) open(e tree.Entry) (io.ReadSeekCloser, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	place, path := p.manifest.PlaceOf(e.Path)
	if p.roots[place.Location] == nil {
		dir, err := pathOf(place)
		if err != nil {
			return nil, err
		}
		if p.roots[place.Location], err = tree.OpenRoot(dir); err != nil {
			return nil, err
		}
	}
	return p.roots[place.Location].Open(path)
}

func (p *places) close() {
	for _, root := range p.roots {
		if root != nil {
			root.Close()
		}
	}
}

// failResults makes a completion fail that would pass for whole, and says why. Another failure stays, and says it too.
func failResults(done *despatch.Completion, format string, values ...any) {
	why := fmt.Sprintf(format, values...)
	switch {
	case done.Outcome == despatch.Completed || done.Outcome == despatch.Partial:
		done.Outcome = despatch.Failed
		done.Failure = &despatch.Failure{Code: CodeResults, Message: despatch.Clip(why, despatch.MaxText)}
	case done.Failure != nil:
		failure := *done.Failure
		failure.Message = despatch.Clip(failure.Message+"; "+why, despatch.MaxText)
		done.Failure = &failure
	}
}

// dropManifest prepares a completion for a node that reads no manifests.
func dropManifest(done *despatch.Completion) {
	if done.Manifest != nil && done.Manifest.Unlisted > 0 {
		failResults(done, "the node runs an earlier release, and can't list %d of the results (links, empty directories, or files beyond %d): put them into an archive, or have the node upgraded",
			done.Manifest.Unlisted, despatch.MaxListed)
	}
	done.Manifest = nil
}

// protocol is the version that the node speaks; 0 until it has answered a registration.
type protocol struct{ atomic.Int64 }

func (p *protocol) readsNoManifest() bool {
	version := p.Load()
	return version > 0 && version < despatch.ProtocolManifest
}
