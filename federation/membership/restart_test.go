package membership

import (
	"bytes"
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/stretchr/testify/require"
)

// Others go on gossiping to a node that was killed, and about it. What they say must not keep
// its next process from taking itself for alive: it could never refute its death.
func TestANodeIsAliveWhateverItHearsOfItselfAsItStarts(t *testing.T) {
	w := newWorld(t)
	other := w.start(w.options("other"))
	o := w.newcomer("restarted", other)
	var sent tape
	o.Wrap = func(inner memberlist.NodeAwareTransport) memberlist.NodeAwareTransport {
		sent.NodeAwareTransport = inner
		return &sent
	}
	first, err := Start(t.Context(), o)
	require.NoError(t, err)
	require.Eventually(t, func() bool { return len(sent.packets()) >= 4 }, patience, time.Millisecond, "it says that it is alive")
	o = w.options("restarted")
	o.Listen, o.File, o.Log = first.Addr(), "", nil
	require.NoError(t, first.Close())

	gossip, stop := context.WithCancel(t.Context())
	var wait sync.WaitGroup
	defer wait.Wait()
	defer stop()
	wait.Go(func() {
		for gossip.Err() == nil {
			for _, packet := range sent.packets() {
				_, _ = other.wire.WriteTo(packet, o.Listen)
			}
		}
	})
	for restart := range 200 {
		m, err := Start(t.Context(), o)
		require.NoError(t, err)
		alive := slices.ContainsFunc(m.list.Members(), func(n *memberlist.Node) bool { return n.Name == "restarted" })
		require.NoError(t, m.Close())
		require.True(t, alive, "at restart %d", restart)
	}
}

// A tape is a transport that keeps the packets that it sends.
type tape struct {
	memberlist.NodeAwareTransport
	mu   sync.Mutex
	kept [][]byte
}

func (t *tape) WriteToAddress(b []byte, to memberlist.Address) (time.Time, error) {
	t.mu.Lock()
	t.kept = append(t.kept, bytes.Clone(b))
	t.mu.Unlock()
	return t.NodeAwareTransport.WriteToAddress(b, to)
}

func (t *tape) packets() [][]byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.kept)
}
