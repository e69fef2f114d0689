package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
)

// RunOutputs are the results of a workflow that has ended.
type RunOutputs struct {
	// Values stay text, so that no number is rounded. Of files they say where these are.
	Values map[string]json.RawMessage `json:"outputs"`
	// Incomplete says why values are missing; "": none is.
	Incomplete string `json:"outputs_incomplete"`
}

// WorkflowOutputs returns the results of a workflow.
func (c *Client) WorkflowOutputs(ctx context.Context, id string) (outputs RunOutputs, err error) {
	err = c.read(ctx, call{method: http.MethodGet, path: "/ga4gh/wes/v1/runs/" + url.PathEscape(id)}, &outputs)
	return outputs, err
}
