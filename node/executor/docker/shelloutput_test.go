package docker

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAShellsStatusIsFoundWhereverItsOutputIsSplit(t *testing.T) {
	const before, after = "a\x01MAb\x01", "late\x01"
	printed := []byte(before + "\x01MARK137" + after)
	for size := 1; size <= len(printed); size++ {
		var got strings.Builder
		ended := make(chan struct{})
		rest := &tail{to: &got, ended: ended}
		filter := &statusFilter{to: rest, mark: []byte("\x01MARK"), ended: ended}
		for piece := range slices.Chunk(printed, size) {
			_, err := filter.Write(piece)
			require.NoError(t, err)
		}
		require.True(t, filter.found(), size)
		assert.Equal(t, 137, filter.status, size)
		assert.True(t, strings.HasPrefix(before, got.String()), "what comes after the end must not wait for the client: %q", got.String())
		require.NoError(t, rest.flush())
		assert.Equal(t, before+after, got.String(), size)
	}
}
