package executortest

import (
	"archive/tar"
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor"
)

// checkpoints are the claims about $STARLING_CHECKPOINT.
func checkpoints() map[string]func(*testing.T, *world) {
	return map[string]func(*testing.T, *world){
		"CheckpointIsThereInTheNextAttempt":         testCheckpoint,
		"CheckpointIsSavedAtTheLimitOnRequest":      testCheckpointAtLimit,
		"CheckpointKeepsDirectoriesModesAndLinks":   testCheckpointTree,
		"CheckpointIsNoResultAndNotSentAtTheEnd":    testCheckpointUnused,
		"CheckpointThatIsTooLargeIsReported":        testCheckpointTooLarge,
		"CheckpointThatIsDamagedFailsTheAttempt":    testCheckpointDamaged,
		"CheckpointIsSavedByAnExecutorThatRestarts": testCheckpointRestart,
	}
}

const (
	checkpointPath = "/starling-checkpoint"
	checkpointFile = despatch.RoleCheckpoint + ":checkpoint.tar"
)

// checkpointing is a despatch with a checkpoint directory, into which an archive is restored unless that is "".
func (w *world) checkpointing(t testing.TB, ref, archive string, steps ...string) *despatch.Despatch {
	d := Despatch(ref, w.Does(nil, steps...))
	d.Checkpoint = &despatch.Checkpoint{MaxBytes: 1 << 20}
	if archive != "" {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, archive) }))
		t.Cleanup(server.Close)
		d.Checkpoint.Restore = &despatch.Stage{Location: server.URL + "/checkpoint.tar", SHA256: sumOf(archive), Unpack: true}
	}
	return d
}

// ready waits until the program of attempt "a" has printed something.
func (w *world) ready(t testing.TB) {
	t.Helper()
	// The node hears that there is a file, and not of what is printed into it later.
	require.Eventually(t, func() bool {
		for _, u := range w.Attempt("a").Updates {
			if u.File != nil && u.File.Role == despatch.RoleStdout {
				text, _ := os.ReadFile(strings.TrimPrefix(u.File.Location, "file://"))
				return len(text) > 0
			}
		}
		return false
	}, patience, 5*time.Millisecond)
}

// preempt runs attempt "a" until it is ready, and preempts it.
func (w *world) preempt(t testing.TB, d *despatch.Despatch) despatch.Completion {
	t.Helper()
	w.start(t)
	w.Enqueue(d)
	w.ready(t)
	w.Stop("a", despatch.StopPreempted)
	return w.completed(t, "a")
}

func testCheckpoint(t *testing.T, w *world) {
	done := w.preempt(t, w.checkpointing(t, "a", "", "saves:"+checkpointPath+"/state"))
	assert.Equal(t, despatch.Abandoned, done.Outcome, "though the program exits with 0")
	assert.Empty(t, done.CheckpointError)
	w.Enqueue(w.checkpointing(t, "b", w.Attempt("a").Files[checkpointFile], "read:"+checkpointPath+"/state"))
	assert.Equal(t, "saved", printed(t, w.completed(t, "b")))
}

func testCheckpointAtLimit(t *testing.T, w *world) {
	d := w.checkpointing(t, "a", "", "saves:"+checkpointPath+"/state")
	d.Checkpoint.AtLimit = true
	w.start(t)
	w.Enqueue(d)
	w.ready(t)
	w.Stop("a", despatch.StopWalltime)
	assert.True(t, w.completed(t, "a").CheckpointChanged)
	assert.Contains(t, w.Attempt("a").Files, checkpointFile)
}

func testCheckpointTree(t *testing.T, w *world) {
	var before bytes.Buffer
	archive := tar.NewWriter(&before)
	want := map[string]tar.Header{
		"deep/":       {Typeflag: tar.TypeDir, Mode: 0o750},
		"deep/empty/": {Typeflag: tar.TypeDir, Mode: 0o700},
		"deep/run":    {Typeflag: tar.TypeReg, Mode: 0o500},
		"latest":      {Typeflag: tar.TypeSymlink, Mode: 0o777, Linkname: checkpointPath + "/deep/run"},
	}
	for name, h := range want {
		h.Name = name
		require.NoError(t, archive.WriteHeader(&h))
	}
	require.NoError(t, archive.Close())
	w.preempt(t, w.checkpointing(t, "a", before.String(), "read:"+checkpointPath+"/latest", "saves:"+checkpointPath+"/deep/state"))

	want["deep/state"] = tar.Header{Typeflag: tar.TypeReg, Mode: 0o644}
	got := map[string]tar.Header{}
	for after := tar.NewReader(strings.NewReader(w.Attempt("a").Files[checkpointFile])); ; {
		h, err := after.Next()
		if err != nil {
			break
		}
		got[h.Name] = tar.Header{Typeflag: h.Typeflag, Mode: h.Mode, Linkname: h.Linkname}
	}
	assert.Equal(t, want, got)
}

func testCheckpointUnused(t *testing.T, w *world) {
	w.start(t)
	w.Enqueue(w.checkpointing(t, "a", "", "write:"+checkpointPath+"/state:x", "environment"))
	done := w.completed(t, "a")
	assert.Contains(t, strings.Split(printed(t, done), "\n"), "STARLING_CHECKPOINT="+checkpointPath)
	assert.Nil(t, done.Manifest)
	assert.NotContains(t, w.Attempt("a").Files, checkpointFile)
}

func testCheckpointTooLarge(t *testing.T, w *world) {
	d := w.checkpointing(t, "a", "", "saves:"+checkpointPath+"/state")
	d.Checkpoint.MaxBytes = 1000
	done := w.preempt(t, d)
	assert.Equal(t, despatch.Abandoned, done.Outcome)
	assert.Contains(t, done.CheckpointError, "this site keeps at most 1000")
	assert.NotContains(t, w.Attempt("a").Files, checkpointFile)
}

func testCheckpointDamaged(t *testing.T, w *world) {
	d := w.checkpointing(t, "a", string(make([]byte, 1024)), "environment")
	d.Checkpoint.Restore.SHA256 = sumOf("another")
	w.start(t)
	w.Enqueue(d)
	done := w.completed(t, "a")
	require.NotNil(t, done.Failure)
	assert.Equal(t, executor.CodeStaging, done.Failure.Code)
	assert.Contains(t, done.Failure.Message, "the checkpoint can't be restored")
	assert.Nil(t, done.ExitCode, "the program has not run")
}

func testCheckpointRestart(t *testing.T, w *world) {
	w.start(t)
	w.Enqueue(w.checkpointing(t, "a", "", "saves:"+checkpointPath+"/state"))
	w.ready(t)
	w.RefuseFiles(true)
	w.Stop("a", despatch.StopPreempted)
	require.Eventually(t, func() bool { return w.Requests("checkpoint.tar") > 0 }, patience, time.Millisecond)
	w.stop()
	w.RefuseFiles(false)
	w.Unstop("a") // the next life must know it by itself
	w.start(t)
	done := w.completed(t, "a")
	assert.Equal(t, despatch.Abandoned, done.Outcome)
	assert.Contains(t, w.Attempt("a").Files[checkpointFile], "saved")
}
