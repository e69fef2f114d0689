package fanout

import (
	"context"
	"net/http"

	"starling/api/ivoa"
	"starling/federation/identity"
)

// maxSubmission bounds a request with the files of all its runs, in bytes.
const maxSubmission = 16<<20 + ivoa.MaxItemListBytes

// Submission asks another node how a session of the caller's was submitted, and returns the answer in JSON.
// With copied, it asks for the second copy that the node keeps.
func (p *Peers) Submission(ctx context.Context, caller identity.Caller, node identity.NodeName, id identity.UUID, copied bool) ([]byte, error) {
	path := "/sessions/" + id.String() + "/submission"
	if copied {
		path += "?copy=true"
	}
	status, body, err := p.call(ctx, caller, node, call{
		method: http.MethodGet, path: path, route: "/sessions/:uuid/submission", most: maxSubmission,
	})
	if err == nil && status != http.StatusOK {
		return nil, refusal(status, body)
	}
	return body, err
}
