package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/client"
	"starling/api/ivoa"
)

// A workflow is told of step by step, and its outputs are all that is on the standard output.
func TestRunOfAWorkflowTellsOfItsSteps(t *testing.T) {
	n := newFakeNode(t).offering()
	n.phases, n.outputs = wholeLife, `{"count": 3}`
	n.files = []client.File{{Name: "counts.txt", Bytes: 1200}}
	n.sessions[firstID].Executable = &ivoa.Workflow{Type: "CWL", URL: ivoa.ParseLocation("https://example.org/a.cwl")}
	step := offer(nextID, "the only offer", 0, time.Minute, 1, 1, 0)
	step.Phase, step.Started, step.Ended = ivoa.SessionFailed, ivoa.At(noon), ivoa.At(noon.Add(4*time.Second))
	step.Meta.Name = "sort"
	n.parts = []*ivoa.Session{step}
	got := starling(t, n.URL, "run", "--for", "2h", "-f", "https://example.org/a.cwl")
	assert.Equal(t, 0, got.status, got.err)
	assert.JSONEq(t, `{"count": 3}`, got.out)
	assert.Contains(t, got.err, "sort at dev: begins\nsort at dev: FAILED after 4 s\n")
	assert.Contains(t, got.err, "COMPLETED at dev")
	assert.Contains(t, got.err, "  files      1 file, 1.2 KiB: `starling files "+firstID[:13]+" --all -d DIR`\n")
	assert.Contains(t, n.asked[0], "type: CWL\n  url: https://example.org/a.cwl")
	assert.Contains(t, n.asked[0], "duration: PT2H")
}

func TestFlagsOfWorkflowsAndCommandsAreKeptApart(t *testing.T) {
	for _, c := range []struct {
		says string
		line []string
	}{
		{"--params needs a workflow: name one with -f", []string{"run", "--params", "in.yaml", "--", "true"}},
		{"--params: request.yaml is not a workflow", []string{"run", "--params", "in.yaml", "-f", "request.yaml"}},
		{"--image is for commands", []string{"run", "--image", "debian", "-f", "a.cwl"}},
		{"give either -f a.cwl or a command, not both", []string{"run", "-f", "a.cwl", "true"}},
	} {
		got := starling(t, "http://127.0.0.1:1", c.line...)
		assert.Equal(t, 2, got.status, got.err)
		assert.Contains(t, got.err, c.says)
	}
}

func TestAFailedWorkflowIsHeadedByItsFailedStep(t *testing.T) {
	n := newFakeNode(t).offering()
	n.phases, n.outputs = []ivoa.SessionPhase{ivoa.SessionRunning, ivoa.SessionFailed}, `{}`
	n.sessions[firstID].Executable = &ivoa.Workflow{Type: "SMK", URL: ivoa.ParseLocation("https://example.org/Snakefile")}
	step := offer(nextID, "the only offer", 0, time.Minute, 1, 1, 0)
	step.Phase, step.Meta.Name = ivoa.SessionFailed, "sort"
	step.Meta.Messages = []ivoa.Message{{Level: ivoa.LevelError, Text: "no such table"}}
	n.parts = []*ivoa.Session{step}
	got := starling(t, n.URL, "run", "-f", "https://example.org/Snakefile")
	assert.Equal(t, 1, got.status, got.err)
	assert.Regexp(t, `\nFAILED at dev.*\n✗ step sort failed: no such table\n`, got.err)
	assert.Contains(t, got.err, "starling run --resume "+firstID)
}

func TestOnlyAFailedWorkflowIsResumed(t *testing.T) {
	n := newFakeNode(t).offering()
	got := starling(t, n.URL, "run", "--resume", firstID)
	assert.Equal(t, 1, got.status, got.err)
	assert.Contains(t, got.err, "is not a workflow")
	n.sessions[firstID].Executable = &ivoa.Workflow{Type: "CWL"}
	got = starling(t, n.URL, "run", "--resume", firstID)
	assert.Contains(t, got.err, "only a workflow that has failed or was cancelled")
	assert.Empty(t, n.asked)
}
