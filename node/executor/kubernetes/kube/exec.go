package kube

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"

	"github.com/coder/websocket"
)

// In this protocol, the first byte of each message names its channel.
const execProtocol = "v4.channel.k8s.io"

const (
	channelStdin byte = iota
	channelStdout
	channelStderr
	channelStatus
)

// maxMessage bounds a message; runtimes send 32 KiB at a time.
const maxMessage = 1 << 20

// Exec starts a command in a container of the pod at path, and calls talk with a connection to its standard input
// and output. If talk fails, the error also has what the command or the runtime complained of.
func (c *Client) Exec(ctx context.Context, path, container string, argv []string, talk func(net.Conn) error) error {
	query := url.Values{"container": {container}, "command": argv, "stdin": {"true"}, "stdout": {"true"}, "stderr": {"true"}}
	socket, answer, err := websocket.Dial(ctx, c.server+path+"/exec?"+query.Encode(), &websocket.DialOptions{HTTPClient: c.http, Subprotocols: []string{execProtocol}})
	if err != nil && answer != nil && answer.StatusCode != http.StatusSwitchingProtocols {
		return statusOf(answer)
	}
	if err != nil {
		return fmt.Errorf("reach the API server: %w", err)
	}
	socket.SetReadLimit(maxMessage)
	conn, stdio := net.Pipe()
	var copying sync.WaitGroup
	var complaint string
	copying.Go(func() { defer stdio.Close(); complaint = receiveOutput(ctx, socket, stdio) })
	copying.Go(func() { sendInput(ctx, socket, stdio) })
	err = talk(conn)
	conn.Close()
	_ = socket.CloseNow()
	copying.Wait()
	if err != nil && complaint != "" {
		return fmt.Errorf("%w: %s", err, complaint)
	}
	return err
}

func sendInput(ctx context.Context, socket *websocket.Conn, stdin io.Reader) {
	message := make([]byte, 32<<10)
	message[0] = channelStdin
	for {
		n, err := stdin.Read(message[1:])
		if err != nil || socket.Write(ctx, websocket.MessageBinary, message[:1+n]) != nil {
			return
		}
	}
}

// receiveOutput copies the standard output, and returns the first text on another channel.
func receiveOutput(ctx context.Context, socket *websocket.Conn, stdout io.Writer) (complaint string) {
	for {
		_, message, err := socket.Read(ctx)
		switch {
		case err != nil:
			return fmt.Sprintf("%.500s", strings.TrimSpace(complaint))
		case len(message) < 2: // the server begins with an empty one
		case message[0] == channelStdout:
			_, _ = stdout.Write(message[1:]) // fails only when the socket is about to close
		case message[0] == channelStderr && complaint == "":
			complaint = string(message[1:])
		case message[0] == channelStatus && complaint == "":
			var status Status
			_ = json.Unmarshal(message[1:], &status, lenient())
			complaint = status.Message
		}
	}
}
