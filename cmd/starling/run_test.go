package main

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/client"
	"starling/api/ivoa"
)

// wholeLife is what a session goes through.
var wholeLife = []ivoa.SessionPhase{
	ivoa.SessionAccepted, ivoa.SessionWaiting, ivoa.SessionPreparing, ivoa.SessionAvailable,
	ivoa.SessionRunning, ivoa.SessionReleasing, ivoa.SessionCompleted,
}

const attempt = `{"history": [{"historyRef": "` + nextID + `", "phase": "COMPLETED", "opened": "2026-12-01T12:00:00Z", "ended": "2026-12-01T12:00:15Z",
	"owners": {"user": {"id": "dev"}}, "resources": [{"name": "core-seconds", "amount": "6", "unit": "s"}],
	"estimate": [{"name": "monetary", "amount": "0.0312", "unit": "EUR"}],
	"session": "` + firstID + `", "charges": [{"name": "monetary", "amount": "0.0017", "unit": "EUR"}]}]}`

// A request may have a #! line, by which it asks for itself.
func TestARequestThatRunsItselfIsNoJobScript(t *testing.T) {
	file := filepath.Join(t.TempDir(), "counts")
	text := "#!/usr/bin/env -S starling run -f\nexecutable: {kind: process, command: [a]}\n"
	require.NoError(t, os.WriteFile(file, []byte(text), 0o700))
	got := starling(t, "http://127.0.0.1:1", "run", "--print-request", "-f", file)
	assert.Equal(t, 0, got.status, got.err)
	assert.Equal(t, text, got.out)
}

func TestRunShowsOffersAcceptsTheBestAndTellsTheEnd(t *testing.T) {
	n := newFakeNode(t).offering()
	n.phases, n.stdout, n.history = wholeLife, "hello\n", attempt
	n.files = []client.File{{Name: "counts.txt", Bytes: 1200}}
	n.content["counts.txt"] = "12\n"
	dir := t.TempDir()
	got := starling(t, n.URL, "run", "--verbose", "--download", dir, "--", "echo", "hello")
	assert.Equal(t, 0, got.status, got.err)
	assert.Equal(t, "hello\n", got.out, "the standard output is the job's own")

	offers, rest, found := strings.Cut(got.err, "accepted ")
	require.True(t, found, got.err)
	assert.Contains(t, offers, "earliest: it starts at once")
	assert.Equal(t, firstID+`: starts in 12 s at dev
COMPLETED at dev: waited 12 s, ran 3 s, cost 0.0017 EUR
  charged    0.0017 EUR, of 0.0312 EUR estimated
  booked     6 core-seconds
  files      1 file, 1.2 KiB:
             counts.txt, 1.2 KiB
             `+"`starling files "+firstID[:13]+" --all -d DIR` downloads them"+`
`+filepath.Join(dir, "counts.txt")+`  1.2 KiB, it has no checksum
`, rest)
	assert.FileExists(t, filepath.Join(dir, "counts.txt"))
}

// A node of an earlier release leaves out of a request what it doesn't know, and offers the rest.
func TestNothingRunsWithoutTheGPUsThatWereAskedFor(t *testing.T) {
	for _, command := range []string{"offers", "run", "exec"} {
		n := newFakeNode(t).offering()
		got := starling(t, n.URL, command, "--gpus", "1", "--", "true")
		assert.NotZero(t, got.status, command)
		assert.Contains(t, got.err, "too old for --gpus", command)
		if command != "offers" {
			assert.Equal(t, ivoa.SessionCancelled, n.sessions[firstID].Phase, command)
		}
	}
}

func TestRunForProgramsPrintsTheSessionAlone(t *testing.T) {
	n := newFakeNode(t).offering()
	n.phases, n.stdout = wholeLife, "hello\n"
	got := starling(t, n.URL, "run", "--pick", "cheapest", "-o", "json", "--", "true")
	assert.Equal(t, 0, got.status, got.err)
	assert.Contains(t, got.out, `"phase": "COMPLETED"`)
	assert.Contains(t, got.out, nextID)
	assert.NotContains(t, got.out, "hello")
}

func TestRunOfAFailingSessionFailsAndShowsItsErrors(t *testing.T) {
	n := newFakeNode(t).offering()
	n.phases = []ivoa.SessionPhase{ivoa.SessionAccepted, ivoa.SessionRunning, ivoa.SessionFailed}
	n.stderr = "first\nsort: no such file"
	got := starling(t, n.URL, "run", "--", "false")
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, "first\nsort: no such file\nFAILED at dev: waited 3 s, ran 3 s")
	got = starling(t, n.URL, "run", "-q", "--", "false")
	assert.Contains(t, got.err, "FAILED at dev: waited 3 s, ran 3 s")
	assert.Contains(t, got.err, "  | sort: no such file\n")
}

// A script must learn why nothing ran, once: some executors write it to the standard error.
func TestExecSaysThatAProgramCannotBeStarted(t *testing.T) {
	const why = "the program can't be started: nothing: no such file or directory"
	for _, stderr := range []string{"", why + "\n"} {
		n := newFakeNode(t).offering()
		n.phases, n.stderr = []ivoa.SessionPhase{ivoa.SessionAccepted, ivoa.SessionRunning, ivoa.SessionFailed}, stderr
		code := int64(127)
		n.sessions[firstID].ExitCode = &code
		n.sessions[firstID].AddMessages(ivoa.NewMessage(noon, ivoa.LevelError, "urn:test", "attempt 1 FAILED: "+why+" (code 127)"))
		got := starling(t, n.URL, "exec", "--", "nothing")
		assert.Equal(t, 127, got.status)
		assert.Equal(t, 1, strings.Count(got.err, why), got.err)
	}
}

func TestRunOfAnOfferThatExpiredSaysSo(t *testing.T) {
	n := newFakeNode(t).offering()
	n.sessions[firstID] = offer(firstID, "late", time.Second, time.Minute, 1, 1, 1)
	n.sessions[firstID].Phase = ivoa.SessionExpired
	got := starling(t, n.URL, "run", "--pick", "1", "--", "true")
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, "starling: the offer expired before it was accepted; ask again\n")
}

func TestRunOfAnOfferThatIsRefusedGivesTheOffersBack(t *testing.T) {
	n := newFakeNode(t).offering()
	n.refuses = "user:alice can't pay 2 EUR"
	got := starling(t, n.URL, "run", "--", "true")
	assert.Equal(t, "starling: user:alice can't pay 2 EUR\n", got.err)
	got = starling(t, n.URL, "run", "--pick", "1", "--", "true")
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, "the offers were rejected\nstarling: user:alice can't pay 2 EUR\n")
	assert.Equal(t, ivoa.SessionRejected, n.sessions[firstID].Phase)
	assert.Equal(t, ivoa.SessionRejected, n.sessions[nextID].Phase)
}

func TestASessionCancelledElsewhereEndsTheRun(t *testing.T) {
	n := newFakeNode(t).offering()
	n.phases = []ivoa.SessionPhase{ivoa.SessionAccepted, ivoa.SessionCancelled}
	got := starling(t, n.URL, "run", "--", "true")
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, "CANCELLED at dev after 3 s\n")
}

func TestCtrlCLeavesARunningSessionToItself(t *testing.T) {
	n := newFakeNode(t).offering()
	n.phases, n.hold = wholeLife, make(chan struct{})
	got := starlingUntil(t, n.URL, func(cancel func(), errs *syncBuffer) {
		require.Eventually(t, func() bool { return strings.Contains(errs.String(), "accepted ") }, 20*time.Second, time.Millisecond)
		cancel()
	}, "run", "--", "sleep", "60")
	assert.Equal(t, 130, got.status)
	assert.Contains(t, got.err, "job "+firstID+" continues in the background\n`starling watch "+firstID+"` follows it\n`starling cancel "+firstID+"` stops it\n")
	changes := slices.DeleteFunc(n.calls(), func(call string) bool { return !strings.HasPrefix(call, "POST") })
	assert.Equal(t, []string{"POST /direct"}, changes, "it was accepted, and nothing cancelled")
}

func TestCtrlCBeforeAcceptanceGivesTheOffersBack(t *testing.T) {
	n := newFakeNode(t).offering()
	a, _, errs := testApp(t, n.URL)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	a.Err = writerFunc(func(p []byte) (int, error) {
		cancel() // as soon as the offers are shown
		return errs.Write(p)
	})
	assert.Equal(t, 130, execute(ctx, a, []string{"run", "--pick", "1", "--", "true"}))
	assert.Contains(t, errs.String(), "\nthe offers were rejected\n")
	assert.Equal(t, ivoa.SessionRejected, n.sessions[firstID].Phase)
	assert.Equal(t, ivoa.SessionRejected, n.sessions[nextID].Phase)
}

type writerFunc func(p []byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

func TestCtrlCWhileAcceptingTellsWhatBecameOfIt(t *testing.T) {
	n := newFakeNode(t).offering()
	accepting := make(chan struct{})
	n.onAccept = func() { close(accepting) }
	got := starlingUntil(t, n.URL, func(cancel func(), _ *syncBuffer) {
		<-accepting
		cancel()
	}, "run", "--pick", "1", "--", "true")
	assert.Equal(t, 130, got.status)
	assert.Contains(t, got.err, "job "+firstID+" was already accepted and will continue: `starling cancel "+firstID+"` stops it\n")
}

func TestCtrlCWhileAskingLeavesNothingBehind(t *testing.T) {
	n := newFakeNode(t).offering()
	a, _, errs := testApp(t, n.URL)
	ctx, cancel := context.WithCancel(t.Context())
	n.onAccept = cancel
	assert.Equal(t, 130, execute(ctx, a, []string{"run", "--", "true"}))
	assert.Empty(t, errs.String())
	assert.Equal(t, ivoa.SessionCancelled, n.sessions[firstID].Phase)
}

func TestRunGoesOnWhereTheAnswerToItsAcceptanceIsLost(t *testing.T) {
	for _, flags := range [][]string{nil, {"--pick", "1"}} {
		n := newFakeNode(t).offering()
		n.phases, n.onAccept = wholeLife, func() { panic(http.ErrAbortHandler) }
		got := starling(t, n.URL, append(append([]string{"run"}, flags...), "--", "true")...)
		assert.Equal(t, 0, got.status, got.err)
		assert.Contains(t, got.err, "accepted "+firstID+": ")
	}
}

func TestRunSaysThatASessionMayHaveBeenAccepted(t *testing.T) {
	n := newFakeNode(t).offering()
	n.onAccept = func() {
		delete(n.sessions, firstID) // nothing can be found out
		panic(http.ErrAbortHandler)
	}
	got := starling(t, n.URL, "run", "--pick", "1", "--", "true")
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, "it may have been accepted anyway: check with `starling jobs "+firstID+"`\n")
}

func TestRunDetachedPrintsTheSessionAlone(t *testing.T) {
	n := newFakeNode(t).offering()
	got := starling(t, n.URL, "run", "--detach", "--", "true")
	assert.Equal(t, result{0, firstID + "\n", ""}, got)
}

// full is a disk that is.
type full struct{}

func (full) Write([]byte) (int, error) { return 0, syscall.ENOSPC }

func TestRunFailsIfItCanNotWriteWhatTheSessionPrints(t *testing.T) {
	n := newFakeNode(t).offering()
	n.phases, n.stdout = wholeLife, "hello\n"
	a, _, errs := testApp(t, n.URL)
	a.Out, a.OutWidth = full{}, 0
	assert.Equal(t, 1, execute(t.Context(), a, []string{"run", "--", "echo", "hello"}))
	assert.Contains(t, errs.String(), "COMPLETED at dev")
	assert.Contains(t, errs.String(), "some of its output was not shown: no space left on device\n`starling logs "+firstID+"` shows it\n")
}

func TestWatchShowsProgressOnATerminal(t *testing.T) {
	n := newFakeNode(t).offering()
	n.phases = wholeLife
	a, _, errs := testApp(t, n.URL)
	a.ErrWidth = 80
	require.Equal(t, 0, execute(t.Context(), a, []string{"watch", firstID}), errs)
	assert.Contains(t, errs.String(), "\rWAITING, starts in 12 s")
	assert.Contains(t, errs.String(), "[##########..........] 50 %")
}

func TestOffersThatAnOlderNodeHoldsForAnEstimateAreRejected(t *testing.T) {
	n := newFakeNode(t).offering()
	got := starling(t, n.URL, "offers", "--cores", "2")
	assert.Zero(t, got.status, got.err)
	assert.Contains(t, got.out, "2 estimates")
	assert.Contains(t, got.err, "nothing is held")
	for _, id := range []string{firstID, nextID} {
		assert.Equal(t, ivoa.SessionRejected, n.sessions[id].Phase)
	}
}

func TestATerminalIsToldInWordsWhatAJobHasOccupied(t *testing.T) {
	n := newFakeNode(t).offering()
	n.phases = wholeLife
	n.history = strings.Replace(attempt, `"resources": [`, `"resources": [{"name": "memory-gib-seconds", "amount": "5400", "unit": "s"}, `, 1)
	a, _, errs := testApp(t, n.URL)
	a.ErrWidth = 80
	require.Zero(t, execute(t.Context(), a, []string{"run", "--verbose", "--", "true"}), errs.String())
	assert.Regexp(t, `occupied +(6 core-seconds, )?1.5 GiB-hours of memory`, errs.String())
	assert.NotContains(t, errs.String(), "gib-seconds")
}
