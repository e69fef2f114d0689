package api

import (
	"cmp"
	"context"
	"math"
	"net/http"
	"strings"

	"starling/api/internal/proxy"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/api/tes"
	"starling/api/wire"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/broker/sessions"
	"starling/node/data/tree"
	"starling/node/filestore"
	"starling/node/problem"
)

// The files of all stores are read and written as those of a home are (home.go). What is here makes
// copies complete: checksums, modes, times, links, and transfers that resume.

// Stores are the places at this node where users' files lie by name.
type Stores interface {
	tes.Stores
	// OpenDirectly is Open for a user who reads or writes a store herself, without a job.
	OpenDirectly(caller identity.Caller, at ivoa.Stored, want filestore.Access) (filestore.Store, error)
	MayLeave(caller identity.Caller, from ivoa.Stored) error
	IsTrash(store string) bool
	CheckUnneeded(ctx context.Context, caller identity.Caller, at ivoa.Stored) error
	Check(ctx context.Context, caller identity.Caller, r fanout.GrantRequest) (fanout.GrantAnswer, error)
	Pull(ctx context.Context, from ivoa.Stored, grant string, to filestore.Store, u filestore.Upload, progress func(int64)) error
	ExpiryWarnings(caller identity.Caller) []string
	Overview(caller identity.Caller) ([]filestore.Summary, error)
	ResultsOverview(caller identity.Caller) filestore.ResultsSummary
}

// storeList is what GET /stores answers.
type storeList struct {
	Node    string                   `json:"node"`
	Stores  []filestore.Summary      `json:"stores"`
	Results filestore.ResultsSummary `json:"results"`
}

// listStores answers GET /stores.
func (s *Server) listStores(v *web.Context) error {
	if err := cmp.Or(v.OnlyJSON(), v.Query(proxy.NodeParameter).Err, s.mayUseStores(v)); err != nil {
		return err
	}
	stores, err := s.Stores.Overview(v.Caller)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, storeList{string(s.Node), stores, s.Stores.ResultsOverview(v.Caller)})
}

// statAnswer describes one file or directory, and its store.
type statAnswer struct {
	homeFile
	// FilesOnly says that the store keeps no links, modes or times.
	FilesOnly bool `json:"filesOnly,omitzero"`
}

// readStored answers GET /stores/{store}/files/{path}.
func (s *Server) readStored(v *web.Context) error {
	if !v.Request().URL.Query().Has(proxy.ViewParameter) {
		return s.readHome(v)
	}
	if v.QueryParam(proxy.ViewParameter) == wire.ViewHashed {
		return s.readHashed(v)
	}
	q := v.Query(proxy.NodeParameter, proxy.ViewParameter, proxy.HeartbeatParameter, wire.MaxHashed)
	view, heartbeat, maxHashed := q.Text(proxy.ViewParameter), q.Flag(proxy.HeartbeatParameter), int64(math.MaxInt64)
	if view != proxy.ViewStat && view != "entries" && view != "manifest" && view != "pack" {
		q.Wrong(proxy.ViewParameter, "want stat, entries, manifest, pack or hashed")
	}
	if q.Text(wire.MaxHashed) != "" {
		maxHashed = q.Whole(wire.MaxHashed)
		if maxHashed < tree.MaxPacked || view != "manifest" || !heartbeat {
			q.Wrong(wire.MaxHashed, "want 1048576 or more, with view=manifest and heartbeat=true")
		}
	}
	if q.Err != nil {
		return q.Err
	}
	at, store, err := s.openHome(v, filestore.ToRead)
	if err != nil {
		return err
	}
	ctx := v.Request().Context()
	if view == proxy.ViewStat {
		info, err := filestore.Describe(ctx, store, at.Path)
		if problem.Is(err, problem.CodeNotFound) { // clients tell it by the field from a missing store or node
			return &problem.Problem{Code: problem.CodeNotFound, Field: "path", Detail: problem.Reason(err)}
		}
		if err != nil {
			return err
		}
		if info.Directory && !at.Directory() {
			at.Path += "/"
		}
		dir, name := tree.Split(strings.TrimSuffix(at.Path, "/"))
		dated := []filestore.Info{{Name: name}}
		filestore.AddDates(ctx, store, dir, dated)
		info.Expires = dated[0].Expires
		_, bucket := store.(*filestore.Bucket)
		return v.AnswerJSON(http.StatusOK, statAnswer{homeFileOf(v, at, info), bucket})
	}
	v.LiftWriteDeadline()
	if view == "entries" {
		return serveListed(v, func() ([]tree.Entry, error) { return filestore.Existing(ctx, store, at.Path) })
	}
	if view == "manifest" && heartbeat && v.Request().Method != http.MethodHead {
		return serveListed(v, func() ([]tree.Entry, error) { return filestore.Summed(ctx, store, at.Path, maxHashed) })
	}
	snapshot, err := filestore.OpenSnapshot(ctx, store, at.Path)
	if err != nil {
		return err
	}
	defer snapshot.Close()
	if view == "manifest" {
		return serveManifest(v, snapshot)
	}
	pack, err := snapshot.Pack()
	if err != nil {
		return err
	}
	defer pack.Close()
	serve(v, pack, sessions.File{}, "application/octet-stream")
	return nil
}

// readHashed answers with a file and its checksum after it.
func (s *Server) readHashed(v *web.Context) error {
	q := v.Query(proxy.NodeParameter, proxy.ViewParameter, "bytes", "modified")
	listed := tree.Entry{Size: q.Whole("bytes"), Modified: modifiedIn(q)}
	if listed.Modified.IsZero() {
		q.Wrong("modified", "want the file's time, as its manifest has it")
	}
	if q.Err != nil {
		return q.Err
	}
	at, store, err := s.openHome(v, filestore.ToRead)
	if err != nil {
		return err
	}
	content, err := filestore.Read(v.Request().Context(), store, at.Path)
	if err != nil {
		return err
	}
	defer content.Close()
	trailed, err := content.WithTrailer(v.Request().Context(), listed)
	if err != nil {
		return err
	}
	serve(v, trailed, sessions.File{}, "application/octet-stream")
	return nil
}
