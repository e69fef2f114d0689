package kubernetes

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// Wherever connections break, and though timestamps repeat or fall, the file has each byte once.
func TestALogIsCopiedWholeHoweverOften(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var log, want string
		oldKubelet := rapid.Bool().Draw(t, "old kubelet")
		at := time.Date(2026, 8, 14, 9, 0, 0, 0, time.UTC)
		for _, line := range rapid.SliceOfN(rapid.StringMatching(`[a-z2 ]{0,9}\n`), 1, 20).Draw(t, "lines") {
			if pause := rapid.IntRange(-2, 3).Draw(t, "pause"); pause != 0 {
				at = at.Add(time.Duration(pause)*time.Millisecond + 1)
			}
			stamp := at.Format("2006-01-02T15:04:05.000000000Z ")
			log += stamp
			for range rapid.IntRange(-5, 2).Draw(t, "full entries") {
				entry := strings.Repeat("x", entryBytes)
				if log, want = log+entry, want+entry; oldKubelet {
					log += stamp
				}
			}
			log, want = log+line, want+line
		}
		var c cursor
		var out bytes.Buffer
		for _, cut := range rapid.SliceOfN(rapid.IntRange(0, len(log)), 0, 10).Draw(t, "cuts") {
			require.Error(t, c.copy(&out, io.MultiReader(strings.NewReader(log[:cut]), iotest.ErrReader(io.ErrClosedPipe))))
		}
		require.NoError(t, c.copy(&out, strings.NewReader(log)))
		assert.Equal(t, want, out.String())
		assert.False(t, c.Gap)
	})
}

// Whatever a server sends for a log, the cursor counts what was written.
func FuzzLog(f *testing.F) {
	f.Add([]byte("2026-08-14T09:12:33.000000001Z a line\n2026-08-14T09:12:34Z \n2026-08-14T09:12:34Z the rest"))
	f.Add([]byte("failed to create fsnotify watcher: too many open files"))
	f.Fuzz(func(t *testing.T, text []byte) {
		var c cursor
		var out bytes.Buffer
		for _, log := range [][]byte{text[:len(text)/2], text} {
			_ = c.copy(&out, bytes.NewReader(log))
			assert.EqualValues(t, out.Len(), c.Size)
		}
	})
}
