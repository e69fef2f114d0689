package main

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
)

func TestRerunSaysThatANodeIsTooOld(t *testing.T) {
	url, _ := answering(t, "/sessions/"+firstID, `{"kind": "urn:test", "meta": {"uuid": "`+firstID+`"}, "phase": "FAILED"}`)
	got := starling(t, url, "rerun", firstID)
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, "too old to rerun a job")
}

func TestRunSaysThatANodeIsTooOldForRunsWithTheirOwnData(t *testing.T) {
	n := newFakeNode(t).refusing()
	n.answer.AddMessages(ivoa.NewMessage(noon, ivoa.LevelError, ivoa.MessageUnknownType, "{kind} is not a known kind of timing", "kind", ivoa.KindRunsTiming))
	got := starling(t, n.URL, "run", "--each", "ska:obs", "--", "true")
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, "too old for --each")
}
