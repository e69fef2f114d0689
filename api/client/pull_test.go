package client

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/node/data/checksum"
	"starling/node/data/transfer"
	"starling/node/data/tree"
)

func TestAPullWaitsForABusyLinkAndForNothingElse(t *testing.T) {
	for status, again := range map[int]bool{http.StatusTooManyRequests: true, http.StatusServiceUnavailable: false} {
		var calls atomic.Int32
		c := node(t, func(w http.ResponseWriter, _ *http.Request) {
			if calls.Add(1) == 1 {
				w.WriteHeader(status)
			}
			io.WriteString(w, "{}")
		})
		err := c.Pull(t.Context(), ivoa.Stored{Node: "a", Store: "home", Path: "x"}, ivoa.Stored{Node: "b", Store: "home", Path: "x"}, tree.Entry{}, "grant", nil)
		if again {
			require.NoError(t, err)
		} else {
			assert.True(t, hasStatus(err, status), "the copy goes through this machine instead: %v", err)
		}
	}
}

func TestAFileWhoseLastAnswerWasLostIsNotSentAgain(t *testing.T) {
	content := make([]byte, 2<<20)
	var bodies atomic.Int32
	c := node(t, func(w http.ResponseWriter, r *http.Request) {
		n, _ := io.Copy(io.Discard, r.Body)
		switch {
		case n > 0:
			bodies.Add(1)
			w.WriteHeader(http.StatusGatewayTimeout)
		case r.URL.Query().Get("sha256") == checksum.OfBytes(content).Sums[checksum.SHA256]:
			fmt.Fprintf(w, `{"bytes": %d}`, len(content))
		default:
			io.WriteString(w, `{"bytes": 0}`)
		}
	})
	source, err := transfer.NewSource(t.Context(), bytes.NewReader(content), 2<<20, func() bool { return false })
	require.NoError(t, err)
	require.NoError(t, c.SendUnhashed(t.Context(), ivoa.Stored{Node: "a", Store: "home", Path: "x"}, tree.Entry{Size: 2 << 20}, source, nil))
	assert.EqualValues(t, 1, bodies.Load())
}
