package proxy

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"starling/api/auth"
	"starling/api/internal/web"
	"starling/federation/identity"
	"starling/node/broker/sessions"
)

// The routes to what runs in sessions.
const (
	ConnectBare     = "/sessions/:uuid/connect/:connector"
	ConnectInside   = ConnectBare + "/*"
	LinkPath        = "/sessions/:uuid/links/:connector"
	EnterPath       = LinkPath + "/:secret"
	ConnectPrefix   = "/connect/"
	ConnectHeaders  = 5 * time.Minute  // to the beginning of an answer: programs poll, too
	connectIdle     = 15 * time.Minute // notebooks say something twice a minute
	connectDial     = 5 * time.Second  // within the site
	connectMaxBytes = 64 << 10         // of an answer's header
)

// Connectors answers for what runs in this node's sessions, and lets browsers in.
type Connectors struct {
	*web.Service
	Broker Broker
	Dev    bool
	Pages  Pages
	// Connections are the requests that are being led to sessions' programs.
	Connections *web.Streams
}

// Forward leads a request to what runs in a session, under
// /sessions/{uuid}/connect/{name}/.
func (s *Connectors) Forward(v *web.Context) error {
	if v.Peer == "" { // otherwise that node has seen to it
		if err := s.CheckOrigin(v); err != nil {
			return err
		}
	}
	target, err := s.findTarget(v)
	if err != nil {
		return err
	}
	if v.Peer == "" && s.RedirectToPages(v, target.Session) {
		return nil
	}
	if target.Path != "/" && !target.Whole && climbs(rest(v)) {
		return web.Invalid("path", "it leads upwards, out of what this connector is for")
	}
	shown := s.Pages.ShownAt(v, target.Session)
	if shown.Alone && beside(target, rest(v)) {
		v.Header().Set(ProgramHeader, "1")
		v.Header().Set("Location", target.Path)
		v.Response().WriteHeader(http.StatusFound)
		return nil
	}
	if err := s.Connections.Enter(target.User); err != nil {
		return err
	}
	defer s.Connections.Leave(target.User)
	ctx, done := s.Connections.Until(v.Request().Context())
	defer done()
	ctx, stop := WhileOpen(ctx, target.Done)
	defer stop()

	r := v.Request().WithContext(ctx)
	if r.Body != nil && r.Body != http.NoBody {
		body := v.PatientBody()
		defer body.End()
		r.Body = struct {
			io.Reader
			io.Closer
		}{body, r.Body}
	}
	v.LiftWriteDeadline()
	web.ClearSecurityHeaders(v.Header())
	if v.Peer != "" {
		RestoreHeaders(v)
		v.Header().Set(ProgramHeader, "1")
	}
	if !target.Ends.IsZero() { // so that its pages can say so, as notebooks do
		v.Header().Set("Sunset", target.Ends.UTC().Format(http.TimeFormat))
	}
	Relay(&RelayWriter{web.PatientWriter{Context: v}}, r, s.route(v, target, shown), RelayLimits{
		Dial: connectDial, Headers: ConnectHeaders, Idle: connectIdle, HeaderBytes: connectMaxBytes,
	})
	if v.Relayed != nil {
		v.Header().Del(ProgramHeader)
	}
	return v.Relayed
}

// AddSlash leads to the connector's own path, so that relative links work.
func (s *Connectors) AddSlash(v *web.Context) error {
	if _, err := s.findTarget(v); err != nil {
		return err
	}
	return v.AddSlash()
}

// findTarget finds where the connector of a request leads. Where a grant let the
// request in, that is known.
func (s *Connectors) findTarget(v *web.Context) (sessions.Target, error) {
	if v.Target != nil {
		return *v.Target, nil
	}
	id, err := v.Uuid("uuid")
	if err != nil {
		return sessions.Target{}, err
	}
	return s.Broker.Connect(v.Request().Context(), v.Caller, id, v.Param("connector"))
}

// route is the way of a request to its target.
func (s *Connectors) route(v *web.Context, target sessions.Target, shown Shown) RelayRoute {
	path, instead := target.Path, ""
	if shown.Alone {
		path = "/"
		if rest(v) == "" && v.Request().Method == http.MethodGet { // it may have been told the path that it has elsewhere
			instead = Shown{}.Prefix(target.Session, target.Connector)
		}
	}
	return RelayRoute{
		Scheme: target.Scheme, To: target.To, Path: path,
		Origin: OriginOf(shown.Base), Prefix: shown.Prefix(target.Session, target.Connector), Rest: rest(v), Instead: instead, Client: ClientOf(v),
		PrivateCookie:     IsGrantCookie,
		PrivateHeader:     InternalHeader,
		Authorization:     target.Authorization,
		KeepAuthorization: v.Target != nil && !Bearer(v.Request()),
		Policy:            shown.Policy,
		Failed:            func(err error) { v.Relayed = unreachable(v, err) },
	}
}

// beside reports whether a path, of which the first slash is left out, isn't the
// connector's at its origin, or is the root of one whose pages begin elsewhere.
func beside(target sessions.Target, path string) bool {
	return !strings.HasPrefix("/"+path+"/", target.Path) && (path == "" || !target.Whole)
}

// climbs reports whether a program might take a path for one that leads upwards.
func climbs(path string) bool {
	plain, err := url.PathUnescape(path)
	for part := range strings.SplitSeq(plain, "/") {
		if name, _, _ := strings.Cut(part, ";"); name == ".." {
			return true
		}
	}
	return err != nil
}

// Bearer reports whether a request bears a token of the kind that is ours. It
// may be, so a program never sees it.
func Bearer(r *http.Request) bool {
	return slices.ContainsFunc(r.Header["Authorization"], auth.MayHoldToken)
}

// rest is the request's path below the connector's, as it was sent.
func rest(v *web.Context) string {
	parts := strings.SplitN(v.Request().URL.EscapedPath(), "/", 6) // "", sessions, uuid, connect, name, rest
	if len(parts) < 6 {
		return ""
	}
	return parts[5]
}

// unreachable is what a client hears when a program doesn't answer.
func unreachable(v *web.Context, err error) error {
	if v.Request().Context().Err() != nil {
		return err
	}
	v.Service.Log.InfoContext(v.Request().Context(), "a connector can't be reached", "request", v.ID, "error", err)
	return &web.Fault{Status: http.StatusBadGateway, Code: "unreachable", Retry: 2 * time.Second,
		Detail: "the program in the job doesn't answer; it may still be starting, or have ended. Try again, and look at the job's stderr"}
}

// RelayWriter takes what a program answers.
type RelayWriter struct{ web.PatientWriter }

// Unwrap lets net/http flush.
func (w *RelayWriter) Unwrap() http.ResponseWriter { return w.Response() }

// Hijack hands the connection over to a WebSocket, and notes that there is no
// other answer to give.
func (w *RelayWriter) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	conn, buffered, err := w.Response().Hijack()
	if err == nil {
		w.Response().Committed, w.Response().Status = true, http.StatusSwitchingProtocols
		w.Lingers = false // a deadline at the handler's end would cut the connection, which may outlive it
		conn = whole{conn}
	}
	return conn, buffered, err
}

// whole is a connection that ends as a whole: otherwise one whose client has heard the
// program's last word would last as long as the client likes.
type whole struct{ net.Conn }

// Broker says where what runs in sessions can be reached, and lets browsers
// in by links that work once.
type Broker interface {
	Connect(ctx context.Context, caller identity.Caller, id identity.UUID, name string) (sessions.Target, error)
	Link(ctx context.Context, caller identity.Caller, id identity.UUID, name string) (secret string, expires time.Time, err error)
	Enter(ctx context.Context, id identity.UUID, name, secret string) (grant string, err error)
	// ConnectGranted is Connect for who shows a grant; CodeForbidden: it is none.
	ConnectGranted(ctx context.Context, grant string, id identity.UUID, name string) (sessions.Target, error)
}
