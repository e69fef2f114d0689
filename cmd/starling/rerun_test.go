package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestRerunSaysThatANodeIsTooOld(t *testing.T) {
	url, _ := answering(t, "/sessions/"+firstID, `{"kind": "urn:test", "meta": {"uuid": "`+firstID+`"}, "phase": "FAILED"}`)
	got := starling(t, url, "rerun", firstID)
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, "too old to rerun a job")
}
