package api

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/go-json-experiment/json"

	"starling/api/internal/proxy"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/api/tes"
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
	Pull(ctx context.Context, from ivoa.Stored, grant string, to filestore.Store, u filestore.Upload) error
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
	q := v.Query(proxy.NodeParameter, proxy.ViewParameter, proxy.HeartbeatParameter)
	view, heartbeat := q.Text(proxy.ViewParameter), q.Flag(proxy.HeartbeatParameter)
	if view != proxy.ViewStat && view != "entries" && view != "manifest" && view != "pack" {
		q.Wrong(proxy.ViewParameter, "want stat, entries, manifest or pack")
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
		return serveListed(v, func() ([]tree.Entry, error) { return filestore.Summed(ctx, store, at.Path) })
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

// maxBatch bounds an archive of small files, in bytes: it is verified in memory before any of it is written.
const maxBatch = 4 << 20

// uploadStored answers POST /stores/{store}/files/{path}: an archive for a directory, or the rest of a large file.
func (s *Server) uploadStored(v *web.Context) error {
	at, store, err := s.openHome(v, filestore.ToWrite)
	if err != nil {
		v.Discard()
		return err
	}
	v.LiftWriteDeadline()
	if !at.Directory() && v.Request().ContentLength == 0 {
		return answerReceived(v, store, at)
	}
	body := v.PatientBody()
	var received int64
	if at.Directory() {
		received, err = receiveBatch(v, store, at, body)
	} else {
		received, err = receiveLarge(v, store, at, body)
	}
	s.Received(body.Bytes)
	if body.Err != nil {
		return web.Unreadable(body.Err)
	}
	if err != nil {
		v.Discard()
		return err
	}
	return v.AnswerJSON(http.StatusOK, receivedAnswer{received})
}

// receivedAnswer says how much of an upload the store has.
type receivedAnswer struct {
	Bytes int64 `json:"bytes"`
}

// answerReceived tells the sender of a large file where to go on. For that the node reads all of a file that it has.
func answerReceived(v *web.Context, store filestore.Store, at ivoa.Stored) error {
	q := v.Query(append(largeParameters(), proxy.HeartbeatParameter)...)
	u, _ := largeUpload(v, q, at)
	heartbeat := q.Flag(proxy.HeartbeatParameter)
	if q.Err != nil {
		return q.Err
	}
	var answer receivedAnswer
	var err error
	look := func() { answer.Bytes, err = u.Received(v.Request().Context(), store) }
	if !heartbeat {
		look()
	} else if withHeartbeat(v, "application/json", look) {
		if err != nil { // the upload itself then fails, and says why
			answer.Bytes = 0
		}
		return json.MarshalWrite(&web.PatientWriter{Context: v}, answer)
	}
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, answer)
}

func checksumIn(q *web.Query) string {
	sum := q.Text("sha256")
	if !tree.IsChecksum(sum) {
		q.Wrong("sha256", "want the SHA-256 of the content, as 64 hexadecimal digits in lower case")
	}
	return sum
}

func receiveBatch(v *web.Context, store filestore.Store, at ivoa.Stored, body io.Reader) (int64, error) {
	q := v.Query(proxy.NodeParameter, "sha256")
	want := checksumIn(q)
	if q.Err != nil {
		return 0, q.Err
	}
	archive, err := io.ReadAll(io.LimitReader(body, maxBatch+1))
	switch sum := sha256.Sum256(archive); {
	case err != nil:
		return 0, err
	case len(archive) > maxBatch:
		return 0, problem.New(problem.CodeTooLarge, "an archive has at most %d MiB; send large files by themselves", maxBatch>>20)
	case hex.EncodeToString(sum[:]) != want:
		return 0, filestore.ErrChecksum
	}
	ctx := v.Request().Context()
	if err := tree.ReadArchive(ctx, bytes.NewReader(archive), checkBatchEntry()); err != nil {
		return 0, problem.New(problem.CodeInvalid, "the archive can't be used: %v", err)
	}
	return int64(len(archive)), store.Unpack(ctx, filestore.Batch{Dir: strings.TrimSuffix(at.Path, "/")}, bytes.NewReader(archive))
}

// checkBatchEntry refuses the sparse entries by which a small archive would stand for much more.
func checkBatchEntry() func(tree.Entry, io.Reader) error {
	room := int64(maxBatch)
	return func(e tree.Entry, _ io.Reader) error {
		if room -= e.Size; room < 0 {
			return errors.New("its files are larger than itself")
		}
		return nil
	}
}

func receiveLarge(v *web.Context, store filestore.Store, at ivoa.Stored, body io.Reader) (int64, error) {
	q := v.Query(largeParameters()...)
	u, offset := largeUpload(v, q, at)
	if q.Err != nil {
		return 0, q.Err
	}
	return u.Size, u.Write(context.WithoutCancel(v.Request().Context()), store, offset, body)
}

func largeParameters() []string {
	return []string{proxy.NodeParameter, "sha256", "bytes", "offset", "mode", "modified"}
}

// largeUpload reads a query that describes a large file, and notes there what is wrong with it.
func largeUpload(v *web.Context, q *web.Query, at ivoa.Stored) (u filestore.Upload, offset int64) {
	u = filestore.Upload{User: v.Caller.User, Entry: tree.Entry{Path: at.Path, Kind: tree.File, Mode: 0o644, SHA256: checksumIn(q), Size: q.Whole("bytes"), Modified: time.Now()}}
	if text := q.Text("mode"); text != "" {
		mode, err := strconv.ParseUint(text, 8, 9)
		if u.Mode = fs.FileMode(mode); err != nil {
			q.Wrong("mode", "want permission bits in octal, as 644")
		}
	}
	if text := q.Text("modified"); text != "" {
		var err error
		if u.Modified, err = time.Parse(time.RFC3339Nano, text); err != nil {
			q.Wrong("modified", "want a time as 2026-12-01T18:00:00Z")
		}
	}
	offset, length := q.Whole("offset"), v.Request().ContentLength
	if offset >= u.Size || length != 0 && length != u.Size-offset {
		q.Wrong("bytes", "want the size of the file, and as the body nothing or all of it from offset on, with a Content-Length")
	}
	return u, offset
}
