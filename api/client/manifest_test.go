package client

import (
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
)

func TestAManifestIsReadWithAndWithoutAHeartbeat(t *testing.T) {
	const line = "f 644 - 4 - 0 a\n"
	at := ivoa.Stored{Store: "home", Path: "a"}
	for name, answer := range map[string]http.HandlerFunc{
		"with": func(w http.ResponseWriter, r *http.Request) {
			assert.Equal(t, "true", r.URL.Query().Get("heartbeat"))
			io.WriteString(w, "   "+line)
		},
		"from an older node": func(w http.ResponseWriter, r *http.Request) {
			if !r.URL.Query().Has("heartbeat") {
				io.WriteString(w, line)
				return
			}
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusBadRequest)
			io.WriteString(w, `{"status": 400, "field": "heartbeat", "detail": "unknown parameter"}`)
		},
	} {
		entries, err := node(t, answer).Manifest(t.Context(), at)
		require.NoError(t, err, name)
		assert.Len(t, entries, 1, name)
	}
	failing := node(t, func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "  !too many files") })
	_, err := failing.Manifest(t.Context(), at)
	assert.EqualError(t, err, "too many files")
}
