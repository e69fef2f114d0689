package api

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/filestore"
)

// A bundle has the small results and outputs of many jobs of one node, so that a far client needs no round trip for
// each. It is only a shortcut: it leaves out whatever is large or fails, and the job's own routes then have it, or say why not.

const (
	// maxBundle is the room that the jobs of a bundle share equally, in bytes. Nodes pass on documents of 8 MiB.
	maxBundle = 2 << 20
	// listedBytes is about what an entry of a list takes without its name.
	listedBytes = 256
)

type bundledJob struct {
	List    *web.FileList     `json:"list,omitempty"`
	Content map[string][]byte `json:"content,omitempty"`
}

// bundle answers GET /sessions/{uuid}/bundle.
func (s *Server) bundle(v *web.Context) error {
	ids, err := web.BundledJobs(v)
	q := v.Query(wire.BundleWith, wire.BundleParts)
	parts := q.List(wire.BundleParts)
	known := []string{wire.PartList, wire.PartFiles, wire.PartStdout, wire.PartStderr, wire.PartChanges}
	if slices.ContainsFunc(parts, func(part string) bool { return !slices.Contains(known, part) }) {
		q.Wrong(wire.BundleParts, "want some of "+strings.Join(known, ", "))
	}
	if err := cmp.Or(v.OnlyJSON(), err, q.Err); err != nil {
		return err
	}
	ctx, jobs := v.Request().Context(), map[string]bundledJob{}
	for i, id := range ids {
		// One refusal ends it, so that a request can't fill the audit trail.
		if _, err := s.Broker.Session(ctx, v.Caller, id); err != nil && i == 0 {
			return err
		} else if err != nil || ctx.Err() != nil {
			break
		}
		if s.proxy.Owner(id) == "" { // else it has moved, and what is left here is stale
			b := bundler{server: s, v: v, id: id, room: maxBundle / int64(len(ids))}
			jobs[id.String()] = b.fill(ctx, parts)
		}
	}
	return v.AnswerJSON(http.StatusOK, struct {
		Jobs map[string]bundledJob `json:"jobs"`
	}{jobs})
}

// bundler gathers one job's share of a bundle.
type bundler struct {
	bundledJob
	server *Server
	v      *web.Context
	id     identity.UUID
	room   int64 // bytes
}

func (b *bundler) fill(ctx context.Context, parts []string) bundledJob {
	b.Content = map[string][]byte{}
	if files := slices.Contains(parts, wire.PartFiles); files || slices.Contains(parts, wire.PartList) {
		b.addResults(ctx, files)
	}
	if slices.Contains(parts, wire.PartChanges) {
		b.addChanges(ctx)
	}
	for _, role := range []string{despatch.RoleStdout, despatch.RoleStderr} {
		if slices.Contains(parts, role) {
			b.addOutput(ctx, role)
		}
	}
	return b.bundledJob
}

// addResults adds the whole list of an attempt that has ended, and on demand that attempt's manifest and pack.
func (b *bundler) addResults(ctx context.Context, withFiles bool) {
	page, err := b.server.Broker.ListFiles(ctx, b.v.Caller, b.id, "", min(int(b.room/listedBytes), maxFilePage))
	if err != nil || page.More || page.Open {
		return
	}
	room := b.room
	for _, e := range page.Entries {
		room -= int64(listedBytes + 2*len(e.Path) + len(e.Target) + len(e.Reason))
	}
	if room < 0 {
		return
	}
	b.room, b.List = room, new(fileListOf(b.v, b.id, page))
	if withFiles && len(page.Entries) > 0 && b.addOutput(ctx, despatch.RoleManifest, page.Attempt) && page.Totals.Packed > 0 && page.Totals.Packed <= b.room {
		b.addOutput(ctx, despatch.RolePack, page.Attempt)
	}
}

func (b *bundler) addOutput(ctx context.Context, role string, attempt ...identity.UUID) (added bool) {
	content, _, err := b.server.Broker.OpenOutput(ctx, b.v.Caller, b.id, role, attempt...)
	return err == nil && b.add(role, content)
}

// addChanges keeps the rule of the route that has a list of changes otherwise.
func (b *bundler) addChanges(ctx context.Context) {
	if b.server.Stores == nil || !slices.ContainsFunc(forUsersStores.roles, b.v.Caller.Has) {
		return
	}
	at := ivoa.Stored{Node: string(b.server.Node), Store: ivoa.StoreSessions, Path: b.id.String() + ivoa.ChangesSuffix}
	store, err := b.server.Stores.OpenDirectly(b.v.Caller, at, filestore.ToRead)
	if err != nil {
		return
	}
	if content, _, err := store.Open(ctx, at.Path); err == nil {
		b.add(wire.PartChanges, content)
	}
}

// add adds content whole or not at all, and closes it.
func (b *bundler) add(name string, content io.ReadSeekCloser) (added bool) {
	defer content.Close()
	size, err := content.Seek(0, io.SeekEnd)
	if err != nil || size > b.room {
		return false
	}
	if _, err := content.Seek(0, io.SeekStart); err != nil {
		return false
	}
	whole := make([]byte, size)
	if _, err := io.ReadFull(content, whole); err != nil {
		return false
	}
	b.Content[name], b.room = whole, b.room-size
	return true
}
