package proxy

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"starling/accounting"
	"starling/api/internal/web"
	"starling/api/wire"
	"starling/federation/backoff"
	"starling/federation/identity"
	"starling/federation/peer"
	"starling/federation/tracing"
	"starling/node/record"
	"starling/node/site"
)

// A request for what another node owns is passed on to it, on behalf of the caller,
// and its answer back, as both come: events, ranges, files and long polls as
// anything else.

const (
	// OwnerPatience is how long the owner may take to begin its answer, beyond the
	// wait that a request asks for, while nothing of a body moves.
	OwnerPatience = 30 * time.Second
	viaHeader     = "Via"
)

// passedOn are the headers of a request that its owner gets. All others are between
// the client and this node: its token, its cookies, whatever proxies said.
var passedOn = []string{
	"Accept", "Content-Type", "Content-Encoding", "Range", "If-Range", "If-Match", "If-None-Match", "If-Modified-Since", "If-Unmodified-Since", "Content-Range",
	"Last-Event-Id", "Idempotency-Key", web.ProposalHeader, wire.ReasonHeader,
}

// Proxy passes requests on to the nodes that own what they are about.
type Proxy struct {
	*web.Service
	Node       identity.NodeName
	Peers      Peers // nil: this node is alone
	Authorizer Authorizer
	// Locate finds sessions that have moved; nil: everything is at the node that made its UUID.
	Locate func(context.Context, identity.UUID) site.Location
	// RequestKeeper finds the other node that has a copy of a session's request; may be nil.
	RequestKeeper func(context.Context, identity.UUID) identity.NodeName
	Connectors    *Connectors
	Broker        recordReader
	Federation    memberList    // nil: this node is alone
	Patience      time.Duration // for the beginning of an owner's answer
	Wait          time.Duration // the longest that a request may ask for
	// Lasting are the streams that are being passed on to other nodes, and Requests all else that is.
	Requests, Lasting *web.Streams
	// GoodGrants are the grants that were good at other nodes.
	GoodGrants *lru.Cache[grantKey, struct{}]
	pieces     pieces
	links      links
}

// recordReader reads what the record has of sessions that belong to other nodes.
type recordReader interface {
	HistoryEntry(ctx context.Context, caller identity.Caller, how *record.Look, ref identity.UUID) (accounting.HistoryEntry, error)
	History(ctx context.Context, caller identity.Caller, how *record.Look, filter accounting.HistoryFilter, cursor accounting.Cursor, limit int) ([]accounting.HistoryEntry, accounting.Cursor, error)
}

// memberList has the nodes of the federation, as gossip and the log have them.
type memberList interface{ Members() []wire.Member }

// OwnerOf is the node to which a request must be passed on; "" if there is none:
// it is for any node, or for this one, or for what nobody owns.
func (s *Proxy) OwnerOf(v *web.Context) identity.NodeName {
	if forFiles(v.Path()) {
		return s.homeOf(v)
	}
	parameter := OwnedParameter(v.Request().Method, v.Path())
	if parameter == "" {
		return ""
	}
	text, _, _ := strings.Cut(v.Param(parameter), ":") // behind it is what to do with a task
	id, err := identity.ParseUUID(text)
	if err != nil {
		return ""
	}
	at := s.locate(id)
	switch {
	case v.Path() == SubmissionPath && s.RequestKeeper != nil && (at.Lost || v.QueryParam("copy") == "true"):
		return s.RequestKeeper(v.Request().Context(), id)
	case at.Ended, at.Lost && answeredFromRecord(v.Path()):
		return ""
	}
	return at.Node
}

// answeredFromRecord reports whether any node answers a request about a session whose own node is lost.
func answeredFromRecord(path string) bool {
	return path == "/sessions/:uuid" || path == "/sessions/:uuid/events" || path == ExplanationPath || path == UsagePath || strings.HasSuffix(path, TaskPath)
}

// readsSession reports whether a request only reads a session's document.
func readsSession(v *web.Context) bool {
	return v.Request().Method == http.MethodGet && v.Path() == "/sessions/:uuid"
}

// LostMeanwhile reports whether a session couldn't be read at its node, and this one can answer for it by now.
func (s *Proxy) LostMeanwhile(v *web.Context, err error) bool {
	fault, is := errors.AsType[*web.Fault](err)
	return is && v.Owner != "" && fault.Status == http.StatusServiceUnavailable && readsSession(v) && s.OwnerOf(v) == ""
}

// Owner is the other node that answers for what bears a UUID; "" if there is none, or the record does.
func (s *Proxy) Owner(id identity.UUID) identity.NodeName {
	if at := s.locate(id); !at.Lost {
		return at.Node
	}
	return ""
}

// locate finds the other node that has what bears a UUID. Its name is "" if there is none.
func (s *Proxy) locate(id identity.UUID) (at site.Location) {
	switch {
	case s.Peers == nil:
	case s.Locate != nil:
		at = s.Locate(context.Background(), id)
	case id.Owner() != s.Node.Tag():
		at.Node, _ = s.Peers.Owner(id.Owner())
	}
	if at.Node == s.Node {
		return site.Location{}
	}
	return at
}

// Serve leads a request to the node that owns what it is about.
func (s *Proxy) Serve(v *web.Context) error {
	p := &proxiedRequest{Context: v, proxy: s, form: formOf(v)}
	if p.form == asProgram {
		if done, err := p.toProgram(); done || err != nil {
			return err
		}
	}
	if p.form == asShell {
		if err := RefuseBrowser(v); err != nil {
			return err
		}
	}
	if v.Path() == BundlePath {
		if err := s.checkBundled(v); err != nil {
			return err
		}
	}
	leave, err := s.reserve(p)
	if err != nil {
		return err
	}
	defer leave()
	p.begin()
	defer p.end()
	r := v.Request().WithContext(p.ctx)
	if r.Body != nil && r.Body != http.NoBody {
		body := v.PatientBody()
		defer body.End()
		r.Body = struct {
			io.Reader
			io.Closer
		}{movingReader{body, p}, r.Body}
	}
	v.LiftWriteDeadline()
	reverse := httputil.ReverseProxy{
		Rewrite:        p.rewriteRequest,
		Transport:      p,
		ModifyResponse: p.rewriteResponse,
		BufferPool:     &s.pieces,
		ErrorLog:       slog.NewLogLogger(s.Log.Handler(), slog.LevelDebug),
		ErrorHandler:   func(_ http.ResponseWriter, _ *http.Request, err error) { p.failed = err },
	}
	if p.form != asDocument {
		reverse.FlushInterval = -1 // at once: who streams wants it seen
	}
	reverse.ServeHTTP(&RelayWriter{PatientWriter: web.PatientWriter{Context: v}}, r)
	if p.failed == nil {
		return nil
	}
	return p.explain(p.failed)
}

// A form is how the answer to a request is passed on.
type form int

const (
	asDocument form = iota
	asStream        // as it comes, of whatever length
	asProgram       // what runs in a session answers, and may take the connection over
	asEntry         // a browser is let in
	asShell         // a WebSocket, or a document that says why not
)

func formOf(v *web.Context) form {
	switch v.Path() {
	case HomePath, StoreFilesPath:
		return formOfHome(v)
	case CopiesPath:
		return asStream
	case ConnectInside:
		return asProgram
	case ShellPath, JoinShellPath:
		return asShell
	case EnterPath:
		return asEntry
	case "/sessions/:uuid/events", "/sessions/:uuid/stdout", "/sessions/:uuid/stderr", "/sessions/:uuid/files/*", ManifestPath, PackPath, StagedPath:
		return asStream
	}
	return asDocument
}

// proxiedRequest is one request on its way to its owner.
type proxiedRequest struct {
	*web.Context
	proxy    *Proxy
	form     form
	shown    Shown      // to the browser, where a program answers
	route    RelayRoute // likewise
	ctx      context.Context
	patience time.Duration
	slow     *time.Timer // ends ctx when the owner takes too long
	begun    atomic.Bool // its answer has
	end      func()
	span     tracing.Span // of the way there and back
	failed   error
	left     int // how many fields of its answer lead elsewhere
}

var errSlow = errors.New("there is no answer")

// begin gives a request its time. The caller ends it.
func (p *proxiedRequest) begin() {
	s := p.proxy
	p.patience = s.Patience + verifyTime(p.Context)
	if wait, err := web.ParseWait(p.QueryParam("wait")); err == nil {
		p.patience += min(max(wait, 0), s.Wait)
	}
	if p.form == asProgram {
		p.patience += ConnectHeaders // for which the owner waits
	}
	ctx, done := p.Request().Context(), func() {}
	if web.SafeMethod(p.Request().Method) || web.IsPoll(p.Path()) || p.form == asProgram { // others end by themselves, and soon
		ctx, done = s.Requests.Until(ctx)
	}
	if p.lane() != briefLane {
		ctx = peer.Lasting(ctx)
	}
	route, method := web.Labels(p.Context)
	ctx, p.span = tracing.Call(ctx, method, route, string(p.Owner))
	ctx, cancel := context.WithCancelCause(ctx)
	p.ctx, p.slow = ctx, time.AfterFunc(p.patience, func() { cancel(errSlow) })
	stop := p.followOwner(cancel)
	p.end = func() {
		stop()
		p.slow.Stop()
		cancel(nil)
		done()
		p.span.FailWith(p.failed)
		p.span.End()
	}
}

// ownerCheck is how often a stream about a session is checked for whether its node still has the session.
const ownerCheck = time.Second

// followOwner ends a stream or a read of a session when its node is lost or has it no more. A connection to a site that is cut
// off would stay silent for minutes. The client then asks again.
func (p *proxiedRequest) followOwner(cancel context.CancelCauseFunc) (stop func()) {
	id, err := identity.ParseUUID(p.Param("uuid"))
	if p.form != asStream && p.form != asShell && !readsSession(p.Context) || p.proxy.Locate == nil || err != nil {
		return func() {}
	}
	ctx, done := context.WithCancel(p.ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		for backoff.Sleep(ctx, ownerCheck) {
			if p.proxy.Owner(id) != p.Owner {
				cancel(errSlow)
			}
		}
	})
	return func() { done(); watching.Wait() }
}

// movingReader puts the end of patience off while a body moves.
type movingReader struct {
	body *web.PatientReader
	on   *proxiedRequest
}

func (r movingReader) Read(b []byte) (int, error) {
	n, err := r.body.Read(b)
	if n > 0 && !r.on.begun.Load() && r.on.slow.Stop() {
		r.on.slow.Reset(r.on.patience)
		if r.on.begun.Load() { // meanwhile
			r.on.slow.Stop()
		}
	}
	return n, err
}

// rewriteRequest makes the request that the owner gets.
func (p *proxiedRequest) rewriteRequest(to *httputil.ProxyRequest) {
	in, out := to.In, to.Out
	out.URL = &url.URL{Scheme: "http", Host: string(p.Owner), Path: web.PeerPath + in.URL.Path, RawQuery: in.URL.RawQuery}
	if in.URL.RawPath != "" {
		out.URL.RawPath = web.PeerPath + in.URL.RawPath
	}
	out.Host = ""
	base := p.Base
	if p.form == asProgram {
		out.Header, base = p.programHeaders(to), p.shown.Base
	} else {
		out.Header = http.Header{}
		for _, name := range passedOn {
			if values := in.Header[name]; len(values) > 0 {
				out.Header[name] = values
			}
		}
	}
	if p.form == asShell && strings.EqualFold(in.Header.Get("Upgrade"), "websocket") {
		copyHandshake(out.Header, in.Header)
	}
	out.Header.Set(web.BaseHeader, base)
	out.Header.Set("X-Request-Id", p.ID)
	tracing.Send(in.Context(), out.Header)
	out.Header.Set(viaHeader, via(append(slices.Clone(p.Caller.Via), p.proxy.Node)))
	if p.IsPrivate() {
		out.Header.Set(web.PrivateHeader, "1")
	}
	if len(p.Grants) > 0 {
		out.Header.Set(GrantHeader, strings.Join(p.Grants, ","))
	}
}

// via writes the names of nodes as RFC 9110 section 7.6.3 has it.
func via(nodes []identity.NodeName) string {
	var b strings.Builder
	for i, name := range nodes {
		if i > 0 {
			b.WriteString(", ")
		}
		b.WriteString("1.1 " + string(name))
	}
	return b.String()
}

// RoundTrip says on whose behalf the request is, and sends it. What the owner says
// before its answer stays here: the proxy's trace, which would pass it on, and clear
// this node's own headers for that, is in the request's context and not in ours.
func (p *proxiedRequest) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.WithContext(p.ctx)
	if p.Caller.User == "" { // a browser, which shows a link or grants
		return p.proxy.Peers.RoundTrip(r)
	}
	if err := p.proxy.Authorizer.Authorize(r.Context(), r, p.Caller, p.Owner); err != nil {
		return nil, unauthorized{err}
	}
	return p.proxy.Peers.RoundTrip(r)
}

// unauthorized is that a request could not be made on the caller's behalf.
type unauthorized struct{ error }

func (u unauthorized) Unwrap() error { return u.error }

// OwnedParameter is the path's parameter with the UUID of what an operation is
// about, where only the node that owns it can answer; others pass the request on
// to it. It is "" for what any node answers: by itself, or from the record, which
// all of them have.
func OwnedParameter(method, path string) string {
	if strings.HasSuffix(path, TaskPath) {
		return "uuid"
	}
	switch path {
	case "/offersets/:uuid", "/sessions/:uuid", ExplanationPath, "/sessions/:uuid/results", "/sessions/:uuid/events", "/sessions/:uuid/stdout", "/sessions/:uuid/stderr",
		"/sessions/:uuid/files", "/sessions/:uuid/files/*", ManifestPath, PackPath, LinkPath, EnterPath, ConnectBare, ConnectInside, "/executors/:uuid", "/executors/:uuid/despatch",
		"/executors/:uuid/estimates", ShellPath:
		return "uuid"
	case UsagePath, SubmissionPath, BundlePath:
		return "uuid"
	case "/history/:ref/completion", "/history/:ref/files/*", "/history/:ref/files", StagedPath, JoinShellPath:
		return "ref"
	case "/history/:ref/updates":
		if method == http.MethodPost {
			return "ref"
		}
	}
	return ""
}

// ExplanationPath is where it is told what became of a session, and why.
const ExplanationPath = "/sessions/:uuid/explanation"

// UsagePath has what a session has used over time.
const UsagePath = "/sessions/:uuid/usage"

// SubmissionPath is where its owner reads how a session was submitted.
const SubmissionPath = "/sessions/:uuid/submission"

// Where the results of a session are to be had as a tree.
const (
	ManifestPath = "/sessions/:uuid/manifest"
	PackPath     = "/sessions/:uuid/pack"
)

// TaskPath ends the paths at which GA4GH's clients find a session that is a task.
const TaskPath = "/tasks/:uuid"

// StagedPath is where executors read what users have sent for their sessions.
const StagedPath = "/history/:ref/data/*"

// Peers are the other nodes: how this one asks them on behalf of those who ask it,
// and finds out on whose behalf they ask.
type Peers interface {
	Authorizer
	// Owner is the node that answers for what bears its tag, if there is one.
	Owner(tag identity.Tag) (node identity.NodeName, known bool)
	// RoundTrip sends a request to the node that its URL names as the host.
	RoundTrip(r *http.Request) (*http.Response, error)
	// Delegated is on whose behalf a node makes a request, and by way of which nodes,
	// itself the last. Errors wrap delegation.ErrRefused or ErrTooMany.
	Delegated(r *http.Request) (identity.Subject, []identity.NodeName, error)
}

// Authorizer says in a request to another node on whose behalf it is made. The
// error may wrap delegation.ErrLoop or ErrExpired.
type Authorizer interface {
	Authorize(ctx context.Context, r *http.Request, caller identity.Caller, to identity.NodeName) error
}

// pieces lends the buffers by which answers of other nodes are copied, as
// httputil.BufferPool wants it.
type pieces struct{ pool sync.Pool }

const pieceBytes = 32 << 10 // as net/http's proxy has it

// Get is described at httputil.BufferPool.
func (p *pieces) Get() []byte {
	if piece, ok := p.pool.Get().(*[pieceBytes]byte); ok {
		return piece[:]
	}
	return new([pieceBytes]byte)[:]
}

// Put is described at httputil.BufferPool.
func (p *pieces) Put(piece []byte) { p.pool.Put((*[pieceBytes]byte)(piece)) }
