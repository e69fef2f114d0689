package simulation

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// uploadSlowly begins an upload of a byte a second.
func (s *site) uploadSlowly(u user, content string) (wait func() (arrived bool)) {
	body, feed := io.Pipe()
	r, err := http.NewRequest(http.MethodPut, fmt.Sprintf("%s/uploads/%x?bytes=%d", s.config.URL, sha256.Sum256([]byte(content)), len(content)), body)
	require.NoError(s.f.t, err)
	r.Header.Set("Authorization", "Bearer "+s.token(u))
	var running sync.WaitGroup
	arrived := false
	running.Go(func() {
		defer feed.Close()
		for _, b := range []byte(content) {
			_, _ = feed.Write([]byte{b}) // the answer says if it fails
			time.Sleep(time.Second)
		}
	})
	running.Go(func() {
		answer, err := (&http.Transport{DialContext: s.f.laptop.DialContext, DisableKeepAlives: true}).RoundTrip(r)
		if err == nil {
			answer.Body.Close()
			arrived = answer.StatusCode == http.StatusOK
		}
		body.Close()
	})
	time.Sleep(time.Second)
	return func() bool { running.Wait(); return arrived }
}

func TestAStepWaitsForAnotherUploadOfItsInput(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		arrived := f.a.uploadSlowly(alice, "1 2 3")
		defer func() { assert.True(t, arrived()) }()
		task := `{"inputs": [{"path": "/input/table", "content": "1 2 3"}], "executors": [{"image": "sim", "command": ["sim", "step", "1s"]}]}`
		var made struct{ ID string }
		require.NoError(t, f.a.call(t.Context(), f.a.token(alice), http.MethodPost, "/ga4gh/tes/v1/tasks", task, &made))
		require.NotEmpty(t, made.ID)
	})
}

func TestRunWaitsForALongUploadOfTheSameFile(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		line := strings.Repeat("x", 200)
		arrived := f.a.uploadSlowly(alice, line+"\n")
		defer func() { assert.True(t, arrived()) }()
		run := f.a.try(alice, "run --data %s -- sim fit 1s", f.file("table", line))
		require.Zero(t, run.status, run.err)
		require.Equal(t, 1, strings.Count(run.err, "being uploaded"), "it says once why it waits")
		require.Equal(t, map[string]string{"table": line}, f.awaitStart("fit").inputs)
	})
}

func TestASiteThatHasLostAnUploadGetsItBackForARun(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--site a,b --array 1-30 --cores 2 --data %s -- sim scan 30s", f.file("table", "1 2 3"))
		f.awaitStarts("scan", 4)
		f.settle()
		f.a.loseDisk()
		time.Sleep(pastTakeover(f.a))
		f.a.start()
		f.b.await(alice, id, "COMPLETED")
	})
}
