package wes

import (
	"context"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"

	"starling/api/cost"
	"starling/api/despatch"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/broker/sessions"
	"starling/node/controller/staging"
)

// Base is the path below which clients look for the service.
const Base = "/ga4gh/wes/v1"

// Handlers answer the standard's operations.
type Handlers struct {
	Broker  Broker
	Engines Engines
	Node    identity.NodeName
	// Version is the program's.
	Version string
	// Login says, in a sentence or two, where to get a token.
	Login func() string
}

// Broker is what this package asks of nodes. Sessions, what they print and their files are to
// be had wherever they are.
type Broker interface {
	Direct(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest, notices []ivoa.Notice, key string, how offers.Asking) (*ivoa.Session, error)
	Session(ctx context.Context, caller identity.Caller, id identity.UUID) (*ivoa.Session, error)
	Update(ctx context.Context, caller identity.Caller, id identity.UUID, update ivoa.Update, key string) (*ivoa.Session, error)
	Sessions(ctx context.Context, caller identity.Caller, filter sessions.SessionFilter, cursor string, limit int) (sessions.SessionPage, error)
	Cost(ctx context.Context, caller identity.Caller, job *ivoa.Session) cost.Cost
	// Printed is the beginning of a session's standard output, of so many bytes at most.
	Printed(ctx context.Context, caller identity.Caller, id identity.UUID, most int64) ([]byte, error)
	// Listed are the files that a session has written.
	Listed(ctx context.Context, caller identity.Caller, id identity.UUID) ([]web.ListedFile, error)
	RoomFor(caller identity.Caller) (staging.Room, error)
	Send(caller identity.Caller, piece despatch.Piece, body io.Reader) (despatch.Received, error)
	Sent(caller identity.Caller, sha256 string) (*os.File, error)
	Inputs(caller identity.Caller) *staging.Inputs
}

// Engines lists the workflow engines that the node's executors have registered.
type Engines func() []despatch.Engine

// usable are those that work.
func (list Engines) usable() []despatch.Engine {
	if list == nil {
		return nil
	}
	return slices.DeleteFunc(list(), func(e despatch.Engine) bool { return e.Unusable != "" })
}

// Route is one operation of the service.
type Route struct {
	Method, Path string
	Handle       func(*web.Context) error
}

// InfoPath and LoginPath are for everybody: who has no token yet finds there how to get one.
const (
	InfoPath  = Base + "/service-info"
	LoginPath = Base + "/login"
)

// Routes are the operations.
func (h *Handlers) Routes() []Route {
	const run = Base + "/runs/:run"
	return []Route{
		{http.MethodGet, InfoPath, h.info},
		{http.MethodGet, LoginPath, h.login},
		{http.MethodGet, Base + "/runs", h.list},
		{http.MethodPost, Base + "/runs", h.start},
		{http.MethodGet, run, h.log},
		{http.MethodGet, run + "/status", h.status},
		{http.MethodPost, run + "/cancel", h.cancel},
		{http.MethodGet, run + "/tasks", h.tasks},
		{http.MethodGet, run + "/tasks/:task", h.task},
	}
}

// Serves reports whether the path of a request is one of the service's, or is meant to be.
func Serves(path string) bool { return strings.HasPrefix(path, Base+"/") }

// ErrorMembers are those by which the standard's clients know an error.
func ErrorMembers(f *web.Fault) map[string]any {
	detail := f.Detail
	if f.Field != "" {
		detail = f.Field + ": " + detail
	}
	return map[string]any{"msg": detail, "status_code": f.Status}
}
