package work

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// slowFile takes a second for each read.
type slowFile struct{ reads int }

func (f *slowFile) Read(p []byte) (int, error) {
	if f.reads == 0 {
		return 0, io.EOF
	}
	f.reads--
	time.Sleep(time.Second)
	return min(len(p), 1024), nil
}

// The node gives up a stopped attempt that sends nothing for ten minutes, and its results are then deleted.
func TestPromise24ChecksumsDoNotOutlastTheNodesWaitForAStoppedJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, began := &Attempt{stopped: true, summed: readAnyway}, time.Now()
		sum, err := a.checksum(t.Context(), &slowFile{reads: 60})
		require.NoError(t, err)
		assert.NotEmpty(t, sum)
		for range 3 {
			sum, err = a.checksum(t.Context(), &slowFile{reads: 3600})
			require.NoError(t, err)
			assert.Empty(t, sum)
		}
		assert.Less(t, time.Since(began), 10*time.Minute)
	})
}
