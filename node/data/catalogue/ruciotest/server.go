// Package ruciotest is a Rucio with its storage elements, for tests and demonstrations. It keeps its
// catalogue in memory, and serves files from wherever their readers have them. Rules make copies as
// time goes by, which is whoever's who has made the server.
//
// It answers as Rucio 38.6 does with the generic policy and schema. The account root is the administrator.
package ruciotest

import (
	"encoding/json"
	"net/http"
	"strings"
	"sync"
	"time"
)

// Server is the stand-in. Its fields are set before it serves.
type Server struct {
	Now func() time.Time
	// Copying is how long a rule takes for a file.
	Copying time.Duration
	// Account says whose a token is, and whether it is for Rucio or for the storage element that is
	// named; empty: it isn't good there. Nil: everybody is root.
	Account func(token, element string) string

	mu       sync.Mutex
	traps    Traps
	mux      *http.ServeMux
	elements map[string]*Element
	files    map[ID]*File
	datasets map[ID][]ID       // and containers
	closed   map[ID]bool       // datasets
	scopes   map[string]string // and their owners
	rules    []*rule
	made     int // rules, to name them
	disk     map[string]object
}

// ID identifies data.
type ID struct {
	Scope string `json:"scope"`
	Name  string `json:"name"`
}

// Traps are what real servers do to their clients.
type Traps struct {
	// BreakOff is after how many lines an answer ends in the middle of one, and Quietly that HTTP
	// doesn't tell; 0: it doesn't.
	BreakOff int
	Quietly  bool
	// Endless repeats the first file for ever.
	Endless bool
	// Encoded wants the slashes of names as %2F in paths.
	Encoded bool
	// Overloaded answers nothing but 503.
	Overloaded bool
	// Stuck keeps rules from making copies, and Suspended from trying again.
	Stuck, Suspended bool
	// Directories must be made before a file is written, and Overwrite isn't possible.
	Directories, Once bool
	// Lossy is how many of the next files that are written lose their last byte.
	Lossy int
	// Redirect puts a redirector in front of the storage elements.
	Redirect bool
	// Unauthorized is how many of the next requests have their good token refused.
	Unauthorized int
}

// New makes a server without files. Its clock is the machine's.
func New() *Server {
	s := &Server{Now: time.Now, elements: map[string]*Element{}, files: map[ID]*File{}, datasets: map[ID][]ID{}, closed: map[ID]bool{}, scopes: map[string]string{}, disk: map[string]object{}}
	s.mux = http.NewServeMux()
	for pattern, handle := range map[string]func(http.ResponseWriter, *http.Request, string) error{
		"GET /accounts/whoami":                       s.whoami,
		"GET /accounts/{account}/attr/":              s.attributes,
		"GET /accounts/{account}/limits/local/{rse}": s.limit,
		"GET /rses/{rse}/attr/":                      s.elementAttributes,
		"POST /replicas/list":                        s.list,
		"POST /replicas":                             s.register,
		"POST /dids/{scope}/":                        s.collect,
		"POST /dids/bulkmeta":                        s.metadata,
		"POST /dids/attachments":                     s.attach,
		"GET /dids/{scope}/":                         s.describe,
		"POST /rules/":                               s.demand,
		"GET /rules/{id}":                            s.look,
		"PUT /rules/{id}":                            s.renew,
		"DELETE /rules/{id}":                         s.release,
		"GET /rses/{rse}":                            s.element,
		"GET /rses/{rse}/lfns2pfns":                  s.place,
	} {
		s.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) { s.serve(w, r, handle) })
	}
	return s
}

// Set springs traps, and disarms all others.
func (s *Server) Set(traps Traps) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.traps = traps
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if strings.HasPrefix(r.URL.Path, storage) {
		s.serveStorage(w, r)
		return
	}
	s.mux.ServeHTTP(w, r)
}

// failure is an error as Rucio tells it.
type failure struct {
	status    int
	kind, why string
}

func (f *failure) Error() string { return f.kind + ": " + f.why }

func (s *Server) serve(w http.ResponseWriter, r *http.Request, handle func(http.ResponseWriter, *http.Request, string) error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	account, err := s.login(r)
	if err == nil {
		s.advance()
		err = handle(w, r, account)
	}
	if err == nil {
		return
	}
	told, ok := err.(*failure)
	if !ok {
		told = &failure{http.StatusBadRequest, "ValueError", err.Error()}
	}
	short := told.why
	if len(short) > 125 {
		short = short[:125] + "..."
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("ExceptionClass", told.kind)
	w.Header().Set("ExceptionMessage", strings.ReplaceAll(short, "\n", " "))
	w.WriteHeader(told.status)
	_ = json.NewEncoder(w).Encode(map[string]string{"ExceptionClass": told.kind, "ExceptionMessage": told.why})
}

func (s *Server) login(r *http.Request) (string, error) {
	if s.traps.Overloaded {
		return "", &failure{http.StatusServiceUnavailable, "DatabaseException", "Currently there are too many requests for the Rucio servers to handle. Please try again in a few minutes."}
	}
	if s.Account == nil {
		return root, nil
	}
	token := r.Header.Get("X-Rucio-Auth-Token")
	if token == "" {
		return "", &failure{http.StatusBadRequest, "ValueError", "Token must be set."}
	}
	if s.traps.Unauthorized > 0 {
		s.traps.Unauthorized--
	} else if account := s.Account(token, ""); account != "" {
		return account, nil
	}
	return "", &failure{http.StatusUnauthorized, "CannotAuthenticate", "Cannot authenticate with given credentials"}
}

// answer writes a document.
func answer(w http.ResponseWriter, status int, document any) error {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	return json.NewEncoder(w).Encode(document)
}

// read reads the body of a request.
func read(r *http.Request, into any) error { return json.NewDecoder(r.Body).Decode(into) }
