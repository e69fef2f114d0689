package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestUploadsShowsAndFreesSpace(t *testing.T) {
	answers := map[string]string{
		"GET /uploads":    `{"largestBytes": 1024, "spaceBytes": 4096, "usedBytes": 3072}`,
		"DELETE /uploads": `{"deletedFiles": 2, "deletedBytes": 2048, "keptFiles": 1, "keptBytes": 1024}`,
	}
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, answers[r.Method+" "+r.URL.Path])
	}))
	defer node.Close()
	assert.Equal(t, "Your uploads use 3 KiB of 4 KiB. One file can have 1 KiB.\n", starling(t, node.URL, "uploads").out)
	assert.Equal(t, "Deleted uploads: 2 (2 KiB). Still in use: 1 (1 KiB).\n", starling(t, node.URL, "uploads", "--delete").out)
	assert.JSONEq(t, answers["DELETE /uploads"], starling(t, node.URL, "uploads", "--delete", "-o", "json").out)
	assert.Equal(t, 2, starling(t, node.URL, "uploads", "everything").status)
}
