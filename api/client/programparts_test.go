package client

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"starling/node/data/transfer"
)

// An older node passes on all headers of a program's request, and drops an answer that isn't the API's.
func TestAProgramsLargeAnswerPassesAnOlderNode(t *testing.T) {
	file := make([]byte, 32<<20)
	owner := httptest.NewServer(transfer.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Request-Id", "1")
		w.Header().Set("Content-Length", strconv.Itoa(len(file)))
		_, _ = w.Write(file)
	}), func(*http.Request) string { return "older" }))
	defer owner.Close()
	at, err := url.Parse(owner.URL)
	require.NoError(t, err)
	older := httptest.NewServer(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(at) },
		ModifyResponse: func(answer *http.Response) error {
			time.Sleep(10 * time.Millisecond) // the distance
			if answer.Header.Get("X-Request-Id") == "" {
				return errors.New("it is starting or stopping")
			}
			return nil
		},
	})
	defer older.Close()

	c, err := New(older.URL, time.Minute)
	require.NoError(t, err)
	program, err := c.Program("session", "notebook")
	require.NoError(t, err)
	local := httptest.NewServer(program)
	defer local.Close()
	resp, err := local.Client().Get(local.URL + "/cube")
	require.NoError(t, err)
	defer resp.Body.Close()
	got, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	require.True(t, bytes.Equal(file, got))
}
