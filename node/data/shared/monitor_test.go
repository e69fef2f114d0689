package shared

import (
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAStallEndsThoughItsReadsNeverReturn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hanging atomic.Int64
		remounted := time.Now().Add(10 * time.Minute)
		m := NewMonitor("", "m", func(string) (string, error) {
			if time.Now().Before(remounted) {
				hanging.Add(1)
				<-t.Context().Done()
			}
			return "m", nil
		})
		assert.Equal(t, Stalled, m.Check())
		known := time.Now()
		assert.Equal(t, Stalled, m.Check())
		assert.Zero(t, time.Since(known))
		assert.True(t, m.Await(t.Context()))
		assert.Less(t, hanging.Load(), int64(12))
	})
}

func TestOnlyTheKnownMarkerIsNoOutage(t *testing.T) {
	dir := t.TempDir()
	m := NewMonitor(dir, "", nil)
	assert.Equal(t, Unmounted, m.Check())
	_, err := Open(dir)
	require.NoError(t, err)
	assert.NoError(t, m.Check())
	require.NoError(t, os.WriteFile(filepath.Join(dir, markerFile), []byte("other"), 0o600))
	assert.Equal(t, Replaced, m.Check())
}

func TestATrialSaysWhatIsMissing(t *testing.T) {
	dir := t.TempDir()
	assert.Contains(t, Try(dir), "no file can be written")
	require.NoError(t, os.Mkdir(filepath.Join(dir, Jobs), 0o700))
	assert.Empty(t, Try(dir))
	assert.Empty(t, missingOptions("nfs4", map[string]string{"hard": "", "acdirmax": "1", "acregmax": "1"}))
	assert.True(t, delaysTimes("gpfs"))
	assert.Empty(t, missingOptions("gpfs", map[string]string{"rw": ""}))
	assert.Regexp(t, "actimeo=1.*nocto.*hard", missingOptions("nfs4", map[string]string{"soft": "", "nocto": ""}))
}
