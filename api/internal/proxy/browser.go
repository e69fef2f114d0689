package proxy

import (
	"net/http"

	"starling/api/internal/web"
)

// RefuseBrowser keeps all web pages away from shells. A WebSocket isn't bound by the same-origin
// policy, a development node needs no token, and the pages of jobs may share the node's origin.
// Browsers send Origin with every WebSocket, and no script can remove it.
func RefuseBrowser(v *web.Context) error {
	if h := v.Request().Header; len(h["Origin"]) == 0 && len(h["Sec-Fetch-Site"]) == 0 {
		return nil
	}
	return &web.Fault{Status: http.StatusForbidden, Code: "cross-site", Field: "Origin", Detail: "web pages can't open a shell; use `starling shell`"}
}
