package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestDataAreShownWithTheirPlacesAndTheirWay(t *testing.T) {
	n := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		assert.Equal(t, []string{"testing:obs1", "testing:gone"}, r.URL.Query()["name"])
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"data": [
			{"name": "testing:obs1", "catalogue": "ska", "asked": "2026-12-01T00:00:00Z", "files": 2, "bytes": 15000000000,
				"copies": [{"at": "JPSRC_STORM", "files": 1, "bytes": 10000000000}, {"at": "SPSRC_TAPE", "files": 2, "bytes": 15000000000, "tape": true}],
				"sites": [{"node": "jodrell", "seconds": 105, "moved": 5000000000}, {"node": "kth", "seconds": 9000, "moved": 15000000000}]},
			{"name": "testing:gone", "catalogue": "ska", "problem": "there are no such data"}]}`)
	}))
	t.Cleanup(n.Close)
	got := starling(t, n.URL, "data", "testing:obs1", "testing:gone")
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, "no data were found for 1 name")
	assert.Equal(t, `testing:obs1: 2 files, 14.0 GiB, says ska
COPY AT      FILES      SIZE  ON
JPSRC_STORM      1   9.3 GiB
SPSRC_TAPE       2  14.0 GiB  tape

TO SITE  TAKES     MOVES
jodrell  1m45s   4.7 GiB
kth      2h30m  14.0 GiB

testing:gone: there are no such data
`, got.out)
}

func TestDataAreNamedAsCataloguesDo(t *testing.T) {
	got := starling(t, "http://127.0.0.1:1", "data", "table.csv")
	require.Equal(t, 2, got.status)
	assert.Contains(t, got.err, `"table.csv": data are named by a URL, as ivo://authority/path, or as SCOPE:NAME`)
}

func TestAPatternForACatalogueIsToldWhatToType(t *testing.T) {
	n := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"data": [{"name": "`+r.URL.Query().Get("name")+`", "problem": "there are no such data"}]}`)
	}))
	t.Cleanup(n.Close)
	got := starling(t, n.URL, "data", "sky:*")
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, "`starling data sky:NAME`")
	assert.Contains(t, got.err, "`rucio did list 'sky:*'`")
	for _, name := range []string{"sky:gone", "https://example.org/*"} {
		assert.NotContains(t, starling(t, n.URL, "data", name).err, "rucio")
	}
}
