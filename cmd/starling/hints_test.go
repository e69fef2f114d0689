package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestMistypedFlagsAndCommandsLeadToTheRightOnes(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("job.sh", []byte("#!/bin/sh\n#STARLING --time 1h\n"), 0o600))
	for line, hint := range map[string]string{
		"run --cpus 2":          "did you mean --cores?",
		"run --cpsu 2":          "did you mean --cores?",
		"run --coers 2":         "did you mean --cores?",
		"run -c4":               "did you mean --cores?",
		"run --time=1h":         "did you mean --for?",
		"run --tim 1h":          "did you mean --for?",
		"run job.sh":            "did you mean --for?",
		"rerun fit --time 1h":   "did you mean --for?",
		"run --timeuot 1m":      "did you mean --timeout?",
		"run --nodes 2":         "did you mean --machines?",
		"run --gpu 1":           "did you mean --gpus?",
		"run --account P-7":     "did you mean --proposal?",
		"offers --disk-size 50": "did you mean --storage?",
		"run --use-spot":        "did you mean --priority low?",
		"change fit --nodes 2":  "unknown flag: --nodes",
		"jobs -A":               "in -A",
		"ps":                    "this?\n    jobs",
		"sites":                 "this?\n    nodes",
		"submit job.sh":         "this?\n    run",
		"launch --cpus 2":       "this?\n    run",
		"scancel 7":             "this?\n    cancel",
	} {
		got := starling(t, "http://127.0.0.1:1", strings.Fields(line)...)
		assert.Equal(t, 2, got.status, line)
		assert.Contains(t, got.err, hint+"\n`starling", line)
	}
}

func TestALongTimeoutWithoutATimeLimitGetsAWarning(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("job.sh", []byte("#!/bin/sh\n#STARLING --for 2h\n"), 0o600))
	n := newFakeNode(t)
	for line, warns := range map[string]bool{
		"run --print-request --timeout 8h -- true":          true,
		"exec --print-request --timeout 8h -- true":         true,
		"rerun fit --timeout 8h":                            true,
		"run --print-request --timeout 2m -- true":          false,
		"run --print-request --timeout 8h --for 1h -- true": false,
		"run --print-request --timeout 8h job.sh":           false,
	} {
		got := starling(t, n.URL, strings.Fields(line)...)
		assert.Equal(t, warns, strings.Contains(got.err, "time limit with --for"), "%s: %s", line, got.err)
	}
}

func TestCompletionLeavesOutNamesThatWouldBreakItsLines(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, `{"user": "alice", "proposals": ["P-7", "P-8\nP-9", "P-\u001b[2J", "Q-1"]}`)
	}))
	defer node.Close()
	assert.Equal(t, "P-7\n:36\n", starling(t, node.URL, "__complete", "run", "--proposal", "P").out)
}
