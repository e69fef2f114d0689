package api

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/problem"
)

// Many clients write all of a request before they read anything. They must not find the
// connection broken where there is an answer.
func TestWhoSendsTooMuchReadsWhy(t *testing.T) {
	w := newWorld(t)
	listener := listening(t, w.server)
	t.Cleanup(func() { assert.NoError(t, listener.Shutdown(context.Background())) })
	send := func(method, path string, length int) (*http.Response, string) {
		conn, err := net.Dial("tcp", listener.Addr().String())
		require.NoError(t, err)
		defer conn.Close()
		_, err = fmt.Fprintf(conn, "%s %s HTTP/1.1\r\nHost: broker.example\r\nAuthorization: Bearer alice\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n", method, path, length)
		require.NoError(t, err)
		_, err = io.Copy(conn, strings.NewReader(strings.Repeat(" ", length)))
		require.NoError(t, err, "the node hung up on %s %s", method, path)
		answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
		require.NoError(t, err)
		return answer, plainText(t, answer)
	}
	const much = 20 << 20
	for _, path := range []string{"/executors", "/history/" + attemptID.String() + "/updates", "/requests"} {
		answer, body := send("POST", path, much)
		assert.Equal(t, http.StatusRequestEntityTooLarge, answer.StatusCode)
		assert.Contains(t, body, "the body has more than the 1048576 bytes (1 MiB) that are accepted; send less, or several requests", path)
	}
	w.broker.err = &problem.Problem{Code: problem.CodeConflict, Detail: "lost"}
	answer, body := send("PUT", "/history/"+attemptID.String()+"/files/a?fence=7", much)
	assert.Equal(t, http.StatusConflict, answer.StatusCode, body)
}

// repeated is a JSON document with n entries between its start and its end. %d in the entry is its index.
func repeated(start, entry string, n int, end string) string {
	entries := make([]string, n)
	for i := range entries {
		entries[i] = strings.ReplaceAll(entry, "%d", strconv.Itoa(i))
	}
	return start + strings.Join(entries, ",") + end
}

func TestLongListsAreRefusedBeforeTheyAreDecoded(t *testing.T) {
	const task = `{"executors":[{"image":"a","command":["b"]}],`
	attempt := "/history/" + attemptID.String()
	for field, test := range map[string]struct{ path, body string }{
		"/tags":            {"/tasks", repeated(task+`"tags":{`, `"%d":""`, 200_000, `}}`)},
		"/inputs":          {"/tasks", repeated(task+`"inputs":[`, `{}`, 500_000, `]}`)},
		"/executors/0/env": {"/tasks", repeated(`{"executors":[{"env":{`, `"%d":0`, 200_000, `}}]}`)},
		"/updates":         {attempt + "/updates", repeated(`{"updates":[`, `{}`, 300_000, `]}`)},
		"/files":           {attempt + "/completion", repeated(`{"files":[`, `{}`, 300_000, `]}`)},
		"/workflow_params": {"/ga4gh/wes/v1/runs", repeated(`{"workflow_params":{`, `"%d":0`, 90_000, `}}`)},
	} {
		t.Run(field, func(t *testing.T) {
			w := newWorld(t)
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			answer := w.do(call{method: "POST", path: test.path, body: test.body, header: map[string]string{"Content-Type": "application/json"}})
			runtime.ReadMemStats(&after)
			assert.Equal(t, http.StatusBadRequest, answer.StatusCode)
			assert.Contains(t, plainText(t, answer), field+" has more than 10000 entries")
			assert.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(5*len(test.body)))
		})
	}
}

func TestOnlyTheContentOfInputsMayMakeATaskLarge(t *testing.T) {
	const task = `{"executors":[{"image":"a","command":["b"]}],`
	w, long := withTask(t), strings.Repeat("x", 3<<20)
	answer := w.post("/tasks", task+`"tags":{"note":"`+long+`"}}`)
	assert.Equal(t, http.StatusRequestEntityTooLarge, answer.StatusCode)
	assert.Contains(t, plainText(t, answer), "move long texts into an input")
	answer = w.post("/tasks", task+`"inputs":[{"path":"/d/note","content":"`+long+`"}]}`)
	assert.Equal(t, http.StatusOK, answer.StatusCode, plainText(t, answer))
}
