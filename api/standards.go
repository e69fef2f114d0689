package api

import (
	"strings"

	"starling/api/internal/web"
	"starling/api/jobs"
	"starling/api/tes"
	"starling/api/wes"
)

// standards are the paths of GA4GH's services and of SRCNet's jobs API, which their own documents describe.
func standards(s *Server) (all []route) {
	rules := facadeRules()
	for _, r := range s.tasks.Routes() {
		all = append(all, route{r.Method, r.Path, rules[endpoint{r.Method, r.Path}], r.Handle})
	}
	for _, r := range s.workflows.Routes() {
		all = append(all, route{r.Method, r.Path, rules[endpoint{r.Method, r.Path}], r.Handle})
	}
	srcnet := &jobs.Handlers{Broker: anywhere{s.Broker, s}, Stores: s.Stores, Charge: chargeTo}
	for _, r := range srcnet.Routes() {
		all = append(all, route{r.Method, r.Path, rules[endpoint{r.Method, r.Path}], r.Handle})
	}
	return all
}

// taskService is GA4GH's task execution service.
func taskService(s *Server) *tes.Handlers {
	return &tes.Handlers{Broker: s.Broker, Stores: s.Stores, Node: s.Node, Version: s.Version, Charge: chargeTo}
}

// workflowService is GA4GH's workflow execution service.
func workflowService(s *Server) *wes.Handlers {
	return &wes.Handlers{Broker: anywhere{s.Broker, s}, Engines: s.Engines, Node: s.Node, Version: s.Version, Login: s.howToLogIn}
}

// howToLogIn says to people how to get a token.
func (s *Server) howToLogIn() string {
	if s.Dev {
		return "This is a development node, which needs no token.\n"
	}
	var b strings.Builder
	b.WriteString("Log in with\n\n    starling login --node " + s.BaseURL + "\n\nor get a token from\n\n")
	for _, i := range s.shown.Load().issuers {
		b.WriteString("    " + i.URL + "\n")
	}
	b.WriteString("\nand send it with each request:\n\n    Authorization: Bearer TOKEN\n")
	return b.String()
}

// adaptTo has a request of another standard's client understood, and refused, as that expects.
func adaptTo(v *web.Context) {
	switch {
	case tes.Serves(v.Path()):
		tes.Prepare(v)
	case wes.Serves(v.Request().URL.Path):
		v.Also = wes.ErrorMembers
	case jobs.Serves(v.Path()):
		jobs.Prepare(v)
	}
}
