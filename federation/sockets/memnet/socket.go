package memnet

import (
	"bytes"
	"net"
	"net/netip"
	"os"
	"time"
)

// socket is the part that listeners, connections and UDP ports share. Unexported methods need the network's lock.
type socket struct {
	host     *Host
	local    netip.AddrPort
	inbox    []segment
	deadline time.Time
	closed   bool
	changed  chan struct{} // nil while nobody waits
}

// segment is the data of one write. On a connection, an empty one is the end of the stream.
type segment struct {
	data    []byte
	from    netip.AddrPort
	arrives time.Time
}

func (s *socket) lock() (unlock func()) {
	s.host.network.mu.Lock()
	return s.host.network.mu.Unlock
}

func (s *socket) send(to *socket, data []byte) {
	delay := s.host.network.delays[link{s.local.Addr(), to.local.Addr()}]
	to.inbox = append(to.inbox, segment{bytes.Clone(data), s.local, time.Now().Add(delay)})
	to.wake()
}

// next returns when the first segment arrives, or the zero time if there is none, and whether it has arrived.
func (s *socket) next() (arrives time.Time, arrived bool) {
	if len(s.inbox) == 0 {
		return time.Time{}, false
	}
	return s.inbox[0].arrives, !time.Now().Before(s.inbox[0].arrives)
}

func (s *socket) readError() error {
	switch {
	case s.closed:
		return net.ErrClosed
	case !s.deadline.IsZero() && !time.Now().Before(s.deadline):
		return os.ErrDeadlineExceeded
	}
	return nil
}

// wait gives up the lock until the socket changes, its deadline passes, or a time comes that isn't zero.
func (s *socket) wait(until time.Time) {
	if until.IsZero() || !s.deadline.IsZero() && s.deadline.Before(until) {
		until = s.deadline
	}
	if s.changed == nil {
		s.changed = make(chan struct{})
	}
	changed := s.changed
	s.host.network.mu.Unlock()
	defer s.host.network.mu.Lock()
	if until.IsZero() {
		<-changed
		return
	}
	timer := time.NewTimer(time.Until(until))
	defer timer.Stop()
	select {
	case <-changed:
	case <-timer.C:
	}
}

func (s *socket) wake() {
	if s.changed != nil {
		close(s.changed)
		s.changed = nil
	}
}

func (s *socket) SetReadDeadline(t time.Time) error {
	defer s.lock()()
	s.deadline = t
	s.wake()
	return nil
}

func (s *socket) SetDeadline(t time.Time) error    { return s.SetReadDeadline(t) }
func (s *socket) SetWriteDeadline(time.Time) error { return nil }
