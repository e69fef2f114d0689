package work

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/data/shared"
	"starling/node/data/transfer"
	"starling/node/executor"
	"starling/node/executor/executortest"
)

// funcBackend is a backend whose program is a function.
type funcBackend struct {
	*Area
	program func(*Attempt)
}

func (b funcBackend) Run(ctx context.Context, d *despatch.Despatch, report executor.Reporter) (despatch.Completion, error) {
	attempt, err := b.Attempt(d, report)
	if err != nil {
		return despatch.Completion{}, err
	}
	return attempt.Perform(ctx, func(context.Context, string, *despatch.Run) (*despatch.Completion, error) {
		b.program(attempt)
		return nil, nil
	})
}

func TestPromise28ADownloadIsRepeatedAfterALostMount(t *testing.T) {
	area := newArea(t, func(o *Options) { o.Stager = transfer.New(transfer.Options{AllowPrivate: true}) })
	marker, err := shared.Open(area.Root)
	require.NoError(t, err)
	unmount := sync.OnceFunc(func() { assert.NoError(t, os.Rename(area.Root, area.Root+".away")) })
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		unmount()
		_, _ = w.Write([]byte("data"))
	}))
	defer server.Close()

	var inputs []string
	node := executortest.NewNode()
	e, err := executor.New(executor.Options{
		Client:       &despatch.Client{Base: "http://node", HTTP: &http.Client{Transport: executortest.Transport{Handler: node}}},
		Registration: despatch.Registration{Shared: &despatch.Shared{Directory: area.Root, Marker: marker}},
		Backend:      funcBackend{area, func(a *Attempt) { inputs, _ = filepath.Glob(a.Dir.Work() + "/in/*") }},
		Logger:       slog.New(slog.DiscardHandler),
	})
	require.NoError(t, err)
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	running.Go(func() { assert.NoError(t, e.Run(ctx)) })

	node.Enqueue(staging(server.URL+"/x.fits", nil))
	require.True(t, node.Await(ctx, "a", func(a *executortest.Attempt) bool {
		return slices.ContainsFunc(a.Updates, func(u despatch.Update) bool { return strings.HasPrefix(u.Message, "the job is waiting") })
	}))
	require.NoError(t, os.Rename(area.Root+".away", area.Root))
	require.True(t, node.Await(ctx, "a", func(a *executortest.Attempt) bool { return a.Completion != nil }))
	require.Nil(t, node.Attempt("a").Completion.Failure)
	require.Len(t, inputs, 1, "nothing is left of the first download")
	assert.Equal(t, "x.fits", filepath.Base(inputs[0]))
}
