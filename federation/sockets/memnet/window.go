package memnet

import (
	"os"
	"time"
)

// Window makes writes wait while so many bytes of their connection are unread. With a delay, that bounds the rate of
// each connection, as TCP's buffers do. 0 is no bound.
func (n *Network) Window(bytes int) { n.change(func() { n.window = bytes }) }

// awaitRoom gives up the lock until the peer has read enough, or a write would fail.
func (c *conn) awaitRoom() error {
	for n := c.host.network; n.window > 0 && c.peer.unread >= n.window && !c.closed && !c.peer.closed; {
		var late <-chan time.Time
		if !c.writeDeadline.IsZero() {
			late = time.After(time.Until(c.writeDeadline))
		}
		if c.room == nil {
			c.room = make(chan struct{})
		}
		room := c.room
		n.mu.Unlock()
		select {
		case <-room:
			n.mu.Lock()
		case <-late:
			n.mu.Lock()
			return os.ErrDeadlineExceeded
		}
	}
	return nil
}

func (c *conn) wakeWriter() {
	if c.room != nil {
		close(c.room)
		c.room = nil
	}
}

func (c *conn) SetWriteDeadline(t time.Time) error {
	defer c.lock()()
	c.writeDeadline = t
	c.wakeWriter()
	return nil
}
