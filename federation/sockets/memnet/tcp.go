package memnet

import (
	"io"
	"net"
	"os"
	"syscall"
	"time"
)

type listener struct {
	socket
	backlog []*conn
}

func (l *listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.local) }

func (l *listener) Accept() (net.Conn, error) {
	defer l.lock()()
	for !l.closed {
		if len(l.backlog) > 0 {
			c := l.backlog[0]
			l.backlog = l.backlog[1:]
			return c, nil
		}
		l.wait(time.Time{})
	}
	return nil, net.ErrClosed
}

func (l *listener) Close() error {
	defer l.lock()()
	if n := l.host.network; n.listeners[l.local] == l {
		delete(n.listeners, l.local)
	}
	for _, c := range l.backlog {
		c.close()
	}
	l.closed = true
	l.wake()
	return nil
}

// conn is one end of a connection.
type conn struct {
	socket
	peer     *conn
	dialed   link
	timedOut bool

	unread        int // bytes of the inbox
	writeDeadline time.Time
	room          chan struct{} // nil while no write waits
}

func (c *conn) LocalAddr() net.Addr  { return net.TCPAddrFromAddrPort(c.local) }
func (c *conn) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.peer.local) }

func (c *conn) Read(p []byte) (int, error) {
	defer c.lock()()
	for n := c.host.network; ; {
		c.expire()
		arrives, arrived := c.next()
		switch err := c.readError(); {
		case err != nil:
			return 0, c.failure("read", err)
		case c.timedOut:
			return 0, c.failure("read", syscall.ECONNRESET)
		case n.isCut(c.dialed):
			c.wait(n.cuts[c.dialed].Add(keepAliveTimeout))
		case n.isPaused(c.dialed):
			c.wait(time.Time{})
		case !arrived:
			c.wait(arrives)
		default:
			return c.take(p)
		}
	}
}

func (c *conn) take(p []byte) (int, error) {
	first := &c.inbox[0]
	if len(first.data) == 0 {
		return 0, io.EOF
	}
	n := copy(p, first.data)
	c.unread -= n
	c.peer.wakeWriter()
	if first.data = first.data[n:]; len(first.data) == 0 {
		c.inbox = c.inbox[1:]
	}
	return n, nil
}

func (c *conn) Write(p []byte) (int, error) {
	defer c.lock()()
	if err := c.awaitRoom(); err != nil {
		return 0, c.failure("write", err)
	}
	c.expire()
	switch {
	case c.closed:
		return 0, c.failure("write", net.ErrClosed)
	case !c.writeDeadline.IsZero() && !time.Now().Before(c.writeDeadline):
		return 0, c.failure("write", os.ErrDeadlineExceeded)
	case c.timedOut || c.sawClose():
		return 0, c.failure("write", syscall.EPIPE)
	case len(p) > 0 && !c.peer.closed:
		c.send(&c.peer.socket, p)
		c.peer.unread += len(p)
	}
	return len(p), nil
}

// sawClose reports whether the peer has closed, and this end has read all that came before.
func (c *conn) sawClose() bool {
	_, arrived := c.next()
	return arrived && len(c.inbox[0].data) == 0 && !c.host.network.isCut(c.dialed)
}

func (c *conn) Close() error {
	defer c.lock()()
	c.close()
	return nil
}

func (c *conn) close() {
	if c.closed {
		return
	}
	c.closed, c.inbox = true, nil
	c.wake()
	c.wakeWriter()
	c.peer.wakeWriter()
	if c.host.killed && c.host.network.paused[c.host.addr] {
		c.peer.inbox = nil // a stopped process would not have written it
	}
	c.send(&c.peer.socket, nil)
	delete(c.host.network.conns, c)
}

// expire breaks the connection if its link has been cut for too long.
func (c *conn) expire() {
	if since, cut := c.host.network.cuts[c.dialed]; cut && time.Since(since) >= keepAliveTimeout {
		c.timedOut = true
	}
}

func (c *conn) failure(op string, err error) error {
	return &net.OpError{Op: op, Net: "tcp", Source: c.LocalAddr(), Addr: c.RemoteAddr(), Err: err}
}
