package main

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"starling/cmd/starling/daemon"
	"starling/deploy/test/faults/check"
	"starling/deploy/test/faults/load"
	"starling/deploy/test/launch"
	"starling/node/config"
	"starling/node/executor/process"
)

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "shim" { // the node starts this program again for each job
		os.Exit(process.Main(os.Args[2:]))
	}
	goleak.VerifyTestMain(m)
}

// open runs a whole node in this process, and returns it as users reach it.
func open(t *testing.T, executors []string, now func() time.Time) load.Site {
	address, release, err := launch.Reserve()
	require.NoError(t, err)
	t.Cleanup(release)
	c := config.Default(true)
	c.Name, c.Data, c.Executors = "a", t.TempDir(), executors
	c.Capacity = config.Capacity{Cores: 8, Memory: 16, Storage: 100}
	c.HTTP, c.URL = address, "http://"+address
	c.Offers.HoldTime, c.Offers.HoldGroupsPerUser = 10*time.Second, 1000
	log := slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn}))
	running, err := daemon.Open(t.Context(), daemon.Options{Config: c, Version: "test", Log: log, Now: now})
	require.NoError(t, err)
	transport := &http.Transport{MaxIdleConnsPerHost: 64}
	t.Cleanup(func() { transport.CloseIdleConnections(); assert.NoError(t, running.Close()) })
	return load.Development(c.Name, c.URL, c.Data, &http.Client{Transport: transport})
}

// Nothing is found where nothing is wrong, and every check has something to look at.
func TestANodeUnderLoadKeepsItsPromises(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 12*time.Minute) // for a test that hangs
	defer cancel()
	sites := []load.Site{open(t, []string{"process"}, nil)}
	l, err := load.Start(ctx, load.Options{Sites: sites, Seed: 7, Rate: 400, Pace: 10 * time.Millisecond, ChainInterval: 500 * time.Millisecond})
	require.NoError(t, err)
	for _, kind := range []load.Kind{load.Accept, load.Direct, load.Cancel, load.Pry, load.ReadHistory, load.CompleteAgain, load.CompleteOtherwise, load.Send} {
		require.Eventually(t, func() bool { return l.Figures().Answered[kind] > 1 }, 5*time.Minute, 50*time.Millisecond, kind)
	}
	record, err := l.Stop(ctx)
	require.NoError(t, err)
	found, err := check.Promises(ctx, sites, record)
	require.NoError(t, err)
	assert.Empty(t, found.Broken)
	assert.Len(t, found.Looked, 21)
}

// A clock that is set, an hour off and right again, ends neither offers nor what runs.
func TestAClockThatLeapsEndsNoOfferAndNoWork(t *testing.T) {
	var off atomic.Int64
	a := open(t, []string{"simulator"}, func() time.Time { return time.Now().Add(time.Duration(off.Load())) })
	token, err := a.Token(load.Operator)
	require.NoError(t, err)
	var session struct {
		Phase  string
		Offers []struct{ Meta struct{ UUID string } }
	}
	ask := func(method, path, body string) {
		t.Helper()
		r, err := http.NewRequestWithContext(t.Context(), method, a.URL+path, bytes.NewReader([]byte(body)))
		require.NoError(t, err)
		r.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}}
		answer, err := a.Client.Do(r)
		require.NoError(t, err)
		defer answer.Body.Close()
		require.Less(t, answer.StatusCode, 400, "%s", path)
		require.NoError(t, json.NewDecoder(answer.Body).Decode(&session))
	}
	var offers []string
	for range 3 {
		ask("POST", "/requests", `{"executable": {"kind": "https://www.purl.org/ivoa.net/Calycopis-openapi/schema/v1.0/kinds/executable/docker-container.yaml",
			"image": {"locations": ["example.org/nothing:1"]}, "command": [1, 0]},
			"schedule": {"requested": {"duration": "PT1M"}}}`)
		offers = append(offers, session.Offers[0].Meta.UUID)
	}
	for i, leap := range []time.Duration{0, time.Hour, 0} {
		off.Store(int64(leap))
		ask("POST", "/sessions/"+offers[i], `{"kind": "uri:enum-value-update", "path": "/phase", "value": "ACCEPTED"}`)
	}
	for _, id := range offers {
		require.Eventually(t, func() bool { ask("GET", "/sessions/"+id, ""); return session.Phase == "COMPLETED" }, time.Minute, 10*time.Millisecond)
	}
}
