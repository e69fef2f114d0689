package api

import (
	"bytes"
	"context"
	"encoding/json/v2"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"starling/api/internal/proxy"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/tracing"
	"starling/node/problem"
)

// anywhere is a broker that also has what is at other nodes. It asks for that as the caller
// would, by way of this node's API, which passes the request on and checks the answer.
type anywhere struct {
	Broker
	server *Server
}

// Session returns a session that the caller may see, wherever it is.
func (a anywhere) Session(ctx context.Context, caller identity.Caller, id identity.UUID) (*ivoa.Session, error) {
	if a.server.proxy.Owner(id) == "" {
		return a.Broker.Session(ctx, caller, id)
	}
	return a.session(ctx, caller, http.MethodGet, id, nil)
}

// Update changes a session as its owner asks, wherever it is.
func (a anywhere) Update(ctx context.Context, caller identity.Caller, id identity.UUID, update ivoa.Update, key string) (*ivoa.Session, error) {
	if a.server.proxy.Owner(id) == "" {
		return a.Broker.Update(ctx, caller, id, update, key)
	}
	body, err := ivoa.Encode(ivoa.JSON, update)
	if err != nil {
		return nil, err
	}
	return a.session(ctx, caller, http.MethodPost, id, body)
}

func (a anywhere) session(ctx context.Context, caller identity.Caller, method string, id identity.UUID, body []byte) (*ivoa.Session, error) {
	answer, err := a.ask(ctx, caller, method, "/sessions/"+id.String(), body, "")
	if err != nil {
		return nil, err
	}
	session := new(ivoa.Session)
	_, err = ivoa.Decode(ivoa.JSON, answer, proxy.DocumentLimits(), session)
	return session, err
}

// Printed is the beginning of a session's standard output, wherever that is.
func (a anywhere) Printed(ctx context.Context, caller identity.Caller, id identity.UUID, most int64) ([]byte, error) {
	return a.ask(ctx, caller, http.MethodGet, "/sessions/"+id.String()+"/stdout", nil, "0-"+strconv.FormatInt(most-1, 10))
}

// Tail is the end of a session's "stdout" or "stderr", wherever that is.
func (a anywhere) Tail(ctx context.Context, caller identity.Caller, id identity.UUID, stream string, bytes int64) ([]byte, error) {
	return a.ask(ctx, caller, http.MethodGet, "/sessions/"+id.String()+"/"+stream, nil, "-"+strconv.FormatInt(bytes, 10))
}

// Listed are the files of a session, wherever they are.
func (a anywhere) Listed(ctx context.Context, caller identity.Caller, id identity.UUID) ([]web.ListedFile, error) {
	answer, err := a.ask(ctx, caller, http.MethodGet, "/sessions/"+id.String()+"/files", nil, "")
	if err != nil {
		return nil, err
	}
	var list web.FileList
	return list.Files, json.Unmarshal(answer, &list)
}

// ask sends a request to this node's API, and returns what it answers: a range of its bytes, as in the
// Range header; "": all.
func (a anywhere) ask(ctx context.Context, caller identity.Caller, method, path string, body []byte, byteRange string) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, method, "http://here"+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Accept", "*/*")
	if body != nil {
		r.Header.Set("Content-Type", web.JsonType)
	}
	if byteRange != "" {
		r.Header.Set("Range", "bytes="+byteRange)
	}
	tracing.Send(ctx, r.Header)
	answer, err := a.server.Local(caller).RoundTrip(r)
	if err != nil {
		return nil, err
	}
	content, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode < http.StatusMultipleChoices {
		return content, err
	}
	return nil, faultIn(answer, content)
}

// faultIn is the error that an answer is.
func faultIn(answer *http.Response, content []byte) error {
	var doc web.ProblemDocument
	if answer.Header.Get("Content-Type") != web.ProblemType || json.Unmarshal(content, &doc) != nil {
		return &web.Fault{Status: answer.StatusCode, Code: string(problem.CodeConflict), Detail: fmt.Sprintf("this can't be done now: %s", answer.Status)}
	}
	return &web.Fault{Status: doc.Status, Code: strings.TrimPrefix(doc.Type, web.ProblemPrefix), Detail: doc.Detail, Field: doc.Field,
		Remedy: doc.Remedy, Known: doc.Known, AskAt: doc.AskAt}
}
