package outbound

import (
	"fmt"
	"net/http"
	"strings"
)

// statusClientClosedRequest is how nginx and Traefik report a request that has broken off, also by their own timeout.
const statusClientClosedRequest = 499

// Temporary reports whether a request that was answered with a status may succeed when it is repeated. A protocol that
// differs says so where it calls this.
func Temporary(status int) bool {
	switch status {
	case http.StatusRequestTimeout, http.StatusTooEarly, http.StatusTooManyRequests, statusClientClosedRequest:
		return true
	case http.StatusNotImplemented, http.StatusHTTPVersionNotSupported, http.StatusLoopDetected, http.StatusNotExtended:
		return false
	}
	return status >= http.StatusInternalServerError
}

// FromProxy reports whether a proxy has answered with an error in the place of a node. A node's own errors are JSON,
// or have its trace.
func FromProxy(answer *http.Response) bool {
	return answer.StatusCode >= http.StatusBadRequest &&
		!strings.Contains(answer.Header.Get("Content-Type"), "json") && answer.Header.Get("Starling-Trace") == ""
}

// ProxyFailure words an error of the proxy in front of a node.
func ProxyFailure(status int) string {
	answered := strings.TrimSpace(fmt.Sprintf("the proxy in front of the node answered %d %s", status, http.StatusText(status)))
	switch status {
	case http.StatusRequestEntityTooLarge:
		return answered + "; the site's operator must lift its limit on uploads (starling health --proxy)"
	case statusClientClosedRequest:
		return answered + ": it has cut the request off"
	}
	return answered
}
