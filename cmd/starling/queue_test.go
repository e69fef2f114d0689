package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
)

func TestPriorityAndSitesAreSentAsHeaders(t *testing.T) {
	for _, args := range [][]string{
		{"offers", "--priority", "low", "--site", "dev,uksrc", "--", "true"},
		{"run", "--detach", "--priority", "LOW", "--site", "dev", "--site", "uksrc", "--notebook"},
	} {
		n := newFakeNode(t).offering()
		for _, offer := range n.answer.Offers {
			offer.Priority = "low"
		}
		got := starling(t, n.URL, args...)
		require.Equal(t, 0, got.status, "%v: %s", args, got.err)
		assert.Equal(t, "low", n.header.Get("Starling-Priority"), args)
		assert.Equal(t, "dev,uksrc", n.header.Get("Starling-Site"), args)
	}
}

func TestAWrongPriorityOrSiteIsAMistakeInTheCommandLine(t *testing.T) {
	script := filepath.Join(t.TempDir(), "job.sh")
	require.NoError(t, os.WriteFile(script, []byte("#!/bin/sh\n#STARLING --priority soon\ntrue\n"), 0o700))
	n := newFakeNode(t)
	for want, args := range map[string][]string{
		`--priority: "high" is not a priority: use low, normal or urgent`: {"run", "--priority", "high", "--", "true"},
		`--priority: "1" is not a priority`:                               {"policy", "check", "--priority", "1", "--", "true"},
		`job.sh:2: "soon" is not a priority`:                              {"run", script},
		"--site: a name is empty":                                         {"offers", "--site", "", "--", "true"},
	} {
		got := starling(t, n.URL, args...)
		assert.Equal(t, 2, got.status, args)
		assert.Contains(t, got.err, want)
	}
	assert.Empty(t, n.calls())
}

// Promise 11: a node of the last release ignores the headers.
func TestASessionIsCancelledIfTheNodeIgnoredPriorityOrSite(t *testing.T) {
	for flag, value := range map[string]string{"--priority": "low", "--site": "uksrc"} {
		n := newFakeNode(t).offering()
		got := starling(t, n.URL, "run", flag, value, "--", "true")
		assert.Equal(t, 1, got.status)
		assert.Contains(t, got.err, "too old for "+flag)
		assert.Equal(t, ivoa.SessionCancelled, n.sessions[firstID].Phase)
	}
}
