//go:build docker

package far

import (
	"io"
	"net"
	"net/http"
	"net/netip"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAMirroredServerIsOneRoundTripAway(t *testing.T) {
	const trip = 200 * time.Millisecond
	mirror, err := NewMirror(Distance{RoundTrip: trip})
	require.NoError(t, err)
	defer func() { assert.NoError(t, mirror.Close()) }()
	near := netip.MustParseAddr("127.9.201.1")
	far, err := mirror.Reflect(near)
	require.NoError(t, err)
	listener, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(netip.AddrPortFrom(near, 0)))
	require.NoError(t, err)
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "here") })}
	go server.Serve(listener)
	defer server.Close()

	took := func(host netip.Addr) time.Duration {
		began := time.Now()
		answer, err := http.Get("http://" + netip.AddrPortFrom(host, uint16(listener.Addr().(*net.TCPAddr).Port)).String())
		require.NoError(t, err)
		require.NoError(t, answer.Body.Close())
		return time.Since(began)
	}
	assert.GreaterOrEqual(t, took(far), 2*trip, "a connection and a request")
	assert.Less(t, took(near), 2*trip)
}
