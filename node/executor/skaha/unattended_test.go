package skaha

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/executor/batch"
	"starling/node/executor/executortest"
	"starling/node/executor/work"
)

// unattended returns a submitted job whose user's token has ended, and a function that plays its session.
func unattended(t *testing.T, line string) (s *System, job *batch.Job, session func()) {
	s, err := New(Options{Place: Place{URL: "http://127.0.0.1"}, Directory: t.TempDir(), Seen: seen, AsUsers: true})
	require.NoError(t, err)
	job = jobOf(t, s, executortest.Despatch("a", containing("true")))
	f := s.remember(job).files
	run := script{there: string(job.Dir), job: string(f), start: string(f), owner: os.Getuid(), pace: 1, command: []string{"sh", "-c", line}}
	require.NoError(t, f.make(job, run.String()))
	return s, job, func() { _ = exec.Command("sh", f.join(runFile)).Run() }
}

func TestPromise7AJobThatWasCancelledWhileItWaitedNeverBegins(t *testing.T) {
	t.Parallel()
	s, job, session := unattended(t, "echo ran")
	require.NoError(t, s.Cancel(t.Context(), job.Name, 0))
	session()
	assert.Empty(t, printed(t, job))
}

func TestPromise7ACancelEndsAJobWhoseSessionHasVanished(t *testing.T) {
	t.Parallel()
	s, job, _ := unattended(t, "true")
	require.NoError(t, os.WriteFile(filesOf(job).join(begunFile), []byte("begun\n"), 0o666))
	for _, want := range []batch.Phase{batch.Running, batch.Ended} {
		require.NoError(t, s.Cancel(t.Context(), job.Name, 0))
		all, err := s.List(t.Context())
		require.NoError(t, err)
		assert.Equal(t, want, all[job.Name].Phase)
		s.Now = func() time.Time { return time.Now().Add(time.Hour) }
	}
}

func TestPromise28ATimeLimitThatCannotBeReadStopsNoProgram(t *testing.T) {
	t.Parallel()
	_, job, session := unattended(t, "rm "+timeFile+"; sleep 1.5")
	session()
	told, whole := filesOf(job).ended()
	assert.True(t, whole)
	assert.False(t, told.expired)
	said, err := os.ReadFile(filepath.Join(string(job.Dir), work.StderrFile))
	require.NoError(t, err)
	assert.Empty(t, said)
}
