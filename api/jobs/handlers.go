package jobs

import (
	"context"
	"net/http"
	"strings"

	"starling/accounting"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/broker/sessions"
	"starling/node/record"
)

// Handlers answer the API's operations.
type Handlers struct {
	Broker Broker
	Stores Stores // nil: there are none
	// Charge has a proposal pay for a request, if its sender may.
	Charge func(v *web.Context, proposal string) error
}

// Broker is what this package needs of a node. Sessions may be at any site.
type Broker interface {
	Direct(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest, notices []ivoa.Notice, key string, how offers.Asking) (*ivoa.Session, error)
	OfferSet(ctx context.Context, caller identity.Caller, id identity.UUID) (*ivoa.OfferSet, error)
	Session(ctx context.Context, caller identity.Caller, id identity.UUID) (*ivoa.Session, error)
	Update(ctx context.Context, caller identity.Caller, id identity.UUID, update ivoa.Update, key string) (*ivoa.Session, error)
	Sessions(ctx context.Context, caller identity.Caller, filter sessions.SessionFilter, cursor string, limit int) (sessions.SessionPage, error)
	History(ctx context.Context, caller identity.Caller, how *record.Look, filter accounting.HistoryFilter, cursor accounting.Cursor, limit int) ([]accounting.HistoryEntry, accounting.Cursor, error)
	// Tail returns the last bytes of a session's "stdout" or "stderr".
	Tail(ctx context.Context, caller identity.Caller, id identity.UUID, stream string, bytes int64) ([]byte, error)
}

// Stores translates a path or URL that a client knows into a location that every node knows.
type Stores interface {
	Find(caller identity.Caller, url ivoa.Location) (ivoa.Location, error)
}

const base = "/v1/jobs"

// Route is one operation of the API.
type Route struct {
	Method, Path string
	Handle       func(*web.Context) error
}

// Routes are the API's operations.
func (h *Handlers) Routes() []Route {
	return []Route{
		{http.MethodPost, base, h.submit},
		{http.MethodGet, base, h.list},
		{http.MethodGet, base + "/:job", h.status},
		{http.MethodGet, base + "/:job/logs", h.logs},
		{http.MethodPost, base + "/:job/cancel", h.cancel},
	}
}

// Serves reports whether a path is one of the API's.
func Serves(path string) bool { return path == base || strings.HasPrefix(path, base+"/") }

// Prepare has errors sent as plain JSON. The clients read "detail", which every problem document has.
func Prepare(v *web.Context) {
	v.Also = func(*web.Fault) map[string]any { return nil }
}
