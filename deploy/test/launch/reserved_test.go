package launch

import (
	"net"
	"runtime"
	"strings"
	"testing"
	"time"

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

// The collector closes a listener that nothing refers to, and tests keep a member's node without the member.
func TestANodeKeepsItsPortsForOtherNodesReserved(t *testing.T) {
	member, err := new(Federation).Add("starling", t.TempDir())
	require.NoError(t, err)
	node, mark := member.Node, strings.Replace(member.Raft, "127.0.0.1", "127.0.0.2", 1)
	assert.Never(t, func() bool {
		runtime.GC()
		listener, err := net.Listen("tcp", mark)
		return err == nil && listener.Close() == nil
	}, 200*time.Millisecond, 10*time.Millisecond)
	runtime.KeepAlive(node)
}
