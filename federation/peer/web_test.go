package peer

import (
	"bufio"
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
		w, network := dev(t), memnet.New()
		on := func(addr string) func(*Options) {
			return func(o *Options) { o.Host, o.Listen = network.Host(netip.MustParseAddr(addr)), addr+":7735" }
		}
		a, b := w.port("a", "f", on("127.0.1.1")), w.port("b", "f", on("127.0.2.1"))
		b.Serve(greet)
		conn, err := a.dial(t.Context(), protocolHTTP, "b", b.Addr())
		require.NoError(t, err)
		defer conn.Close()
		time.Sleep(keepIdle)
		_, err = conn.Write([]byte("POST /peer/x HTTP/1.1\r\nHost: b\r\n\r\n"))
		require.NoError(t, err)
		answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
		require.NoError(t, err)
		defer answer.Body.Close()
		require.Equal(t, http.StatusOK, answer.StatusCode)
	})
}
