package api

import (
	"bufio"
	"net"
	"net/http"
)

// upgrade answers a local request for a WebSocket, over a pipe. The handler must return once it has
// taken the connection over, as joinShell does.
func (t *localTransport) upgrade(r, inside *http.Request) (*http.Response, error) {
	answer := &upgradedAnswer{localAnswer: localAnswer{header: make(http.Header, 8)}}
	if err := t.serve(answer, inside); err != nil {
		return nil, err
	}
	response := answer.response(r)
	if answer.client != nil {
		response.Body = answer.client
	}
	return response, nil
}

// upgradedAnswer is a localAnswer whose connection can be taken over.
type upgradedAnswer struct {
	localAnswer
	client net.Conn
}

// Hijack implements http.Hijacker.
func (a *upgradedAnswer) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	var server net.Conn
	a.client, server = net.Pipe()
	return server, bufio.NewReadWriter(bufio.NewReader(server), bufio.NewWriter(server)), nil
}
