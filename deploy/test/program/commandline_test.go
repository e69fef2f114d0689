package program

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var uuidPattern = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

// The command line, from an offer to the bill, against a real node.
func TestTheCommandLineFromOfferToStatement(t *testing.T) {
	t.Parallel()
	n := start(t)
	dir := t.TempDir()
	well := func(got said) said {
		t.Helper()
		assert.Zero(t, got.status, got.err)
		return got
	}
	table := func(got said) said {
		t.Helper()
		for line := range strings.Lines(got.out) {
			assert.LessOrEqual(t, utf8.RuneCountInString(strings.TrimRight(line, "\n")), 80, line)
		}
		return well(got)
	}

	// A command, without a file.
	got := well(n.starling("run", "--", "bash", "-c", "echo to-out; echo to-err >&2; echo content > made.txt"))
	assert.Equal(t, "to-out\n", got.out)
	assert.Contains(t, got.err, "COMPLETED")
	id := uuidPattern.FindString(regexp.MustCompile(`accepted (\S+)`).FindString(got.err))
	require.NotEmpty(t, id, got.err)

	// What it left.
	assert.Equal(t, "to-out\n", n.starling("logs", id).out)
	table(n.starling("files", id, "--all", "-d", dir))
	content, err := os.ReadFile(filepath.Join(dir, "made.txt"))
	require.NoError(t, err)
	assert.Equal(t, "content\n", string(content))
	assert.Contains(t, table(n.starling("sessions")).out, id[:len("01a204df-c7e0")])
	assert.Contains(t, table(n.starling("history")).out, "COMPLETED")
	assert.Contains(t, table(n.starling("statement")).out, "monetary")
	assert.Contains(t, n.starling("-o", "json", "sessions", id).out, `"phase"`)

	// Step by step.
	offer := uuidPattern.FindString(table(n.starling("offers", "--for", "1m", "--", "sleep", "1000")).out)
	table(n.starling("accept", offer))
	n.await(offer, "RUNNING")
	table(n.starling("cancel", offer))
	got = n.starling("watch", offer)
	assert.Equal(t, 1, got.status, "a job that was cancelled")
	assert.Contains(t, got.err, "CANCELLED")

	// A NO.
	got = n.starling("run", "--cores", "512", "--", "true")
	assert.Equal(t, 1, got.status)
	assert.Empty(t, got.out)
	assert.Contains(t, got.err, "NO: ")
	assert.Contains(t, got.err, "512")

	// The node's own files, when it is down.
	require.Zero(t, n.Stop())
	assert.Equal(t, "the ledger balances\n", n.starling("debug", "audit", "--data", n.Data).out)
	assert.Contains(t, n.starling("debug", "session", id, "--data", n.Data).out, "COMPLETED")
}
