package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestLsShowsExpiryOnlyAtATerminal(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Starling-Expiry-Warning", "unused files expire")
		io.WriteString(w, `{"name": "raw", "location": "starling://a/home/raw", "bytes": 1, "mode": "644",
			"modified": "2026-12-01T18:00:00Z", "expires": "2027-03-01T18:00:00Z"}`)
	}))
	defer node.Close()
	for width, end := range map[int]string{80: "UTC  expires 2027-03-01  home:raw\n", 0: "UTC  home:raw\n"} {
		a, out, errs := testApp(t, node.URL)
		a.OutWidth = width
		assert.Zero(t, execute(t.Context(), a, []string{"ls", "-l", "home:raw"}))
		assert.Contains(t, out.String(), end)
		assert.Equal(t, "warning: unused files expire\n", errs.String())
	}
}
