package api

import (
	_ "embed"
	"errors"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"starling/api/internal/web"
	"starling/federation/identity"
	"starling/node"
)

// healthy answers GET /healthz: the process answers, and that is all it says.
func (s *Server) healthy(v *web.Context) error {
	return v.Send(http.StatusOK, web.PlainText, []byte("ok\n"))
}

// readiness is what GET /readyz answers.
type readiness struct {
	Answer  string   `json:"answer"`
	Drained bool     `json:"drained,omitempty"`
	Ready   bool     `json:"ready"`
	Reasons []string `json:"reasons"`
	// Messages say what isn't well, though it is no reason to send work elsewhere.
	Messages []string `json:"messages,omitempty"`
	// Planned says when no new work will begin, by an operator's order.
	Planned []string `json:"planned,omitempty"`
}

// ready answers GET /readyz: 200 while the node takes work, 503 with the
// reasons while it doesn't; and what somebody should look at.
func (s *Server) ready(v *web.Context) error {
	r := s.readiness()
	status := http.StatusOK
	if !r.Ready {
		status = http.StatusServiceUnavailable
	}
	return v.AnswerJSON(status, r)
}

// readiness is how the node is.
func (s *Server) readiness() readiness {
	wrong := s.Broker.Ready()
	if s.Streams.Stopping() {
		wrong = append(wrong, "the node is stopping")
	}
	warnings := s.Broker.Warnings()
	if s.Federation != nil {
		if err := s.Federation.Trouble(); err != nil {
			warnings = append(warnings, err.Error())
		}
	}
	if s.Warnings != nil {
		warnings = append(warnings, s.Warnings()...)
	}
	fast, slow := s.Broker.Digest()
	r := readiness{Ready: len(wrong) == 0, Drained: len(wrong) == 0 && fast.Closed, Reasons: wrong, Messages: warnings, Planned: s.Broker.Maintenance().Planned()}
	r.Answer = healthAnswer(s.Node, r, node.AvailabilityOf(fast, &slow))
	if s.Federation == nil {
		return r
	}
	if down := outage(s.Federation.Members()); down != "" {
		r.Answer, r.Messages = sentence(down)+" "+r.Answer, append([]string{down}, r.Messages...)
	}
	return r
}

// measure tells of the readiness in the metrics, too.
func (s *Server) measure(into prometheus.Registerer) error {
	return errors.Join(
		into.Register(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "starling_ready", Help: "1 while the node takes work; GET /readyz says why it doesn't.",
		}, func() float64 {
			if s.readiness().Ready {
				return 1
			}
			return 0
		})),
		into.Register(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "starling_warnings", Help: "How many messages GET /readyz has for an operator.",
		}, func() float64 { return float64(len(s.readiness().Messages)) })))
}

// ShowsMetrics reports whether a request is for the metrics. Those who read them can't always have
// their tokens made out to the node.
func ShowsMetrics(r *http.Request) bool {
	return (r.Method == http.MethodGet || r.Method == http.MethodHead) && r.URL.Path == metricsPath
}

// showMetrics answers GET /metrics in Prometheus' format.
func (s *Server) showMetrics(v *web.Context) error {
	options := promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError, MaxRequestsInFlight: 4}
	promhttp.HandlerFor(s.Gatherer, options).ServeHTTP(v.Response(), v.Request())
	return nil
}

//go:embed openapi.yaml
var openAPI []byte

// OpenAPI returns the document that describes every path of this node.
func OpenAPI() []byte { return openAPI }

// document answers GET /openapi.yaml.
func (s *Server) document(v *web.Context) error {
	return v.Send(http.StatusOK, "application/yaml", openAPI)
}

// documentAsJSON answers GET /openapi.json, where many tools look.
func (s *Server) documentAsJSON(v *web.Context) error {
	document, err := s.openAPIAsJSON()
	if err != nil {
		return err
	}
	return v.Send(http.StatusOK, web.JsonType, document)
}

// indexPage is what GET / answers: what this is, whom the node takes the caller
// for, and where things are.
type indexPage struct {
	Service  string          `json:"service"`
	Node     string          `json:"node,omitempty"`
	Version  string          `json:"version,omitempty"`
	User     string          `json:"user"`
	UserName string          `json:"userName,omitempty"`
	Roles    []identity.Role `json:"roles,omitempty"`
	Groups   []string        `json:"groups,omitempty"`
	// Proposal pays for what the caller asks; Proposals may.
	Proposal   string            `json:"proposal,omitempty"`
	Proposals  []string          `json:"proposals,omitempty"`
	Manages    []string          `json:"manages,omitempty"`
	Links      map[string]string `json:"links"`
	Alternates []string          `json:"alternates,omitempty"`
}

// index answers GET /.
func (s *Server) index(v *web.Context) error {
	if err := v.OnlyJSON(); err != nil {
		return err
	}
	links := make(map[string]string)
	for name, path := range map[string]string{
		"requests": "/requests", "sessions": "/sessions", "queue": "/queue", "shares": "/shares", "history": "/history", "accounts": "/accounts",
		"statement": "/statements", "budgets": "/budgets", "allocations": "/allocations", "executors": "/executors", "software": "/software", "nodes": "/federation/nodes",
		"capabilities": capabilitiesPath, "availability": availabilityPath, "ready": readyPath,
		"metrics": metricsPath, "openapi": documentPath,
	} {
		links[name] = v.Absolute(path)
	}
	var alternates []string
	if s.Alternates != nil {
		alternates = s.Alternates(v.Caller)
	}
	return v.AnswerJSON(http.StatusOK, indexPage{
		Service: "Starling, an IVOA execution broker", Node: string(s.Node), Version: s.Version,
		User: v.Caller.User, UserName: v.Caller.Subject.FullName, Roles: v.Caller.Roles, Groups: v.Caller.Groups,
		Proposal: v.Caller.Proposal, Proposals: v.Caller.Proposals, Manages: v.Caller.Managed, Links: links, Alternates: alternates,
	})
}
