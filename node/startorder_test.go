package node

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/data/shared"
	"starling/node/owner"
	"starling/node/site"
)

// systemd starts both at once, and the executor serves the shared directory.
func TestANodeThatStartsBeforeItsExecutorLogsNoError(t *testing.T) {
	dir := t.TempDir()
	log, err := os.Create(filepath.Join(dir, "log"))
	require.NoError(t, err)
	t.Cleanup(func() { log.Close() })
	w := newWorld(t, func(o *site.Options) {
		o.Logger = slog.New(slog.NewTextHandler(log, nil))
		o.Shared.Directory = filepath.Join(dir, "shared")
		o.Areas = append(o.Areas, filepath.Join(o.Shared.Directory, shared.Jobs))
		o.Owner = &owner.Client{Socket: filepath.Join(dir, "s"), Directory: o.Shared.Directory, Accept: func(string) error { return nil }}
	})
	require.NoError(t, w.booking.Space.AwaitCount(t.Context()))
	w.sweepHomes(t.Context(), time.Now())
	logged, err := os.ReadFile(log.Name())
	require.NoError(t, err)
	assert.NotContains(t, string(logged), "level=ERROR")
	assert.Contains(t, string(logged), "shared.socket", "an executor that never comes must leave a trace")
}
