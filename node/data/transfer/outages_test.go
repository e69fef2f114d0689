package transfer

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestOnlyTheFirstFetchWaitsForAServerThatIsDown(t *testing.T) {
	var requests atomic.Int64
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1); r.URL.Path == "/missing" {
			w.WriteHeader(http.StatusNotFound)
		} else if r.URL.Path != "/good" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	archive, other := httptest.NewServer(handler), httptest.NewServer(handler)
	defer archive.Close()
	defer other.Close()
	s := New(Options{AllowPrivate: true, MinBackoff: time.Millisecond, MaxBackoff: time.Millisecond})
	defer s.Close()
	tries := func(url string) int64 {
		_, _ = s.Fetch(t.Context(), Request{URL: url, Dir: t.TempDir()})
		return requests.Swap(0)
	}
	assert.EqualValues(t, 1, tries(archive.URL+"/missing"))
	assert.EqualValues(t, 6, tries(archive.URL+"/a"), "a missing file is no outage")
	assert.EqualValues(t, 2, tries(archive.URL+"/b"))
	assert.EqualValues(t, 6, tries(other.URL+"/a"))
	assert.EqualValues(t, 1, tries(archive.URL+"/good"))
	assert.EqualValues(t, 6, tries(archive.URL+"/b"))
}

func TestAnOutageIsForgottenThoughFetchesKeepFailing(t *testing.T) {
	o, began := outages{until: map[string]time.Time{}}, time.Now()
	o.begin("archive", began)
	o.begin("archive", began.Add(outageMemory/2))
	assert.True(t, o.has("archive", began.Add(outageMemory-time.Second)))
	assert.False(t, o.has("archive", began.Add(outageMemory)))
}
