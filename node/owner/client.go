package owner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"syscall"
	"time"

	"starling/node/data/shared"
	"starling/node/problem"
)

// greetingTimeout is after how long a process counts as down that has the socket, and doesn't answer.
const greetingTimeout = shared.StallAfter + time.Second

// Client is a node's end of the socket.
type Client struct {
	Site, Socket, Directory string
	// Accept says why the node can't use a directory with a marker.
	Accept func(marker string) error

	mu       sync.Mutex
	accepted string
}

// unreachable is the error of a call that has got no answer.
func unreachable(cause error) error {
	if errno, is := errors.AsType[syscall.Errno](cause); is { // without this machine's paths
		cause = errno
	} else if op, is := errors.AsType[*net.OpError](cause); is {
		cause = op.Err
	}
	return &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: 5 * time.Second, Detail: fmt.Sprintf(
		"this site's homes and results can't be reached at present, so try again; its operator should check the executor beside the node (shared.socket: %v)", cause)}
}

// State returns the directory's marker, and its outage if it has one. The marker may then be unknown.
func (c *Client) State(ctx context.Context) (marker string, _ shared.Outage, _ error) {
	conn, g, err := c.dial(ctx)
	if err != nil {
		return "", "", err
	}
	return g.Marker, g.Outage, conn.socket.Close()
}

func (c *Client) dial(ctx context.Context) (_ *Conn, g greeting, err error) {
	socket, err := new(net.Dialer).DialContext(ctx, "unix", c.Socket)
	if err != nil {
		return nil, g, cmp.Or(ctx.Err(), unreachable(err))
	}
	conn := newConn(socket.(*net.UnixConn))
	_ = socket.SetDeadline(time.Now().Add(greetingTimeout))
	if _, err = conn.Receive(&g); err == nil {
		err = cmp.Or(c.check(g), socket.SetDeadline(time.Time{}))
	}
	if err != nil {
		socket.Close()
		return nil, g, unreachable(err)
	}
	return conn, g, nil
}

// check is done for each call: the executor may have been started again, on a bare mount point.
func (c *Client) check(g greeting) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case g.Refusal != "":
		return errors.New(g.Refusal)
	case g.Outage != "" && g.Marker == "":
		return nil
	case g.Directory != c.Directory || g.Marker == "":
		return errors.New("it has another shared.directory than the node")
	case g.Marker == c.accepted:
		return nil
	}
	if err := c.Accept(g.Marker); err != nil {
		return err
	}
	c.accepted = g.Marker
	return nil
}

// Run calls a function behind the socket, where Handle has it by that name. If the client is nil, it runs in this process,
// whose directory the monitor watches.
func Run[In, Out any](ctx context.Context, c *Client, m *shared.Monitor, name string, local func(context.Context, In) (Out, error), in In) (out Out, err error) {
	if c != nil {
		return Call[Out](ctx, c, name, in, nil)
	}
	if err := Check(m); err != nil {
		return out, err
	}
	out, err = local(ctx, in)
	return out, Doubt(m, err)
}

// Call runs an operation behind the socket. Out may be an *os.File. More sends further messages, unless it is nil.
func Call[Out any](ctx context.Context, c *Client, name string, in any, more func(*Conn) error) (out Out, err error) {
	conn, g, err := c.dial(ctx)
	if err != nil {
		return out, err
	}
	defer conn.socket.Close()
	if g.Outage != "" {
		return out, Unavailable(c.Site, g.Outage)
	}
	defer context.AfterFunc(ctx, func() { conn.socket.Close() })()
	unsent := cmp.Or(conn.Send(name, nil), conn.Send(in, nil))
	if unsent == nil && more != nil {
		unsent = more(conn)
	}
	_ = conn.socket.CloseWrite()
	var v verdict
	file, err := conn.Receive(&v) // also after an error here, so that the other side has cleaned up
	if result, isFile := any(&out).(**os.File); isFile {
		*result = file
	} else if err == nil && !v.Failed {
		_, err = conn.Receive(&out)
	}
	switch {
	case unsent != nil && !conn.broken:
		return out, unsent
	case err != nil:
		return out, cmp.Or(ctx.Err(), unreachable(err))
	case v.Code != "":
		return out, &problem.Problem{Code: v.Code, Detail: v.Detail, Field: v.Field, RetryAfter: v.RetryAfter}
	case v.Failed:
		return out, errors.New(v.Detail)
	}
	return out, nil
}
