package peer

import (
	"bufio"
	"net"
	"net/http"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"starling/federation/sockets/memnet"
)

// After a burst, a client keeps connections that it has dialled and not needed. If the other node closed one just as a
// POST sets out on it, that would fail.
func TestAConnectionWaitsForItsFirstRequestAsLongAsClientsKeepIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn := dialSilently(t, "f")
		time.Sleep(keepIdle)
		_, err := conn.Write([]byte("POST /peer/x HTTP/1.1\r\nHost: b\r\n\r\n"))
		require.NoError(t, err)
		answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
		require.NoError(t, err)
		defer answer.Body.Close()
		require.Equal(t, http.StatusOK, answer.StatusCode)
	})
}

// Whoever isn't a member keeps no connection, and so gets no more time than for any header.
func TestANewcomersSilentConnectionIsClosedSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn := dialSilently(t, "")
		began := time.Now()
		_, err := conn.Read(make([]byte, 1))
		require.Error(t, err)
		require.LessOrEqual(t, time.Since(began), readHeaderTimeout+time.Second)
	})
}

// dialSilently connects a node of some federation to one of f, and sends no request.
func dialSilently(t *testing.T, federation string) net.Conn {
	w, network := dev(t), memnet.New()
	on := func(addr string) func(*Options) {
		return func(o *Options) { o.Host, o.Listen = network.Host(netip.MustParseAddr(addr)), addr+":7735" }
	}
	a, b := w.port("a", federation, on("127.0.1.1")), w.port("b", "f", on("127.0.2.1"))
	b.Serve(greet)
	conn, err := a.dial(t.Context(), protocolHTTP, "b", b.Addr())
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}
