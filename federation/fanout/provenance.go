package fanout

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"starling/federation/identity"
)

// Bounds of a node's answer. The time leaves room to ask another node for its copy.
const (
	maxProvenance     = 64 << 20 // bytes
	provenanceTimeout = 10 * time.Second
)

// Provenance asks another node for up to limit jobs of a session's lineage, and returns the answer in JSON.
func (p *Peers) Provenance(ctx context.Context, caller identity.Caller, node identity.NodeName, id identity.UUID, limit int) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, provenanceTimeout)
	defer cancel()
	status, body, err := p.call(ctx, caller, node, call{
		method: http.MethodGet, path: fmt.Sprintf("/sessions/%s/provenance?local=%d", id, limit), route: "/sessions/:uuid/provenance", most: maxProvenance,
	})
	if err == nil && status != http.StatusOK {
		return nil, refusal(status, body)
	}
	return body, err
}
