package proxy

import (
	"fmt"
	"net/http"

	"starling/api/internal/web"
)

// BundlePath has the small results and outputs of many jobs of one node.
const BundlePath = "/sessions/:uuid/bundle"

// checkBundled refuses to let a node answer for the jobs of another.
func (s *Proxy) checkBundled(v *web.Context) error {
	ids, err := web.BundledJobs(v)
	for _, id := range ids {
		if s.locate(id).Node != v.Owner {
			return &web.Fault{Status: http.StatusConflict, Code: "conflict", Detail: fmt.Sprintf("job %s is not at %s: a bundle has the jobs of one node", id, v.Owner)}
		}
	}
	return err
}
