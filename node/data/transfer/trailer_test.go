package transfer

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"starling/node/data/tree"
)

// countingFile counts the bytes that are read of it.
type countingFile struct {
	io.ReadSeeker
	read int64
}

func (f *countingFile) Read(p []byte) (int, error) {
	n, err := f.ReadSeeker.Read(p)
	f.read += int64(n)
	return n, err
}

// Wherever an upload goes back to or goes on from, it ends with the checksum of the whole file.
func TestATrailerIsRightAfterAnySeeks(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		content := rapid.StringN(1, 100, -1).Draw(t, "content")
		source, err := NewSource(t.Context(), strings.NewReader(content+"grown"), int64(len(content)), unchanged)
		require.NoError(t, err)
		body, want := source.WithTrailer(), content+sum(content)
		for range rapid.IntRange(1, 5).Draw(t, "tries") {
			from := rapid.IntRange(0, len(want)).Draw(t, "from")
			to := rapid.IntRange(from, len(want)).Draw(t, "to")
			_, err := body.Seek(int64(from), io.SeekStart)
			require.NoError(t, err)
			got, err := io.ReadAll(io.LimitReader(body, int64(to-from)))
			require.NoError(t, err)
			require.Equal(t, want[from:to], string(got))
		}
	})
}

func TestAFileThatHasChangedOrShrunkGetsNoTrailer(t *testing.T) {
	for content, changed := range map[string]bool{"whole": true, "who": false} {
		source, err := NewSource(t.Context(), strings.NewReader(content), 5, func() bool { return changed })
		require.NoError(t, err)
		_, err = io.ReadAll(source.WithTrailer())
		assert.ErrorIs(t, err, tree.ErrChanged)
	}
}

func TestAnAnswerHasAChecksumOnlyOfAllOfAnUnchangedFile(t *testing.T) {
	blank := strings.Repeat("-", TrailerSize)
	for _, tt := range []struct {
		span, want string
		changed    bool
	}{{"", "whole" + sum("whole"), false}, {"bytes=0-", "whole" + sum("whole"), false}, {"", "whole" + blank, true}, {"bytes=3-", "le" + blank, false}, {"bytes=7-", blank[2:], false}} {
		file := &countingFile{ReadSeeker: strings.NewReader("whole")}
		content, err := ServeWithTrailer(t.Context(), file, 5, func() bool { return tt.changed })
		require.NoError(t, err)
		r, w := httptest.NewRequest(http.MethodGet, "/", nil), httptest.NewRecorder()
		r.Header.Set("Range", tt.span)
		w.Header().Set("Content-Type", "application/octet-stream")
		http.ServeContent(w, r, "", time.Time{}, content)
		assert.Equal(t, tt.want, w.Body.String(), tt.span)
		assert.EqualValues(t, max(len(tt.want)-TrailerSize, 0), file.read, "no byte is read that isn't sent")
	}
}

func TestSendingReadsEachByteOnceInLittleMemory(t *testing.T) {
	const size = 64 << 20
	file := &countingFile{ReadSeeker: bytes.NewReader(make([]byte, size))}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	source, err := NewSource(t.Context(), file, size, unchanged)
	require.NoError(t, err)
	_, err = io.Copy(io.Discard, source.WithTrailer())
	require.NoError(t, err)
	runtime.ReadMemStats(&after)
	assert.EqualValues(t, size, file.read)
	assert.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(size/8))
}

func TestAFileThatIsBeingWrittenFailsLongBeforeItsEnd(t *testing.T) {
	file := &countingFile{ReadSeeker: bytes.NewReader(make([]byte, 2*MaxHashedFirst))}
	source, err := NewSource(t.Context(), file, 2*MaxHashedFirst, func() bool { return true })
	require.NoError(t, err)
	_, err = io.Copy(io.Discard, source.WithTrailer())
	assert.ErrorIs(t, err, tree.ErrChanged)
	assert.EqualValues(t, MaxHashedFirst, file.read)
}
