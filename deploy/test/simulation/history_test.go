package simulation

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/simulation/evidence"
)

// What a test's directory has beside the files of its evidence.Recorder.
const (
	testFile   = "test"       // the test's name
	outputFile = "output.txt" // what it has printed, and the stacks of a panic
	liveDir    = "live"       // the directories of the sites and the users, while it runs
	dataDir    = "data"       // the same, as they were when it failed
)

// history is the evidence of one test. Its directory is removed if the test passes, and left to TestMain otherwise.
type history struct {
	*evidence.Recorder
	root string
}

func newHistory(t *testing.T) *history {
	root, err := os.MkdirTemp(os.Getenv(workVariable), "")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(root, testFile), []byte(t.Name()), 0o600))
	require.NoError(t, os.Mkdir(filepath.Join(root, liveDir), 0o700))
	h := &history{evidence.NewRecorder(root), root}
	t.Cleanup(func() {
		assert.NoError(t, h.Close())
		if !keepsEvidence(t) {
			assert.NoError(t, os.RemoveAll(root))
		}
	})
	return h
}

func keepsEvidence(t *testing.T) bool { return t.Failed() || os.Getenv(keepVariable) != "" }

func (h *history) note(format string, args ...any) {
	h.Note(evidence.History, fmt.Sprintf(format, args...))
}

// alias has stories show a word, such as <alice7>, in place of a job's id, or nothing in place of a path.
func (h *history) alias(text, word string) { h.Name(text, strings.Trim(word, "<>")) }

// logger returns the log of a process, which ends when that is killed.
func (h *history) logger(p *process) *slog.Logger {
	return h.Logger(p.name, func() bool { return !p.killed.Load() })
}

// freezeData copies the sites' directories at one instant, before their shutdown changes them.
func (h *history) freezeData() {
	synctest.Wait()
	if err := copyTree(filepath.Join(h.root, liveDir), filepath.Join(h.root, dataDir), map[uint64]string{}); err != nil {
		h.note("the copy of the data is incomplete: %v", err)
	}
}
