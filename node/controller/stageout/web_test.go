package stageout

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"starling/federation/identity"
	"starling/federation/outbound"
	"starling/node/data/tree"
	"starling/node/problem"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// sourceOf is a file whose record says that it has a text, and that has another by now.
func sourceOf(said, has string) source {
	sum := sha256.Sum256([]byte(said))
	return source{tree.Entry{Path: "out/a", Kind: tree.File, Size: int64(len(said)), SHA256: hex.EncodeToString(sum[:])}, func(tree.Entry) (io.ReadSeekCloser, error) {
		return readSeekCloser{strings.NewReader(has)}, nil
	}}
}

type readSeekCloser struct{ io.ReadSeeker }

func (readSeekCloser) Close() error { return nil }

// puts sends a file to a server, and returns what arrived there whole.
func puts(t *testing.T, o outbound.Options, f source, answer http.HandlerFunc) (arrived []string, err error) {
	return putsWith(t, o, "/table.csv?X-Amz-Signature=secret", identity.Secret{}, f, answer)
}

func putsWith(t *testing.T, o outbound.Options, at string, token identity.Secret, f source, answer http.HandlerFunc) (arrived []string, err error) {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if answer(w, r); err == nil && r.Method == http.MethodPut {
			arrived = append(arrived, r.URL.Path+" "+string(body))
		}
	}))
	svc := &web{client: client(o)}
	err = svc.put(t.Context(), server.URL+at, f, token)
	svc.client.CloseIdleConnections()
	server.Close() // waits for the handlers
	return arrived, err
}

var open = outbound.Options{AllowPrivate: true}

func TestAFileIsPut(t *testing.T) {
	for _, text := range []string{"", "one", strings.Repeat("long", 1<<18)} {
		arrived, err := puts(t, open, sourceOf(text, text), func(_ http.ResponseWriter, r *http.Request) {
			assert.EqualValues(t, len(text), r.ContentLength)
			assert.Empty(t, r.TransferEncoding)
		})
		require.NoError(t, err)
		assert.Equal(t, []string{"/table.csv " + text}, arrived)
	}
}

func TestAFileFollowsARedirectWhole(t *testing.T) {
	arrived, err := puts(t, open, sourceOf("one", "one"), func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/there" {
			http.Redirect(w, r, "/there", http.StatusTemporaryRedirect)
		}
	})
	require.NoError(t, err)
	assert.Contains(t, arrived, "/there one")
}

func TestWhatAServerAnswersIsFinalOrPasses(t *testing.T) {
	for code, passes := range map[int]bool{400: false, 401: false, 403: false, 404: false, 405: false, 409: false, 413: false, 302: false, 304: false,
		408: true, 425: true, 429: true, 500: true, 502: true, 503: true, 507: true} {
		_, err := puts(t, open, sourceOf("one", "one"), func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Location", "/else")
			w.Header().Set("Retry-After", "7")
			w.WriteHeader(code)
			if code != http.StatusNotModified {
				_, _ = io.WriteString(w, "X-Amz-Signature=secret")
			}
		})
		require.Error(t, err, code)
		assert.Equal(t, passes, passing(err), "%d: %v", code, err)
		assert.NotContains(t, err.Error(), "secret")
		var told *problem.Problem
		require.ErrorAs(t, err, &told)
		if passes {
			assert.Equal(t, 7*time.Second, told.RetryAfter)
		}
	}
}

// Nobody takes what was changed meanwhile, or has become shorter, for a result.
func TestAFileThatWasChangedNeverArrives(t *testing.T) {
	for _, now := range []string{"two", "o", ""} {
		arrived, err := puts(t, open, sourceOf("one", now), func(http.ResponseWriter, *http.Request) {})
		require.ErrorContains(t, err, "the file /out/a has changed since the job wrote it")
		assert.False(t, passing(err))
		assert.Empty(t, arrived)
	}
}

func TestResultsAreNotSentIntoTheNodesOwnNetwork(t *testing.T) {
	arrived, err := puts(t, outbound.Options{}, sourceOf("one", "one"), func(http.ResponseWriter, *http.Request) {})
	require.ErrorContains(t, err, "outbound.allow")
	assert.False(t, passing(err))
	assert.Empty(t, arrived)
}

func TestABrokenConnectionIsTriedAgain(t *testing.T) {
	_, err := puts(t, open, sourceOf("one", "one"), func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	require.Error(t, err)
	assert.True(t, passing(err))
	assert.NotContains(t, err.Error(), "secret")

	away := source{open: func(tree.Entry) (io.ReadSeekCloser, error) { return nil, errors.New("the disk is away") }}
	_, err = puts(t, open, away, nil)
	assert.EqualError(t, err, "the disk is away")
}

func TestALockedFileIsSentAgain(t *testing.T) {
	_, err := puts(t, open, sourceOf("a", "a"), func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusLocked) })
	assert.True(t, problem.Is(err, problem.CodeUnavailable), err)
}
