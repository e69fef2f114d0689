package credentials

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/federation/certificate/certificatetest"
	"starling/federation/sockets/memnet"
)

func TestTheIssuerWaitsAsLongAsItsClients(t *testing.T) {
	const stall = 44 * time.Second // just within the default of --timeout
	for name, delay := range map[string]struct{ client, issuer time.Duration }{
		"a stalled client": {client: stall}, "a stalled issuer": {issuer: stall},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				pair, err := tls.LoadX509KeyPair(certificatetest.Server(t, t.TempDir()))
				require.NoError(t, err)
				host := memnet.New().Host(netip.MustParseAddr("127.0.0.1"))
				socket, err := host.Listen(t.Context(), net.ListenConfig{}, "tcp", "127.0.0.1:443")
				require.NoError(t, err)
				socket = tls.NewListener(socket, &tls.Config{Certificates: []tls.Certificate{pair}})
				handler := http.HandlerFunc(func(http.ResponseWriter, *http.Request) { time.Sleep(delay.issuer) })
				ended := make(chan error)
				go func() { ended <- serveIssuer(t.Context(), socket, handler) }()
				t.Cleanup(func() { assert.NoError(t, <-ended) })

				transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: x509.NewCertPool()}}
				transport.TLSClientConfig.RootCAs.AddCert(pair.Leaf)
				transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
					defer time.Sleep(delay.client)
					return host.DialContext(ctx, network, address)
				}
				answer, err := (&http.Client{Transport: transport}).PostForm("https://127.0.0.1/token", nil)
				require.NoError(t, err)
				assert.Equal(t, http.StatusOK, answer.StatusCode)
				assert.NoError(t, answer.Body.Close())
			})
		})
	}
}
