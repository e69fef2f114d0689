package memnet

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"syscall"
	"time"
)

const (
	firstEphemeralPort = 32768
	synInterval        = time.Second
	connectTimeout     = 2 * time.Minute // Linux's
)

// A Host is one process at an address. It implements sockets.Host.
type Host struct {
	network *Network
	addr    netip.Addr
	ports   uint16 // ephemeral ports handed out
	killed  bool
}

// Host starts a process at an address.
func (n *Network) Host(addr netip.Addr) *Host { return &Host{network: n, addr: addr} }

// Kill closes the host's connections and frees its ports at one instant. Nothing that it does afterwards has any effect.
func (h *Host) Kill() {
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	h.killed = true
	for c := range n.conns {
		if c.host == h {
			c.close()
		}
	}
	for at, l := range n.listeners {
		if l.host == h {
			delete(n.listeners, at)
		}
	}
	for at, p := range n.udp {
		if p.host == h {
			delete(n.udp, at)
		}
	}
}

// Listen opens a TCP port.
func (h *Host) Listen(_ context.Context, _ net.ListenConfig, network, address string) (net.Listener, error) {
	if network != "tcp" {
		return nil, &net.OpError{Op: "listen", Net: network, Err: errors.ErrUnsupported}
	}
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	at, err := bind(h, h.network.listeners, address)
	if err != nil {
		return nil, err
	}
	l := &listener{socket: socket{host: h, local: at}}
	h.network.listeners[at] = l
	return l, nil
}

// ListenUDP opens a UDP port.
func (h *Host) ListenUDP(_ context.Context, address string) (net.PacketConn, error) {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	at, err := bind(h, h.network.udp, address)
	if err != nil {
		return nil, err
	}
	p := &packetConn{socket: socket{host: h, local: at}}
	h.network.udp[at] = p
	return p, nil
}

func bind[S any](h *Host, taken map[netip.AddrPort]*S, address string) (netip.AddrPort, error) {
	at, err := netip.ParseAddrPort(address)
	switch {
	case err != nil:
		return at, err
	case h.killed || at.Addr() != h.addr:
		return at, syscall.EADDRNOTAVAIL
	case at.Port() == 0:
		at = h.ephemeral()
	}
	if taken[at] != nil {
		return at, syscall.EADDRINUSE
	}
	return at, nil
}

func (h *Host) ephemeral() netip.AddrPort {
	h.ports++
	return netip.AddrPortFrom(h.addr, firstEphemeralPort+h.ports%firstEphemeralPort)
}

// DialContext is Dial for an http.Transport.
func (h *Host) DialContext(ctx context.Context, _, address string) (net.Conn, error) {
	return h.Dial(ctx, net.Dialer{}, address)
}

// Dial opens a TCP connection. Of the dialer, only the timeout counts.
func (h *Host) Dial(ctx context.Context, dialer net.Dialer, address string) (net.Conn, error) {
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}
	if dialer.Timeout == 0 {
		dialer.Timeout = connectTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, dialer.Timeout)
	defer cancel()
	// Even a refusal takes time, or a loop that dials would stop the virtual clock.
	for wait := time.Microsecond; ; wait = synInterval {
		var c *conn
		select {
		case <-time.After(wait):
			c, err = h.connect(to)
		case <-ctx.Done():
			err = ctx.Err()
		}
		if err != nil {
			return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: net.TCPAddrFromAddrPort(to), Err: err}
		}
		if c != nil {
			return c, nil
		}
	}
}

// connect returns neither a connection nor an error if the link is cut.
func (h *Host) connect(to netip.AddrPort) (*conn, error) {
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	way, l := link{h.addr, to.Addr()}, n.listeners[to]
	switch {
	case h.killed:
		return nil, syscall.ENETDOWN
	case n.isCut(way):
		return nil, nil
	case l == nil:
		return nil, syscall.ECONNREFUSED
	}
	client := &conn{socket: socket{host: h, local: h.ephemeral()}, dialed: way}
	server := &conn{socket: socket{host: l.host, local: to}, dialed: way, peer: client}
	client.peer = server
	n.conns[client], n.conns[server] = struct{}{}, struct{}{}
	l.backlog = append(l.backlog, server)
	l.wake()
	return client, nil
}
