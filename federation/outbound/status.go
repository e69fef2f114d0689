package outbound

import "net/http"

// Temporary reports whether a request that was answered with a status may succeed when it is repeated. A protocol that
// differs says so where it calls this.
func Temporary(status int) bool {
	switch status {
	case http.StatusRequestTimeout, http.StatusTooEarly, http.StatusTooManyRequests:
		return true
	case http.StatusNotImplemented, http.StatusHTTPVersionNotSupported, http.StatusLoopDetected, http.StatusNotExtended:
		return false
	}
	return status >= http.StatusInternalServerError
}
