package consensus

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// streamLayer is what raft's transport speaks over: a Stream whose connections begin with
// a greeting, and which really ends. Raft's transport closes the listener only, and
// a leader would go on leading through the connections it has.
type streamLayer struct {
	Stream
	server  string        // this one
	lineage func() string // "" until it is known
	locate  func(server, joined string) (address string)
	log     *slog.Logger

	mu     sync.Mutex
	closed bool
	open   map[net.Conn]struct{}
	told   string // the refusal that was logged last
}

var _ raft.StreamLayer = (*streamLayer)(nil)

func newStreamLayer(stream Stream, server string, lineage func() string, locate func(server, joined string) string, log *slog.Logger) *streamLayer {
	return &streamLayer{Stream: stream, server: server, lineage: lineage, locate: locate, log: log, open: make(map[net.Conn]struct{})}
}

// Dial is described at raft.StreamLayer. The address is a destination.
func (l *streamLayer) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	l.mu.Lock()
	closed := l.closed
	l.mu.Unlock()
	if closed {
		return nil, net.ErrClosed
	}
	server, joined := parseAddress(to)
	hello, err := greeting{server, l.lineage()}.encode()
	if err != nil {
		return nil, err
	}
	end := time.Now().Add(timeout)
	conn, err := l.Stream.Dial(nodeOf(server), l.locate(server, joined), timeout)
	if err != nil {
		return nil, unreachable{err}
	}
	kept, err := l.keep(conn, true) // so that Close ends the greeting, too
	if err != nil {
		return nil, err
	}
	if err := errors.Join(kept.SetDeadline(end), say(kept, hello), kept.SetDeadline(time.Time{})); err != nil {
		return nil, unreachable{errors.Join(fmt.Errorf("greet %s: %w", server, err), kept.Close())}
	}
	return kept, nil
}

func say(conn net.Conn, hello []byte) error {
	_, err := conn.Write(hello)
	return err
}

// Accept is described at net.Listener. The greeting is read with the first of what
// follows, so that nobody's silence keeps others waiting.
func (l *streamLayer) Accept() (net.Conn, error) {
	conn, err := l.Stream.Accept()
	if err != nil {
		return nil, err
	}
	return l.keep(conn, false)
}

// greeted reads a greeting, and refuses one that is not for this server.
func (l *streamLayer) greeted(conn net.Conn) error {
	g, err := readGreeting(conn)
	if err != nil {
		return err
	}
	err = g.meant(l.server, l.lineage())
	if err == nil {
		return nil
	}
	l.mu.Lock()
	again := l.told == err.Error()
	l.told = err.Error()
	l.mu.Unlock()
	if !again {
		l.log.Info("refused a connection of the log", "reason", err, "from", conn.RemoteAddr())
	}
	return err
}

// keep remembers a connection until it is closed.
func (l *streamLayer) keep(conn net.Conn, greeted bool) (net.Conn, error) {
	kept := &keptConn{Conn: conn, line: l, greeted: greeted}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		_ = conn.Close()
		return nil, net.ErrClosed
	}
	l.open[kept] = struct{}{}
	return kept, nil
}

// Close ends all connections. A second Close does nothing.
func (l *streamLayer) Close() error {
	l.mu.Lock()
	if l.closed {
		l.mu.Unlock()
		return nil
	}
	l.closed = true
	open := l.open
	l.open = make(map[net.Conn]struct{})
	l.mu.Unlock()
	for conn := range open {
		_ = conn.(*keptConn).Conn.Close()
	}
	return l.Stream.Close()
}

type keptConn struct {
	net.Conn
	line    *streamLayer
	greeted bool // only the one who reads uses it
}

// Read is described at net.Conn.
func (c *keptConn) Read(p []byte) (int, error) {
	if !c.greeted {
		if err := c.line.greeted(c.Conn); err != nil {
			return 0, err
		}
		c.greeted = true
	}
	return c.Conn.Read(p)
}

func (c *keptConn) Close() error {
	c.line.mu.Lock()
	delete(c.line.open, c)
	c.line.mu.Unlock()
	return c.Conn.Close()
}
