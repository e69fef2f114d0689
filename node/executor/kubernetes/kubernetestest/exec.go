package kubernetestest

import (
	"context"
	"net/http"
	"sync"

	"github.com/coder/websocket"
	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/client"
)

// exec runs a command in a pod's container. Its input ends when the client goes.
func (c *Cluster) exec(w http.ResponseWriter, r *http.Request, pod string) {
	made, err := c.engine.ExecCreate(c.ctx, containerPrefix+pod, client.ExecCreateOptions{
		Cmd: r.URL.Query()["command"], AttachStdin: true, AttachStdout: true, AttachStderr: true,
	})
	var attached client.ExecAttachResult
	if err == nil {
		attached, err = c.engine.ExecAttach(c.ctx, made.ID, client.ExecAttachOptions{})
	}
	if err != nil {
		fail(w, http.StatusInternalServerError, "", err.Error())
		return
	}
	var output sync.WaitGroup
	defer output.Wait()
	defer attached.Close()
	socket, err := websocket.Accept(w, r, &websocket.AcceptOptions{Subprotocols: []string{"v4.channel.k8s.io"}})
	if err != nil {
		return
	}
	socket.SetReadLimit(-1)
	output.Go(func() {
		_, _ = channel{socket, 1}.Write(nil)
		_, _ = stdcopy.StdCopy(channel{socket, 1}, channel{socket, 2}, attached.Reader)
		_ = socket.CloseNow()
	})
	for {
		_, message, err := socket.Read(c.ctx)
		if err != nil {
			return
		}
		_, _ = attached.Conn.Write(message[1:])
	}
}

// channel is one of the streams in a WebSocket.
type channel struct {
	socket *websocket.Conn
	number byte
}

func (c channel) Write(p []byte) (int, error) {
	return len(p), c.socket.Write(context.Background(), websocket.MessageBinary, append([]byte{c.number}, p...))
}
