package memnet

import (
	"io"
	"net"
	"net/netip"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// pair is a connection that a has opened to b.
type pair struct {
	*Network
	a, b           *Host
	client, server net.Conn
}

func connected(t *testing.T, test func(*testing.T, pair)) {
	synctest.Test(t, func(t *testing.T) {
		p := pair{Network: New()}
		p.a, p.b = p.Host(netip.MustParseAddr("127.0.0.2")), p.Host(netip.MustParseAddr("127.0.0.3"))
		l, err := p.b.Listen(t.Context(), net.ListenConfig{}, "tcp", "127.0.0.3:80")
		require.NoError(t, err)
		p.client, err = p.a.DialContext(t.Context(), "tcp", "127.0.0.3:80")
		require.NoError(t, err)
		p.server, err = l.Accept()
		require.NoError(t, err)
		test(t, p)
	})
}

// transfer sends a word and the end of the stream, and returns how long they took.
func (p pair) transfer(t *testing.T) (time.Duration, error) {
	began := time.Now()
	_, err := io.WriteString(p.client, "hello")
	require.NoError(t, err)
	require.NoError(t, p.client.Close())
	got, err := io.ReadAll(p.server)
	if err == nil {
		require.Equal(t, "hello", string(got))
	}
	return time.Since(began), err
}

func TestFaultsHoldDataBack(t *testing.T) {
	for name, c := range map[string]struct {
		fault func(pair)
		takes time.Duration
		err   error
	}{
		"delay":             {func(p pair) { p.Delay(p.a.addr, p.b.addr, time.Second) }, time.Second, nil},
		"cut the other way": {func(p pair) { p.Cut(p.b.addr, p.a.addr) }, 0, nil},
		"long cut":          {func(p pair) { p.Cut(p.a.addr, p.b.addr) }, keepAliveTimeout, syscall.ECONNRESET},
		"short cut": {func(p pair) {
			p.Cut(p.a.addr, p.b.addr)
			time.AfterFunc(5*time.Second, func() { p.Mend(p.a.addr, p.b.addr) })
		}, 5 * time.Second, nil},
		"pause": {func(p pair) {
			p.Pause(p.b.addr)
			time.AfterFunc(time.Hour, func() { p.Resume(p.b.addr) })
		}, time.Hour, nil},
		"deadline": {func(p pair) {
			p.Pause(p.b.addr)
			_ = p.server.SetDeadline(time.Now().Add(time.Minute))
		}, time.Minute, os.ErrDeadlineExceeded},
	} {
		t.Run(name, func(t *testing.T) {
			connected(t, func(t *testing.T, p pair) {
				c.fault(p)
				took, err := p.transfer(t)
				require.ErrorIs(t, err, c.err)
				require.Equal(t, c.takes, took)
			})
		})
	}
}

func TestAKilledHostIsSilentAndFreesItsPorts(t *testing.T) {
	connected(t, func(t *testing.T, p pair) {
		p.b.Kill()
		_, err := io.WriteString(p.server, "late")
		require.ErrorIs(t, err, net.ErrClosed)
		_, err = p.client.Read(make([]byte, 1))
		require.ErrorIs(t, err, io.EOF)
		_, err = p.a.DialContext(t.Context(), "tcp", "127.0.0.3:80")
		require.ErrorIs(t, err, syscall.ECONNREFUSED)
		_, err = p.Host(p.b.addr).Listen(t.Context(), net.ListenConfig{}, "tcp", "127.0.0.3:80")
		require.NoError(t, err)
	})
}

func TestPacketsOverACutAreLost(t *testing.T) {
	connected(t, func(t *testing.T, p pair) {
		from, err := p.a.ListenUDP(t.Context(), "127.0.0.2:53")
		require.NoError(t, err)
		to, err := p.b.ListenUDP(t.Context(), "127.0.0.3:53")
		require.NoError(t, err)
		p.Cut(p.a.addr, p.b.addr)
		_, _ = from.WriteTo([]byte("lost"), to.LocalAddr())
		p.Mend(p.a.addr, p.b.addr)
		_, _ = from.WriteTo([]byte("kept"), to.LocalAddr())
		got := make([]byte, 4)
		_, sender, err := to.ReadFrom(got)
		require.NoError(t, err)
		require.Equal(t, "kept", string(got))
		require.Equal(t, from.LocalAddr(), sender)
	})
}
