package api

import (
	"starling/api/internal/proxy"
	"starling/api/internal/web"
)

// expiryHeader has one warning about files of the caller that are about to expire or to be deleted.
const expiryHeader = "Starling-Expiry-Warning"

// warnOfExpiry adds the warnings to the answers that a user gets when she works with files, or submits or lists jobs.
func (s *Server) warnOfExpiry(v *web.Context) {
	switch v.Path() {
	case "/stores", proxy.StoreFilesPath, "/requests", "/direct", "/sessions":
	default:
		return
	}
	if s.Stores == nil || !v.Caller.Run.IsZero() {
		return
	}
	for _, warning := range s.Stores.ExpiryWarnings(v.Caller) {
		v.Header().Add(expiryHeader, warning)
	}
}
