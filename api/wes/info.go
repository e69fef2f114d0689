package wes

import (
	"context"
	"net/http"
	"slices"

	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/sessions"
	"starling/node/workflow"
)

// serviceInfo is what the service says of itself.
type serviceInfo struct {
	ID           string       `json:"id"`
	Name         string       `json:"name"`
	Type         serviceType  `json:"type"`
	Description  string       `json:"description"`
	Organization organization `json:"organization"`
	Version      string       `json:"version"`

	Types      map[string]typeVersions   `json:"workflow_type_versions"`
	Supported  []string                  `json:"supported_wes_versions"`
	Protocols  []string                  `json:"supported_filesystem_protocols"`
	Engines    map[string]engineVersions `json:"workflow_engine_versions"`
	Parameters []engineParameter         `json:"default_workflow_engine_parameters"`
	States     map[State]int             `json:"system_state_counts"`
	Login      string                    `json:"auth_instructions_url"`
	Tags       map[string]string         `json:"tags"`
}

type serviceType struct {
	Group    string `json:"group"`
	Artifact string `json:"artifact"`
	Version  string `json:"version"`
}

type organization struct {
	Name string `json:"name"`
	URL  string `json:"url"`
}

type typeVersions struct {
	Versions []string `json:"workflow_type_version"`
}

type engineVersions struct {
	Versions []string `json:"workflow_engine_version"`
}

// engineParameter is a parameter that an engine has without being told. None is known.
type engineParameter struct {
	Name    string `json:"name"`
	Type    string `json:"type"`
	Default string `json:"default_value"`
}

// info answers GET /service-info. The states are those of the caller's runs: nobody
// learns what others do.
func (h *Handlers) info(v *web.Context) error {
	info := serviceInfo{
		ID: "starling." + string(h.Node) + ".wes", Name: string(h.Node), Type: serviceType{"org.ga4gh", "wes", "1.1.0"},
		Description:  "Runs workflows whose steps run where that is best, here or at other sites of the federation",
		Organization: organization{string(h.Node), v.Base}, Version: h.Version,
		Types: map[string]typeVersions{}, Supported: []string{"1.0.0", "1.1.0"}, Protocols: []string{"http", "https"},
		Engines: map[string]engineVersions{}, Parameters: []engineParameter{}, States: map[State]int{},
		Login: v.Absolute(LoginPath), Tags: map[string]string{},
	}
	ctx := v.Request().Context()
	for _, registered := range h.Engines.usable() {
		e := workflow.Of(registered)
		kind := info.Types[e.Type]
		kind.Versions = append(kind.Versions, e.Versions...)
		slices.Sort(kind.Versions)
		info.Types[e.Type] = typeVersions{slices.Compact(kind.Versions)}
		releases := append([]string{registered.Release}, info.Engines[e.Name].Versions...)
		slices.Sort(releases)
		info.Engines[e.Name] = engineVersions{slices.DeleteFunc(slices.Compact(releases), func(v string) bool { return v == "" })}
	}
	if v.Caller.User != "" {
		if err := h.count(ctx, v.Caller, info.States); err != nil {
			return err
		}
	}
	return v.AnswerJSON(http.StatusOK, info)
}

// count counts all runs of a caller by their states. Only the sites' indexes are read.
func (h *Handlers) count(ctx context.Context, caller identity.Caller, states map[State]int) error {
	wanted := sessions.SessionFilter{Kind: ivoa.KindWorkflow, Phases: accepted, Brief: true}
	for cursor := ""; ; {
		page, err := h.Broker.Sessions(ctx, caller, wanted, cursor, mostPage)
		if err != nil {
			return err
		}
		for _, session := range page.Sessions {
			states[stateOf(session)]++
		}
		if page.Cursor == "" || page.Cursor == cursor {
			return nil
		}
		cursor = page.Cursor
	}
}

// login answers GET /login: for people, how to get a token and what to do with it.
func (h *Handlers) login(v *web.Context) error {
	return v.Send(http.StatusOK, web.PlainText, []byte(h.Login()))
}
