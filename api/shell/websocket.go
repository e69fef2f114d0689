package shell

import (
	"context"
	"io"
	"net"
	"net/http"
	"sync"

	"github.com/coder/websocket"
)

// Dial opens a WebSocket as a stream of bytes; ctx bounds only the handshake. If the server
// refuses, its response is returned with the error.
func Dial(ctx context.Context, client *http.Client, url string, header http.Header) (net.Conn, *http.Response, error) {
	socket, response, err := websocket.Dial(ctx, url, &websocket.DialOptions{HTTPClient: client, HTTPHeader: header})
	if err != nil {
		return nil, response, err
	}
	return newConn(socket), response, nil
}

// Accept is the server's side of Dial. If it fails, it has answered the request.
func Accept(w http.ResponseWriter, r *http.Request) (net.Conn, error) {
	socket, err := websocket.Accept(w, r, nil)
	if err != nil {
		return nil, err
	}
	return newConn(socket), nil
}

// socketConn closes without the closing handshake, which would wait for an end that may be
// blocked. The exit frame tells a complete exchange from a broken one.
type socketConn struct {
	net.Conn
	socket *websocket.Conn
}

func newConn(socket *websocket.Conn) net.Conn {
	return socketConn{websocket.NetConn(context.Background(), socket, websocket.MessageBinary), socket}
}

func (c socketConn) Close() error {
	err := c.socket.CloseNow()
	_ = c.Conn.Close() // stops its timers
	return err
}

// Splice copies bytes both ways until one end closes or ctx is done, and then closes both.
func Splice(ctx context.Context, a, b net.Conn) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var copying sync.WaitGroup
	copying.Go(func() { defer cancel(); _, _ = io.Copy(a, b) })
	copying.Go(func() { defer cancel(); _, _ = io.Copy(b, a) })
	<-ctx.Done()
	a.Close()
	b.Close()
	copying.Wait()
}
