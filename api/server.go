package api

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"

	"github.com/labstack/echo/v4"
	"sigs.k8s.io/yaml"

	"starling/api/internal/proxy"
	"starling/api/internal/web"
	"starling/api/tes"
	"starling/api/wes"
)

// Server answers HTTP requests on behalf of one broker. It owns no port and
// starts nothing: see Listener and Local.
type Server struct {
	Options
	*web.Service
	echo       *echo.Echo
	rules      map[endpoint]rule
	metrics    *metrics
	origins    *http.CrossOriginProtection
	connectors *proxy.Connectors
	proxy      *proxy.Proxy
	shown      atomic.Pointer[shown]
	records    *recordHandlers
	federation *nodeHandlers
	tasks      *tes.Handlers
	workflows  *wes.Handlers
	throttle   throttle
	ids        *web.RequestIDs
	vosi       vosi
	// openAPIAsJSON is converted when it is first asked for, which takes a tenth of a second.
	openAPIAsJSON func() ([]byte, error)
	private       bool // clients reach the node over TLS
}

// New returns a server that is ready to handle requests.
func New(o Options) (*Server, error) {
	if err := o.complete(); err != nil {
		return nil, err
	}
	s := &Server{
		Options: o,
		origins: http.NewCrossOriginProtection(),
		Service: &web.Service{
			NodeName: string(o.Node), URL: o.BaseURL, Log: o.Logger, Bodies: o.Limits.Body, Proxies: o.TrustedProxies,
			Streams: web.NewStreams(o.Limits.Streams, o.Limits.StreamsPerUser),
		},
		ids:  web.NewRequestIDs(),
		vosi: vosi{since: o.Now()},

		throttle: newThrottle(o.Limits.Rates),
	}
	s.openAPIAsJSON = sync.OnceValues(func() ([]byte, error) { return yaml.YAMLToJSON(openAPI) })
	var err error
	if s.metrics, err = newMetrics(o.Registerer, s.Streams); err != nil {
		return nil, fmt.Errorf("register the metrics of the API: %w", err)
	}
	s.Received = s.metrics.read
	if err := s.measure(o.Registerer); err != nil {
		return nil, fmt.Errorf("register the metrics of the API: %w", err)
	}
	base, _ := url.Parse(o.BaseURL) // complete has parsed it
	s.private = base.Scheme == "https"
	if err := s.origins.AddTrustedOrigin(base.Scheme + "://" + base.Host); err != nil {
		return nil, fmt.Errorf("api: base URL %q: %w", o.BaseURL, err)
	}
	s.throttle.refused = s.metrics.throttled
	s.SetIssuers(o.Issuers)
	s.connectors = &proxy.Connectors{
		Service: s.Service, Broker: o.Broker, Dev: o.Dev, Pages: proxy.Pages{Trusted: o.TrustPages},
		Connections: web.NewStreams(o.Limits.Connections, o.Limits.ConnectionsPerUser),
	}
	if o.PagesURL != "" {
		s.connectors.Pages.Own, _ = url.Parse(o.PagesURL)
	}
	s.proxy = &proxy.Proxy{
		Service: s.Service, Node: o.Node, Peers: o.Peers, Authorizer: o.Authorizer, Connectors: s.connectors, Locate: o.Locate, RequestKeeper: o.RequestKeeper,
		Broker: o.Broker, Federation: o.Federation, Patience: o.ownerPatience, Wait: o.Limits.Wait,
		Requests:   web.NewStreams(o.Limits.Passages, o.Limits.PassagesPerUser),
		GoodGrants: proxy.NewGrants(),
		Lasting:    web.NewStreams(o.Limits.Passages, o.Limits.PassagesPerUser),
	}
	s.records = &recordHandlers{Runs: o.Runs, Service: s.Service, Broker: o.Broker, Page: o.Limits.Page, Sites: otherSites{o.Peers, o.Authorizer}}
	s.federation = &nodeHandlers{
		Service: s.Service, Node: o.Node, Broker: o.Broker, Members: o.Federation, Peers: o.Peers, Authorizer: o.Authorizer,
		Pause: o.Limits.Nodes, Heartbeat: o.Limits.Heartbeat,
	}
	s.tasks, s.workflows = taskService(s), workflowService(s)
	s.echo = s.newEcho(append(s.routes(), standards(s)...))
	return s, nil
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !fromPeer(r) {
		r = s.connectors.Resolve(r)
		if page := s.shown.Load().page; page.Serves(r) && !s.connectors.Pages.At(s.HostOf(r)) { // where programs' pages would see who logs in
			page.ServeHTTP(w, r)
			return
		}
	}
	s.echo.ServeHTTP(w, r)
}

// EndStreams ends everything that would keep a connection busy for long: event
// streams, followed outputs, long polls and connections to what runs in
// sessions, here or at another node, those to come included. A server
// that is shutting down calls it first. It may be called more than once.
func (s *Server) EndStreams() {
	s.Streams.End()
	s.connectors.Connections.End()
	s.proxy.Requests.End()
}

func (s *Server) newEcho(routes []route) *echo.Echo {
	e := echo.New()
	e.HideBanner, e.HidePort = true, true
	e.Logger.SetOutput(io.Discard) // it has nothing to say that receive does not
	e.IPExtractor = web.ClientAddress(s.TrustedProxies)
	e.Use(s.allowPortals(), s.receive)
	s.rules = map[endpoint]rule{}
	for _, r := range routes {
		s.rules[endpoint{r.method, r.path}] = r.rule
		e.Add(r.method, r.path, adapt(s.guard(r)))
		if r.method == http.MethodGet {
			e.Add(http.MethodHead, r.path, adapt(s.guard(r)))
		}
	}
	return e
}

// handler is a handler of this package: it answers, or returns why it can't.
type handler func(*web.Context) error

func adapt(h handler) echo.HandlerFunc {
	return func(c echo.Context) error { return h(c.(*web.Context)) }
}
