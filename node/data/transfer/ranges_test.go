package transfer

import (
	"bytes"
	"net/http"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// rangedFile ends with a hole, and has one where the first connection writes while ranges lie ahead of it.
func rangedFile() []byte {
	file := noise(4 * minSplit)
	clear(file[2<<20 : 3<<20])
	clear(file[len(file)-1<<20:])
	return file
}

// fetchOver fetches a file from a server that numbers its requests from 1.
func fetchOver(t *testing.T, delay time.Duration, r Request, serve func(n int32, w http.ResponseWriter, r *http.Request)) (got []byte, took time.Duration, requests int32) {
	var count atomic.Int32
	overLink(t, delay, func() http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/ping" {
				serve(count.Add(1), w, r)
			}
		})
	}, func(t *testing.T, l *link) {
		s := New(Options{})
		s.http = &http.Client{Transport: l.Transport.(*Transport).next}
		s.rangeClient, r.URL, r.Dir = s.http, "http://127.0.0.2/cube", t.TempDir()
		began := time.Now()
		result, err := s.Fetch(t.Context(), r)
		require.NoError(t, err)
		took = time.Since(began)
		got, err = os.ReadFile(result.Path)
		require.NoError(t, err)
		assert.Equal(t, sum(string(got)), result.SHA256)
		assert.True(t, s.rangeSlots.TryAcquire(maxStreamsEach), "all ranges have ended")
	})
	return got, took, count.Load()
}

func serveVersion(w http.ResponseWriter, r *http.Request, tag string, file []byte) {
	if tag != "" {
		w.Header().Set("ETag", `"`+tag+`"`)
	}
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(file))
}

func TestAURLComesInRangesIfItIsSlowAndAChangeWouldShow(t *testing.T) {
	file := rangedFile()
	for name, c := range map[string]struct {
		delay    time.Duration
		tag, sum string
		requests int32
	}{
		"by its version":  {far, "1", "", maxStreams},
		"by its checksum": {far, "", sum(string(file)), maxStreams},
		"by nothing":      {far, "", "", 1},
		"near":            {4500 * time.Microsecond, "1", "", 1},
	} {
		got, took, requests := fetchOver(t, c.delay, Request{SHA256: c.sum}, func(_ int32, w http.ResponseWriter, r *http.Request) { serveVersion(w, r, c.tag, file) })
		assert.True(t, bytes.Equal(file, got), name)
		if assert.Equal(t, c.requests, requests, name); requests > 1 {
			assert.Less(t, took, oneConnection, "%s: a quarter of one connection's time", name)
		}
	}
}

func TestRangesOfAFileThatChangesAreNeverMixed(t *testing.T) {
	old := rangedFile()
	changed := slices.Clone(old)
	slices.Reverse(changed)
	for _, c := range []struct {
		from int32 // the first request that gets the new file
		want []byte
	}{{2, old}, {maxStreams, nil}} {
		got, _, _ := fetchOver(t, far, Request{}, func(n int32, w http.ResponseWriter, r *http.Request) {
			if r.Header.Del("If-Range"); n < c.from { // a careless server
				serveVersion(w, r, "1", old)
			} else {
				serveVersion(w, r, "2", changed)
			}
		})
		assert.True(t, bytes.Equal(old, got) || c.want == nil && bytes.Equal(changed, got), "from request %d", c.from)
	}
}

// breaking ends an answer after so many bytes.
type breaking struct {
	http.ResponseWriter
	left int
}

func (b *breaking) Write(p []byte) (int, error) {
	if b.left -= len(p); b.left < 0 {
		panic(http.ErrAbortHandler)
	}
	return b.ResponseWriter.Write(p)
}

func TestWhatARangeLeavesComesByTheFirstConnection(t *testing.T) {
	file := rangedFile()
	got, _, requests := fetchOver(t, far, Request{}, func(n int32, w http.ResponseWriter, r *http.Request) {
		if n > 1 {
			http.Error(w, "this link works once", http.StatusForbidden)
			return
		}
		serveVersion(w, r, "1", file)
	})
	assert.True(t, bytes.Equal(file, got))
	assert.EqualValues(t, maxStreams, requests)

	got, took, _ := fetchOver(t, far, Request{}, func(n int32, w http.ResponseWriter, r *http.Request) {
		if n == 1 || n == 4 {
			w = &breaking{w, 2 << 20}
		}
		serveVersion(w, r, "1", file)
	})
	assert.True(t, bytes.Equal(file, got))
	assert.Less(t, took, 2*oneConnection, "the other ranges are kept")
}
