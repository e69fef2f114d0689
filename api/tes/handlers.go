package tes

import (
	"context"
	"io"
	"net/http"
	"os"
	"strings"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/internal/proxy"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/broker/sessions"
	"starling/node/controller/staging"
	"starling/node/filestore"
	"starling/node/record"
)

// Handlers answer the standard's operations.
type Handlers struct {
	Broker Broker
	Stores Stores // nil: there are none
	Node   identity.NodeName
	// Version is the program's.
	Version string
	// Charge has a proposal pay for what a request asks, if its sender may.
	Charge func(v *web.Context, proposal string) error
	posts  posts
}

// Broker is what this package asks of a node.
type Broker interface {
	Direct(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest, notices []ivoa.Notice, key string, how offers.Asking) (*ivoa.Session, error)
	Session(ctx context.Context, caller identity.Caller, id identity.UUID) (*ivoa.Session, error)
	Update(ctx context.Context, caller identity.Caller, id identity.UUID, update ivoa.Update, key string) (*ivoa.Session, error)
	Sessions(ctx context.Context, caller identity.Caller, filter sessions.SessionFilter, cursor string, limit int) (sessions.SessionPage, error)
	History(ctx context.Context, caller identity.Caller, how *record.Look, filter accounting.HistoryFilter, cursor accounting.Cursor, limit int) ([]accounting.HistoryEntry, accounting.Cursor, error)
	HistoryEntry(ctx context.Context, caller identity.Caller, how *record.Look, ref identity.UUID) (accounting.HistoryEntry, error)
	OpenOutput(ctx context.Context, caller identity.Caller, id identity.UUID, role string, attempt ...identity.UUID) (io.ReadSeekCloser, sessions.File, error)
	Results(ctx context.Context, caller identity.Caller, id identity.UUID, attempt ...identity.UUID) (*sessions.Results, error)
	Send(caller identity.Caller, piece despatch.Piece, body io.Reader) (despatch.Received, error)
	StepRefused(run identity.Run, name, reason string)
	Inputs(caller identity.Caller) *staging.Inputs
	Sent(caller identity.Caller, sha256 string) (*os.File, error)
}

// Stores are the places at a node where users' files lie by name.
type Stores interface {
	// Find translates a URL that a client knows into a location that every node knows.
	Find(caller identity.Caller, url ivoa.Location) (ivoa.Location, error)
	// Prefixes are the beginnings of the URLs that can be translated.
	Prefixes(caller identity.Caller) []string
	// Open returns the store in which a place of this node is, for who may do there what she wants.
	Open(caller identity.Caller, at ivoa.Stored, want filestore.Access) (filestore.Store, error)
}

// Bases are the paths below which clients look for the service, in the order in which they do.
var Bases = []string{"/ga4gh/tes/v1", "/v1", ""}

// Route is one operation of the service.
type Route struct {
	Method, Path string
	Handle       func(*web.Context) error
}

// Routes are the operations, below each of the bases.
func (h *Handlers) Routes() (all []Route) {
	for _, base := range Bases {
		all = append(all,
			Route{http.MethodGet, base + "/service-info", h.info},
			Route{http.MethodGet, base + "/tasks", h.list},
			Route{http.MethodPost, base + "/tasks", h.create},
			Route{http.MethodGet, base + proxy.TaskPath, h.get},
			Route{http.MethodPost, base + proxy.TaskPath, h.cancel}, // with ":cancel" behind the task's id
		)
	}
	return all
}

// Serves reports whether a route is one of the service's.
func Serves(path string) bool {
	for _, base := range Bases {
		if rest, found := strings.CutPrefix(path, base); found {
			path = rest
			break
		}
	}
	return path == "/service-info" || path == "/tasks" || path == proxy.TaskPath
}

// What clients send that have neither user nor password: an empty pair, or "None:None" from py-tes 0.4.
const (
	noCredentials   = "Basic Og=="
	noneCredentials = "Basic Tm9uZTpOb25l"
)

// Prepare has a request understood, and refused, as clients of the standard expect.
func Prepare(v *web.Context) {
	header := v.Request().Header
	if sent := header.Get("Authorization"); sent == noCredentials || sent == noneCredentials {
		header.Del("Authorization")
	}
	v.Also = func(f *web.Fault) map[string]any {
		if f.Field == "" {
			return map[string]any{"message": f.Detail}
		}
		return map[string]any{"message": f.Field + ": " + f.Detail}
	}
}
