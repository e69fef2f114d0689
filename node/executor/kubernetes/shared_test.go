package kubernetes

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/data/transfer"
	"starling/node/executor/batch"
	"starling/node/executor/executortest"
	"starling/node/executor/kubernetes/kubernetestest"
	"starling/node/executor/work"
)

func TestTheSharedDirectoryIsAClaim(t *testing.T) {
	t.Parallel()
	needEngine(t)
	executortest.ByName(t, func(t *testing.T, dir, script string, change func(*despatch.Despatch)) (despatch.Completion, string) {
		c := kubernetestest.New(t, os.TempDir())
		c.AddClaim("shared", dir)
		stager := transfer.New(transfer.Options{Tries: 1, Directories: transfer.Directories{Shared: dir}})
		defer stager.Close()
		root := t.TempDir()
		b, err := batch.New(batch.Options{
			System: newSystem(t, c, withAgent, func(o *Options) { o.DataClaims[dir] = "shared" }),
			Root:   root, Attempts: filepath.Join(dir, "jobs", filepath.Base(root)), Stager: stager, Logger: slog.New(slog.DiscardHandler),
			Timing: batch.Timing{Soon: 10 * time.Millisecond, Idle: 50 * time.Millisecond},
		})
		require.NoError(t, err)
		defer b.Close()
		d := executortest.Despatch("a", containing(nil, "sh", "-c", script))
		d.Checkpoint = &despatch.Checkpoint{}
		change(d)
		done, err := b.Run(t.Context(), d, func(despatch.Update) {})
		require.NoError(t, err)
		stdout, _ := os.ReadFile(filepath.Join(b.Attempts, "session-of-a.1", work.StdoutFile))
		return done, string(stdout)
	})
}
