//go:build linux

package process

import (
	"encoding/json/v2"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor/executortest"
)

// A program with a port is reached where it was told to listen, and nowhere when it has ended.
func TestAProcessIsReachedAtItsPort(t *testing.T) {
	modes(t, func(t *testing.T, b *Backend) {
		text, err := json.Marshal(map[string]any{
			"kind": Kind,
			"command": []string{"python3", "-c", `
import http.server, os
class Once(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200); self.end_headers(); self.wfile.write(b"hello")
http.server.HTTPServer((os.environ["STARLING_HOST"], int(os.environ["STARLING_PORT_8000"])), Once).handle_request()`},
			"network": map[string]any{"ports": []any{map[string]any{"internal": map[string]any{"port": 8000}, "protocol": "HTTP", "path": "/a/"}}},
		})
		require.NoError(t, err)
		var mu sync.Mutex
		var closed []string
		opened := make(chan despatch.Connector, 1)
		ended := make(chan despatch.Completion, 1)
		go func() {
			done, _ := b.Run(t.Context(), executortest.Despatch("a", text), func(u despatch.Update) {
				switch u.Type {
				case despatch.ConnectorOpened:
					opened <- *u.Connector
				case despatch.ConnectorClosed:
					mu.Lock()
					closed = append(closed, u.Connector.Name)
					mu.Unlock()
				}
			})
			ended <- done
		}()
		c := <-opened
		assert.Equal(t, despatch.Connector{Name: "8000", Protocol: "HTTP", Origin: c.Origin, Path: "/a/", Whole: true}, c)
		assert.True(t, strings.HasPrefix(c.Origin, "http://127.0.0.1:2") || strings.HasPrefix(c.Origin, "http://127.0.0.1:3"), c.Origin)
		var said []byte
		require.Eventually(t, func() bool {
			answer, err := http.Get(c.Origin)
			if err != nil {
				return false
			}
			defer answer.Body.Close()
			said, err = io.ReadAll(answer.Body)
			return err == nil
		}, time.Minute, 20*time.Millisecond)
		assert.Equal(t, "hello", string(said))
		done := <-ended
		assert.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
		mu.Lock()
		defer mu.Unlock()
		assert.Equal(t, []string{"8000"}, closed)
	})
}
