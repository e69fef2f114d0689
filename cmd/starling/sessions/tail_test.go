package sessions

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// The last lines don't depend on the pieces in which they arrive.
func TestTailKeepsTheLastLines(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var got strings.Builder
		tail := tailWriter{to: &got, limit: rapid.IntRange(1, 4).Draw(t, "limit")}
		pieces := rapid.SliceOf(rapid.StringMatching(`[ab\n]*`)).Draw(t, "pieces")
		for _, piece := range pieces {
			_, err := tail.Write([]byte(piece))
			require.NoError(t, err)
		}
		require.NoError(t, tail.flush())
		lines := slices.Collect(strings.Lines(strings.Join(pieces, "")))
		require.Equal(t, strings.Join(lines[max(0, len(lines)-tail.limit):], ""), got.String())
	})
}
