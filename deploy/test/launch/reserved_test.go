package launch

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A node that is down finds its port again, however many others are started meanwhile.
func TestAPortIsSomebodysWhileNobodyListensThere(t *testing.T) {
	var one, other reserved
	taken := map[int]bool{}
	for range 200 {
		port, err := one.take()
		require.NoError(t, err)
		assert.False(t, taken[port], port)
		taken[port] = true
	}
	for range 700 {
		port, err := other.take()
		require.NoError(t, err)
		assert.False(t, taken[port], port)
	}
	for _, mark := range append(one, other...) {
		require.NoError(t, mark.Close())
	}
}
