package api

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"strings"

	"starling/api/internal/proxy"
	"starling/api/internal/web"
	"starling/api/shell"
	"starling/federation/identity"
)

// openShell answers GET /sessions/{uuid}/shell: a WebSocket that leads to the job's executor.
func (s *Server) openShell(v *web.Context) error {
	if err := proxy.RefuseBrowser(v); err != nil {
		return err
	}
	id, err := v.Uuid("uuid")
	if err != nil {
		return err
	}
	if err := wantWebSocket(v); err != nil {
		_, unknown := s.Broker.Session(v.Request().Context(), v.Caller, id)
		return cmp.Or(unknown, err)
	}
	connections := s.connectors.Connections
	if err := connections.Enter(v.Caller.User); err != nil {
		return err
	}
	defer connections.Leave(v.Caller.User)
	ctx, done := connections.Until(v.Request().Context())
	defer done()
	executor, stopped, err := s.Broker.OpenShell(ctx, v.Caller, id)
	if err != nil {
		return err
	}
	defer executor.Close()
	if user := acceptWebSocket(v); user != nil {
		ctx, stop := proxy.WhileOpen(ctx, stopped)
		defer stop()
		shell.Splice(ctx, user, executor)
	}
	return nil
}

// joinShell answers GET /history/{ref}/shells/{shell}: the executor's end of a shell. The
// connection outlives the request, and is openShell's to close.
func (s *Server) joinShell(v *web.Context) error {
	ref, err := v.Uuid("ref")
	if err != nil {
		return err
	}
	q := v.Query("fence")
	fence := q.Whole("fence")
	if q.Err != nil {
		return q.Err
	}
	deliver, err := s.Broker.JoinShell(v.Request().Context(), v.Caller, ref, uint64(fence), v.Param("shell"))
	if err != nil {
		return err
	}
	if err := wantWebSocket(v); err != nil {
		return err
	}
	if executor := acceptWebSocket(v); executor != nil {
		deliver(executor)
	}
	return nil
}

func wantWebSocket(v *web.Context) error {
	if r := v.Request(); r.Method == http.MethodGet && strings.EqualFold(r.Header.Get("Upgrade"), "websocket") {
		return nil
	}
	return web.Invalid("Upgrade", "a shell needs a WebSocket. If a proxy stands before this node, it must pass on the headers Upgrade and Connection")
}

// acceptWebSocket returns nil if the handshake is wrong; the request has been answered then.
func acceptWebSocket(v *web.Context) net.Conn {
	v.LiftWriteDeadline()
	conn, err := shell.Accept(&proxy.RelayWriter{PatientWriter: web.PatientWriter{Context: v}}, v.Request())
	if err != nil {
		return nil
	}
	return conn
}

// ShellOpener runs commands inside jobs for their owners.
type ShellOpener interface {
	// OpenShell returns a connection to the executor of a running job, and a channel that is closed
	// when the job is stopped or has ended.
	OpenShell(ctx context.Context, caller identity.Caller, id identity.UUID) (executor net.Conn, stopped <-chan struct{}, err error)
}
