package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/client"
	"starling/api/ivoa"
)

// overbooked is a node whose best offer is for far more than its job uses.
func overbooked(t *testing.T) *fakeNode {
	n := newFakeNode(t).offering()
	n.phases, n.stdout, n.history = wholeLife, "hello\n", attempt
	n.files = []client.File{{Name: "counts.txt", Bytes: 1200}}
	job := n.sessions[firstID]
	job.Compute.(*ivoa.SimpleComputeResource).Cores, job.Compute.(*ivoa.SimpleComputeResource).Memory = ivoa.Exactly(2), ivoa.Exactly(4)
	job.Usage = &ivoa.Usage{Seconds: 64, CPUSeconds: new(120.0), PeakMemoryBytes: new(int64(159 << 20))}
	return n
}

func TestRunPrintsAtMostFiveLinesOfItsOwn(t *testing.T) {
	got := starling(t, overbooked(t).URL, "run", "--", "echo", "hello")
	assert.Equal(t, result{0, "hello\n", "accepted " + firstID + `: starts in 12 s at dev
COMPLETED at dev: waited 12 s, ran 3 s, cost 0.0017 EUR
  used       memory 159 MiB of 4 GiB, CPU 93 % of 2 cores
  advice     far more was booked than used; next time try --memory 1
  files      1 file, 1.2 KiB: ` + "`starling files " + firstID[:13] + " --all -d DIR`\n"}, got)
}

func TestPromise14WarningsAreShownOnceWithoutVerbose(t *testing.T) {
	n := overbooked(t)
	n.sessions[firstID].AddMessages(ivoa.NewMessage(noon, ivoa.LevelWarn, "urn:test", "the data are on tape"))
	got := starling(t, n.URL, "run", "--", "true")
	assert.Equal(t, 1, strings.Count(got.err, "! the data are on tape\n"), got.err)

	n = overbooked(t)
	n.answer.AddMessages(ivoa.NewMessage(noon, ivoa.LevelWarn, "urn:test", "jpsrc didn't answer"))
	assert.Contains(t, starling(t, n.URL, "run", "--", "true").err, "! jpsrc didn't answer\n")
}

func TestTheUsageOfARunningJobIsShown(t *testing.T) {
	const used = "memory 159 MiB of 4 GiB, CPU 93 % of 2 cores so far\n"
	n := overbooked(t)
	n.sessions[firstID].Phase = ivoa.SessionRunning
	got := starling(t, n.URL, "sessions", firstID)
	assert.True(t, strings.HasSuffix(got.out, "  used       "+used), got.out)
	assert.Contains(t, starling(t, n.URL, "watch", firstID).err, "RUNNING at dev: "+used)
}

func TestWatchFirstSaysWhatTheJobIsDoing(t *testing.T) {
	for want, job := range map[string]ivoa.Session{
		"RUNNING at dev":                                           {Phase: ivoa.SessionRunning},
		"PREPARING at dev: copying its inputs":                     {Phase: ivoa.SessionPreparing},
		"WAITING at dev: starts in 12 s (estimated, 3 jobs ahead)": {Phase: ivoa.SessionWaiting, Waiting: &ivoa.Waiting{Start: "estimated", Ahead: new(int64(3))}},
		"WAITING at dev: held until it is released":                {Phase: ivoa.SessionWaiting, Waiting: &ivoa.Waiting{Reason: ivoa.ReasonHeld}},
	} {
		n := newFakeNode(t).offering()
		n.phases = wholeLife
		n.sessions[firstID].Phase, n.sessions[firstID].Waiting = job.Phase, job.Waiting
		first, _, _ := strings.Cut(starling(t, n.URL, "watch", firstID).err, "\n")
		assert.Equal(t, want, first)
	}
}
