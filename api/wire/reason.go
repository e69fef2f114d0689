package wire

import (
	"fmt"
	"net/http"
	"net/url"

	"starling/federation/text"
)

// ReasonHeader says, percent-encoded, why a job is cancelled or held.
const ReasonHeader = "Starling-Reason"

// maxReason bounds that reason, in bytes: the record keeps it.
const maxReason = 200

// SetReason adds a reason to a request, unless it is empty.
func SetReason(header http.Header, reason string) {
	if reason != "" {
		header.Set(ReasonHeader, url.PathEscape(reason))
	}
}

// ReadReason returns the reason of a request, or "".
func ReadReason(header http.Header) (string, error) {
	reason, err := url.PathUnescape(header.Get(ReasonHeader))
	if err != nil {
		return "", fmt.Errorf("the reason isn't percent-encoded: %w", err)
	}
	if len(reason) > maxReason {
		return "", fmt.Errorf("the reason has %d bytes; shorten it to %d", len(reason), maxReason)
	}
	return text.Line(reason, maxReason), nil
}
