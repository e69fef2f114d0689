package work

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestResultsOfARetiredExecutorExpireAfterItsOwnRetention(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const day = 24 * time.Hour
		jobs := t.TempDir()
		open := func(name string, retention time.Duration) *Area {
			return newArea(t, func(o *Options) { o.Shared, o.Retention = filepath.Join(jobs, name), retention })
		}
		retired := open("retired", 3*day)
		attempt := filepath.Join(retired.Shared, "session.1")
		require.NoError(t, os.Mkdir(attempt, 0o700))
		require.NoError(t, os.Chtimes(attempt, time.Now(), time.Now()))
		synctest.Wait()
		retired.Close()

		open("successor", day)
		time.Sleep(2 * day)
		assert.DirExists(t, attempt)
		time.Sleep(2 * day)
		assert.NoDirExists(t, attempt)
	})
}

func TestPromise25AnExecutorWhoseClockIsAheadTakesNoOtherForRetired(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const ahead = 100 * 24 * time.Hour
		jobs := t.TempDir()
		other := filepath.Join(jobs, "other")
		attempt := filepath.Join(other, "session.1")
		require.NoError(t, os.MkdirAll(attempt, 0o700))
		require.NoError(t, os.Chtimes(attempt, time.Time{}, time.Now().Add(-ahead)))
		newArea(t, func(o *Options) { o.Shared = filepath.Join(jobs, "ahead") })
		for range 10 {
			note := sweeperNote{Swept: time.Now().Add(-ahead), RetentionSeconds: 7 * 24 * 3600}
			require.NoError(t, Dir(other).Write(sweeperFile, note))
			time.Sleep(sweepEvery)
		}
		assert.DirExists(t, attempt)
	})
}
