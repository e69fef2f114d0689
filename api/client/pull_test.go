package client

import (
	"io"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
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
