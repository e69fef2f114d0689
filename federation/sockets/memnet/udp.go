package memnet

import (
	"net"
	"net/netip"
)

type packetConn struct{ socket }

func (p *packetConn) LocalAddr() net.Addr { return net.UDPAddrFromAddrPort(p.local) }

func (p *packetConn) WriteTo(data []byte, addr net.Addr) (int, error) {
	to := addr.(*net.UDPAddr).AddrPort()
	to = netip.AddrPortFrom(to.Addr().Unmap(), to.Port())
	defer p.lock()()
	if p.closed {
		return 0, net.ErrClosed
	}
	n, way := p.host.network, link{p.local.Addr(), to.Addr()}
	if receiver := n.udp[to]; receiver != nil && !p.host.killed && !n.isCut(way) && !n.isPaused(way) {
		p.send(&receiver.socket, data)
	}
	return len(data), nil
}

func (p *packetConn) ReadFrom(data []byte) (int, net.Addr, error) {
	defer p.lock()()
	for {
		if err := p.readError(); err != nil {
			return 0, nil, err
		}
		arrives, arrived := p.next()
		if arrived {
			packet := p.inbox[0]
			p.inbox = p.inbox[1:]
			return copy(data, packet.data), net.UDPAddrFromAddrPort(packet.from), nil
		}
		p.wait(arrives)
	}
}

func (p *packetConn) Close() error {
	defer p.lock()()
	if n := p.host.network; n.udp[p.local] == p {
		delete(n.udp, p.local)
	}
	p.closed = true
	p.wake()
	return nil
}
