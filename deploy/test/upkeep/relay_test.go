package upkeep

import (
	"net"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

// relays pass TCP connections on, count their bytes together, and can interfere once.
type relays struct {
	passed atomic.Int64
	// interfere gets the first large read after so many bytes. It may change it, and reports whether to cut the connection.
	interfere atomic.Pointer[func(read []byte) (cut bool)]
	after     int64
}

// to returns the address of a new relay.
func (r *relays) to(t *testing.T, address string) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	var running sync.WaitGroup
	t.Cleanup(func() {
		listener.Close()
		running.Wait()
	})
	running.Go(func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			far, err := net.Dial("tcp", address)
			if err != nil {
				near.Close()
				continue
			}
			running.Go(func() { r.pass(near, far) })
			running.Go(func() { r.pass(far, near) })
		}
	})
	return listener.Addr().String()
}

func (r *relays) pass(to, from net.Conn) {
	defer to.Close()
	defer from.Close()
	buffer := make([]byte, 256<<10)
	// Left alone, the kernel keeps 4 MiB for each connection, which would count as passed.
	_ = to.(*net.TCPConn).SetWriteBuffer(len(buffer))
	for {
		n, err := from.Read(buffer)
		if r.passed.Add(int64(n)) > r.after && n >= 16<<10 { // and so is part of a file, not of the nodes' log
			if interfere := r.interfere.Swap(nil); interfere != nil && (*interfere)(buffer[:n]) {
				return
			}
		}
		if _, unwritten := to.Write(buffer[:n]); err != nil || unwritten != nil {
			return
		}
	}
}
