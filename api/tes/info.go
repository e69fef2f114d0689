package tes

import (
	"net/http"

	"starling/api/internal/proxy"
	"starling/api/internal/web"
)

// serviceInfo is what GA4GH's services say of themselves.
type serviceInfo struct {
	ID           string       `json:"id"`
	Name         string       `json:"name"`
	Type         serviceType  `json:"type"`
	Description  string       `json:"description"`
	Organization organization `json:"organization"`
	Version      string       `json:"version"`
	Storage      []string     `json:"storage"`
	Parameters   []string     `json:"tesResources_backend_parameters"`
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

// info answers GET /service-info. The storage is what the caller can read and write.
func (h *Handlers) info(v *web.Context) error {
	const description = "Runs tasks where that is best, here or at another site of the federation"
	storage := []string{}
	if h.Stores != nil {
		storage = h.Stores.Prefixes(v.Caller)
	}
	// py-tes 0.4 refuses the later members, which other clients may read here. It asks with a type for its empty body.
	if v.Path() == "/v1"+proxy.TaskPath && v.Request().Header.Get("Content-Type") != "" {
		return v.AnswerJSON(http.StatusOK, map[string]any{"name": h.Node, "doc": description, "storage": storage})
	}
	return v.AnswerJSON(http.StatusOK, serviceInfo{
		ID: "starling." + string(h.Node), Name: string(h.Node), Type: serviceType{"org.ga4gh", "tes", "1.1.0"},
		Description:  description,
		Organization: organization{string(h.Node), v.Base}, Version: h.Version,
		Storage: storage, Parameters: Parameters,
	})
}
