package issuer

import (
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"time"
)

// Options are what an issuer is made of.
type Options struct {
	// Dir is the directory for all that must survive; it is made if it isn't there.
	Dir string
	Identity
	// Algorithm is that of the first key; "" is ES256.
	Algorithm Algorithm
	// Imitate is the product whose habits it has; "": none.
	Imitate Product
	// Clients are the programs that may ask. None: the public client "starling".
	Clients []Client
	// Users are those that can log in. None: whoever types a name.
	Users []User
	// Lifetime is that of an access token; 0 is an hour.
	Lifetime time.Duration
	// SessionIdle and SessionMax are Keycloak's limits of a login's session; 0 is 30 days. SessionMax is also the lifetime
	// of IAM's refresh tokens.
	SessionIdle, SessionMax time.Duration
	// Forbids reports whether a user may not have a scope, as by IAM's scope policies or Keycloak's roles. May be nil.
	Forbids func(user, scope string) bool
	// MustSign reports whether IAM waits for a user to sign its acceptable use policy. May be nil.
	MustSign func(user string) bool
	// Now tells the time.
	Now func() time.Time
	// Logger is told of what an operator should know; nil: nobody is.
	Logger *slog.Logger
}

// User is somebody who can log in.
type User struct {
	Name   string   `json:"name"`
	Groups []string `json:"groups,omitempty"`
}

func (u User) validate() error { return Grant{User: u.Name, Groups: u.Groups}.validate() }

// Server is an issuer, to be served at its URL. It is safe for concurrent use.
type Server struct {
	Options
	dir     *Directory
	host    string
	store   *store
	clients map[string]Client
	devices devices
	codes   codes
	mux     *http.ServeMux
	origins *http.CrossOriginProtection
}

// New returns an issuer with what is in its directory. Close ends it.
func New(o Options) (*Server, error) {
	if o.Profile == "" {
		o.Profile = ProfileWLCG
	}
	if o.Algorithm == "" {
		o.Algorithm = ES256
	}
	if o.Lifetime == 0 {
		o.Lifetime = time.Hour
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Lifetime < time.Second || o.Lifetime > MaxLifetime {
		return nil, fmt.Errorf("lifetime %s of tokens is not between a second and %s", o.Lifetime, MaxLifetime)
	}
	if err := o.Imitate.validate(); err != nil {
		return nil, err
	}
	for _, u := range o.Users {
		if err := u.validate(); err != nil {
			return nil, fmt.Errorf("user %.40q: %w", u.Name, err)
		}
	}
	dir, err := MakeDirectory(o.Dir, o.Identity, o.Algorithm, o.Now)
	if err != nil {
		return nil, err
	}
	admin, err := ReadSecret(filepath.Join(o.Dir, SecretFile))
	if err != nil {
		return nil, err
	}
	clients, err := newClients(o.Clients, admin)
	if err != nil {
		return nil, err
	}
	kept, err := openStore(o.Dir, o.Now)
	if err != nil {
		return nil, err
	}
	at, _ := url.Parse(o.URL) // it was checked
	s := &Server{
		Options: o, dir: dir, host: at.Host, store: kept, clients: clients, devices: devices{now: o.Now}, codes: codes{now: o.Now},
		mux: http.NewServeMux(), origins: http.NewCrossOriginProtection(),
	}
	s.routes()
	return s, nil
}

// Close ends the issuer.
func (s *Server) Close() error { return s.store.db.Close() }

// The paths of an issuer.
const (
	discoveryPath  = "/.well-known/openid-configuration"
	discoveryPath2 = "/.well-known/oauth-authorization-server" // RFC 8414
	keysPath       = "/jwks"
	tokenPath      = "/token"
	authorizePath  = "/authorize"
	codePath       = "/devicecode"
	pagePath       = "/device"
	introspectPath = "/introspect"
	revokePath     = "/revoke"
	userInfoPath   = "/userinfo"
)

func (s *Server) routes() {
	s.mux.HandleFunc("GET "+discoveryPath, s.discover)
	s.mux.HandleFunc("GET "+discoveryPath2, s.discover)
	s.mux.HandleFunc("GET "+keysPath, s.keys)
	s.mux.HandleFunc("GET "+pagePath, s.showPage)
	s.mux.HandleFunc("POST "+pagePath, s.takePage)
	s.mux.HandleFunc("GET "+authorizePath, s.authorize)
	s.mux.HandleFunc("POST "+authorizePath, s.takeAuthorization)
	s.mux.HandleFunc("POST "+tokenPath, s.form(s.token))
	s.mux.HandleFunc("POST "+codePath, s.form(s.deviceCode))
	s.mux.HandleFunc("POST "+introspectPath, s.form(s.introspect))
	s.mux.HandleFunc("POST "+revokePath, s.form(s.revoke))
	if s.Imitate == IAM {
		s.mux.HandleFunc("GET "+userInfoPath, s.userInfo)
	}
}

// maxBody bounds what is posted, in bytes.
const maxBody = 64 << 10

// ServeHTTP implements http.Handler. It asks for the issuer's own host, so that no page of
// another name that leads here (DNS rebinding) reads an answer, and refuses what a page of
// another origin sends: whoever gets an answer can have a token for any name. Only pages of this
// machine, as development nodes have them, ask for the tokens of their users.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	if !strings.EqualFold(r.Host, s.host) && !(loopback(r.Host) && loopback(s.host)) {
		s.fail(w, r, refuse(http.StatusMisdirectedRequest, "invalid_request", "this is the issuer %s, and not what was asked for", s.URL))
		return
	}
	isForPages := r.URL.Path == tokenPath || r.URL.Path == revokePath // to log in and out
	if page, err := url.Parse(r.Header.Get("Origin")); err == nil && isForPages && here(page) {
		w.Header().Set("Access-Control-Allow-Origin", r.Header.Get("Origin"))
	} else if err := s.origins.Check(r); err != nil {
		s.fail(w, r, refuse(http.StatusForbidden, "invalid_request", "the request comes from a page of another site"))
		return
	}
	r.Body = http.MaxBytesReader(w, r.Body, maxBody)
	s.mux.ServeHTTP(w, r)
}

func loopback(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	ip := net.ParseIP(strings.Trim(host, "[]"))
	return strings.EqualFold(host, "localhost") || ip != nil && ip.IsLoopback()
}
