package api

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/api/internal/web"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/broker/sessions"
	"starling/node/data/checksum"
	"starling/node/data/tree"
)

// files answers GET /sessions/{uuid}/files.
func (s *Server) files(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	id, err := v.Uuid("uuid")
	if err != nil {
		return err
	}
	attempt, err := attemptOf(v)
	if err != nil {
		return err
	}
	limit, paged := maxFileList, v.QueryParam("limit") != ""
	if paged {
		q := v.Query("limit", "after", web.AttemptParameter)
		if limit = q.Limit(maxFilePage); q.Err != nil {
			return q.Err
		}
	}
	query := v.Request().URL.Query()
	page, err := s.Broker.ListFiles(v.Request().Context(), v.Caller, id, query.Get("after"), limit, attempt...) // any bytes, as paths are
	if err != nil {
		return err
	}
	if page.More && !paged { // a client that knows of no pages would take the first for all
		return &web.Fault{Status: http.StatusBadRequest, Code: "invalid", Field: "limit", Detail: fmt.Sprintf(
			"the job has more than %d results: list them in pages, with ?limit=%d, or use a newer starling", maxFileList, maxFilePage)}
	}
	list := fileListOf(v, id, page)
	if page.More {
		query.Set("after", page.Entries[len(page.Entries)-1].Path)
		query.Set(web.AttemptParameter, list.Attempt)
		list.Next = v.Request().URL.EscapedPath() + "?" + query.Encode()
	}
	return v.AnswerJSON(http.StatusOK, list)
}

// deleteResults answers DELETE /sessions/{uuid}/results.
func (s *Server) deleteResults(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	id, err := v.Uuid("uuid")
	if err != nil {
		return err
	}
	q := v.Query("siblings", wire.EvenIfNeeded)
	how := wire.DeleteResults{Siblings: q.Flag("siblings"), EvenIfNeeded: q.Flag(wire.EvenIfNeeded)}
	if q.Err != nil {
		return q.Err
	}
	v.LiftWriteDeadline()
	done, err := s.Broker.DeleteResults(v.Request().Context(), v.Caller, id, how)
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, done)
}

// How many results are listed without pages, and on one page. Nodes pass on lists of 8 MiB.
const (
	maxFileList = 20_000
	maxFilePage = 1000
)

func fileListOf(v *web.Context, id identity.UUID, page sessions.Listing) web.FileList {
	list := web.FileList{Files: []web.ListedFile{}, Open: page.Open, TotalFiles: page.Totals.Files, TotalBytes: page.Totals.Bytes}
	if !page.Attempt.IsZero() {
		list.Attempt = page.Attempt.String()
	}
	for _, e := range page.Entries {
		if e.Kind != tree.File {
			list.Others = append(list.Others, web.ListedOther{
				Name: tree.Printable(e.Path), Kind: e.Kind.String(), Target: tree.Printable(e.Target), Reason: tree.Printable(e.Reason),
			})
			continue
		}
		list.Files = append(list.Files, web.ListedFile{
			Name: e.Name(), URL: v.Absolute(web.FilePath(id, e.Path, v.Request().URL)),
			Bytes: e.Size, SHA256: e.SHA256, Modified: e.Modified.UTC(), Open: page.Open && e.SHA256 == "",
		})
	}
	return list
}

// treeFile answers GET /sessions/{uuid}/manifest or …/pack, by role.
func (s *Server) treeFile(role string) handler {
	return func(v *web.Context) error {
		id, err := v.Uuid("uuid")
		if err != nil {
			return err
		}
		attempt, err := attemptOf(v)
		if err != nil {
			return err
		}
		content, file, err := s.Broker.OpenOutput(v.Request().Context(), v.Caller, id, role, attempt...)
		if err != nil {
			return err
		}
		defer content.Close()
		serve(v, content, file, "application/octet-stream")
		return nil
	}
}

// attemptOf is the attempt whose files are meant, where one is named.
func attemptOf(v *web.Context) ([]identity.UUID, error) {
	text := v.Request().URL.Query().Get(web.AttemptParameter)
	if text == "" {
		return nil, nil
	}
	ref, err := identity.ParseUUID(text)
	if err != nil {
		return nil, web.Invalid(web.AttemptParameter, err.Error())
	}
	return []identity.UUID{ref}, nil
}

// file answers GET /sessions/{uuid}/files/{name}.
func (s *Server) file(v *web.Context) error {
	id, err := v.Uuid("uuid")
	if err != nil {
		return err
	}
	name, err := fileName(v)
	if err != nil {
		return err
	}
	attempt, err := attemptOf(v)
	if err != nil {
		return err
	}
	content, file, err := s.Broker.OpenFile(v.Request().Context(), v.Caller, id, name, attempt...)
	if err != nil {
		return err
	}
	defer content.Close()
	v.Header().Set("Content-Disposition", disposition(file.Name))
	serve(v, content, file, contentType(file.Name))
	return nil
}

const resultPath = "/sessions/:uuid/files/*"

// stdout and stderr answer GET /sessions/{uuid}/stdout and …/stderr.
func (s *Server) stdout(v *web.Context) error { return s.output(v, despatch.RoleStdout) }
func (s *Server) stderr(v *web.Context) error { return s.output(v, despatch.RoleStderr) }

func (s *Server) output(v *web.Context, role string) error {
	id, err := v.Uuid("uuid")
	if err != nil {
		return err
	}
	q := v.Query("follow", web.AttemptParameter)
	follow := q.Flag("follow")
	if q.Err != nil {
		return q.Err
	}
	attempt, err := attemptOf(v)
	if err != nil {
		return err
	}
	if follow && v.Request().Method == http.MethodGet {
		if len(attempt) > 0 {
			return web.Invalid("follow", "the output of a job is followed, not that of one attempt")
		}
		return s.followOutput(v, id, role)
	}
	content, file, err := s.Broker.OpenOutput(v.Request().Context(), v.Caller, id, role, attempt...)
	if err != nil {
		return err
	}
	defer content.Close()
	serve(v, content, file, web.PlainText)
	return nil
}

// serve writes a file, or the range of it that was asked for.
func serve(v *web.Context, content io.ReadSeeker, file sessions.File, mediaType string) {
	h := v.Header()
	h.Set("Content-Type", mediaType)
	h.Set("Content-Security-Policy", web.SandboxPolicy)
	modified := file.Modified
	if tree.IsChecksum(strings.ToLower(file.SHA256)) && !file.Open {
		h.Set("ETag", `"`+file.SHA256+`"`)
		h.Set("Repr-Digest", checksum.ReprDigest(file.SHA256))
	}
	if file.Open {
		modified = time.Time{} // it grows: its time says nothing
	}
	http.ServeContent(&web.PatientWriter{Context: v}, v.Request(), "", modified, content)
}

// fileName is the rest of the path. What it may be is the broker's to say, who
// knows which files there are; this only keeps it a relative name.
func fileName(v *web.Context) (string, error) {
	name, err := restOfPath(v)
	if err != nil {
		return "", err
	}
	if name == "" || name != strings.TrimPrefix(path.Clean("/"+name), "/") || strings.ContainsRune(name, 0) {
		return "", web.Invalid("name", "want the name of a file as it is listed: relative, without . and ..")
	}
	return name, nil
}

// restOfPath is what comes behind a route's own part of the path.
func restOfPath(v *web.Context) (string, error) {
	rest := v.Param("*")
	if v.Request().URL.RawPath == "" { // else echo has not unescaped it
		return rest, nil
	}
	rest, err := url.PathUnescape(rest)
	if err != nil {
		return "", web.Invalid("name", "it is not well escaped")
	}
	return rest, nil
}

// disposition makes browsers save a file under its own name. The first form is
// for old ones: whatever is not plain becomes an underscore.
func disposition(name string) string {
	base := path.Base(name)
	plain := strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' || r == '"' || r == '\\' {
			return '_'
		}
		return r
	}, base)
	return `attachment; filename="` + plain + `"; filename*=UTF-8''` + strings.ReplaceAll(url.QueryEscape(base), "+", "%20")
}

// contentType tells the type by the name, for a few that help and can do no
// harm. Everything else is bytes; browsers are told not to guess.
func contentType(name string) string {
	switch strings.ToLower(path.Ext(name)) {
	case ".txt", ".log", ".md":
		return web.PlainText
	case ".csv":
		return "text/csv; charset=utf-8"
	case ".json":
		return "application/json"
	case ".fits", ".fit":
		return "application/fits"
	case ".vot":
		return "application/x-votable+xml"
	case ".png":
		return "image/png"
	case ".jpg", ".jpeg":
		return "image/jpeg"
	case ".pdf":
		return "application/pdf"
	}
	return "application/octet-stream"
}
