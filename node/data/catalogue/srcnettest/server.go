// Package srcnettest stands in for SRCNet's services of data management and authentication, for tests
// and demonstrations. What they know of data is that of a Rucio of package ruciotest.
package srcnettest

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"starling/node/data/catalogue/ruciotest"
)

// The paths below which the services are.
const (
	Data  = "/data-management/api/v1"
	Login = "/authn/api/v1"
)

// Server is the stand-in. Its fields are set before it serves.
type Server struct {
	Rucio *ruciotest.Server
	Now   func() time.Time
	// Staging is how long a job takes.
	Staging time.Duration
	// User is who confirms logins.
	User string
	// Accepts judges the tokens for data management that another issuer has given; nil: there is none.
	Accepts func(token string) bool

	mu     sync.Mutex
	traps  Traps
	mux    *http.ServeMux
	jobs   map[string]job
	grants map[string]grant // by access token and by refresh token
	asked  map[string]int   // how often for the tokens of a login, by its code
	made   int              // jobs, codes and tokens, to name them
}

// Traps are what the real services do to their clients.
type Traps struct {
	// Nearest fails to find out which copies are near.
	Nearest bool
	// Failing ends jobs without success, and Worded says it as another status instead of a state.
	Failing, Worded bool
	// Unsized has no sizes and checksums.
	Unsized bool
	// Unanswered is the name of a file whose metadata fail.
	Unanswered string
}

type job struct {
	data  []item
	to    string
	began time.Time
}

// New makes a server beside a Rucio, which takes its tokens from now on.
func New(rucio *ruciotest.Server) *Server {
	s := &Server{Rucio: rucio, Now: rucio.Now, User: "ada", jobs: map[string]job{}, grants: map[string]grant{}, asked: map[string]int{}, mux: http.NewServeMux()}
	rucio.Account = s.account
	for pattern, handle := range map[string]func(http.ResponseWriter, *http.Request) error{
		"GET " + Login + "/login/device":              s.device,
		"GET " + Login + "/token":                     s.token,
		"GET " + Login + "/token/exchange/{service}":  s.exchange,
		"GET " + Login + "/refresh":                   s.refresh,
		"GET " + Data + "/data/locate/{ns}/":          s.guard(s.locate),
		"GET " + Data + "/data/download/{area}/{ns}/": s.guard(s.download),
		"GET " + Data + "/metadata/{ns}/":             s.guard(s.metadata),
		"POST " + Data + "/data/stage":                s.guard(s.stage),
		"GET " + Data + "/data/stage/{job}":           s.guard(s.look),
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

// ServeHTTP implements http.Handler. Paths that aren't of its services are Rucio's.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if strings.HasPrefix(r.URL.Path, Data) || strings.HasPrefix(r.URL.Path, Login) {
		s.mux.ServeHTTP(w, r)
		return
	}
	s.Rucio.ServeHTTP(w, r)
}

// Area is the UUID of the storage area that a storage element is.
func Area(element string) string {
	sum := sha256.Sum256([]byte(element))
	return fmt.Sprintf("%x-%x-%x-%x-%x", sum[:4], sum[4:6], sum[6:8], sum[8:10], sum[10:16])
}

// failure is an error as the services tell it.
type failure struct {
	status int
	detail any
}

func (f *failure) Error() string { return fmt.Sprint(f.detail) }

func (s *Server) serve(w http.ResponseWriter, r *http.Request, handle func(http.ResponseWriter, *http.Request) error) {
	err := handle(w, r)
	if err == nil {
		return
	}
	told, ok := err.(*failure)
	if !ok {
		told = &failure{http.StatusBadRequest, err.Error()}
	}
	_ = answer(w, told.status, map[string]any{"detail": told.detail})
}

func answer(w http.ResponseWriter, status int, document any) error {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	return json.NewEncoder(w).Encode(document)
}
