package main

import (
	"io"
	"net/http"
	"net/http/httptest"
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

func TestOnlyTheFlagChangesWhoPaysForARerun(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			problem(w, http.StatusForbidden, "named ["+r.Header.Get("Starling-Proposal")+"]")
			return
		}
		io.WriteString(w, `{"kind": "urn:test", "meta": {"uuid": "`+firstID+`"}, "phase": "FAILED"}`)
	}))
	defer node.Close()
	environment := map[string]string{"STARLING_NODE": node.URL, "STARLING_PROPOSAL": "usual"}
	for want, flags := range map[string][]string{"named []": nil, "named [other]": {"--proposal", "other"}} {
		a, _, errs := testApp(t, node.URL)
		a.Getenv = func(name string) string { return environment[name] }
		execute(t.Context(), a, append([]string{"rerun", firstID}, flags...))
		assert.Contains(t, errs.String(), want)
	}
}

func TestRunSaysThatANodeIsTooOldForRunsWithTheirOwnData(t *testing.T) {
	n := newFakeNode(t).refusing()
	n.answer.AddMessages(ivoa.NewMessage(noon, ivoa.LevelError, ivoa.MessageUnknownType, "{kind} is not a known kind of timing", "kind", ivoa.KindRunsTiming))
	got := starling(t, n.URL, "run", "--each", "ska:obs", "--", "true")
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, "too old for --each")
}

func TestANodeThatIsTooOldForACostLimitIsCalledSo(t *testing.T) {
	for command, field := range map[string]string{"rerun": "/change/maxCost", "change": "/value"} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodGet {
				io.WriteString(w, `{"kind": "urn:test", "meta": {"uuid": "`+firstID+`"}, "phase": "FAILED"}`)
				return
			}
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusBadRequest)
			io.WriteString(w, `{"status": 400, "detail": "unknown", "field": "`+field+`"}`)
		}))
		t.Cleanup(node.Close)
		assert.Contains(t, starling(t, node.URL, command, firstID, "--max-cost", "5").err, "too old", command)
	}
}
