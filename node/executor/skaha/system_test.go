package skaha

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/data/transfer"
	"starling/node/executor/batch"
	"starling/node/executor/executortest"
	"starling/node/executor/skaha/skahatest"
	"starling/node/executor/work"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// await is how long a test waits for what must come, look how often it looks.
const (
	await = time.Minute
	look  = 5 * time.Millisecond
)

// seen is where the sessions of tests have the storage that they share.
const seen = "/arc/projects/starling"

// platform makes a stand-in, and what speaks to it.
func platform(t testing.TB, o skahatest.Options, change ...func(*Options)) (*skahatest.Platform, *System) {
	t.Helper()
	if o.Directory == "" {
		o.Directory = t.TempDir()
	}
	o.Seen, o.Users = seen, map[string]string{"secret": "starling", "token of ada": "ada", "token of ben": "ben"}
	p := skahatest.New(t, o)
	own := Options{
		Place: Place{URL: p.URL}, HTTP: &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}, Directory: o.Directory, Seen: seen,
		Token: func() (identity.Secret, error) { return identity.NewSecret("secret"), nil }, Image: image,
	}
	for _, c := range change {
		c(&own)
	}
	s, err := New(own)
	require.NoError(t, err)
	return p, s
}

// image is one that the stand-in has.
const image = skahatest.Host + "/skaha/base:1"

// containing is a container that runs a command.
func containing(command ...string) jsontext.Value {
	value, _ := json.Marshal(map[string]any{"kind": ivoa.KindDockerContainer, "image": map[string]any{"locations": []string{image}}, "command": command})
	return value
}

// jobOf is a job that is about to be submitted.
func jobOf(t testing.TB, s *System, d *despatch.Despatch) *batch.Job {
	t.Helper()
	stager := transfer.New(transfer.Options{})
	t.Cleanup(stager.Close)
	area, err := work.Open(work.Options{Root: filepath.Join(s.Directory, d.HistoryRef), Stager: stager, Logger: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	t.Cleanup(area.Close)
	attempt, err := area.Attempt(d, func(despatch.Update) {})
	require.NoError(t, err)
	require.NoError(t, attempt.Begin("run"))
	return &batch.Job{Name: d.Session.UUID + "-1-0", Attempt: attempt, Run: d.Sequence[0].Run, Grace: time.Minute}
}

// ended waits for a job's end.
func ended(t testing.TB, s *System, job *batch.Job) batch.End {
	t.Helper()
	require.Eventually(t, func() bool {
		all, err := s.List(t.Context())
		require.NoError(t, err)
		status, listed := all[job.Name]
		return !listed || status.Phase == batch.Ended
	}, await, look)
	end, err := s.End(t.Context(), job)
	require.NoError(t, err)
	return end
}

func printed(t testing.TB, job *batch.Job) string {
	t.Helper()
	text, err := os.ReadFile(job.Dir.Join(work.StdoutFile))
	require.NoError(t, err)
	return string(text)
}

func TestASessionRunsAProgramAndTellsHowItEnded(t *testing.T) {
	t.Parallel()
	_, s := platform(t, skahatest.Options{})
	job := jobOf(t, s, executortest.Despatch("a", containing("sh", "-c", `echo "$0" "$1"; echo warned >&2; exit 3`, "it's", `a "$HOME" \ word`)))
	require.NoError(t, s.Submit(t.Context(), job))
	end := ended(t, s, job)
	if end.Failure != nil {
		t.Fatalf("%+v", end.Failure.Failure)
	}
	require.NotNil(t, end.ExitCode)
	assert.Equal(t, 3, *end.ExitCode)
	assert.Equal(t, "it's a \"$HOME\" \\ word\n", printed(t, job))
	assert.False(t, end.End.Before(end.Start))
	assert.NotNil(t, end.CPU)
	_ = context.Background
}

func TestPromise14WritingToAStreamByNameErasesNothing(t *testing.T) {
	t.Parallel()
	_, s := platform(t, skahatest.Options{})
	job := jobOf(t, s, executortest.Despatch("a", containing("sh", "-c", "sleep 600 & echo one; echo two >/dev/stdout")))
	require.NoError(t, s.Submit(t.Context(), job))
	assert.Equal(t, new(0), ended(t, s, job).ExitCode)
	assert.Equal(t, "one\ntwo\n", printed(t, job))
}
