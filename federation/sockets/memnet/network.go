// Package memnet is a TCP and UDP network in memory, which tests cut, delay and pause. It waits only on channels and
// timers, so it runs in the virtual time of testing/synctest. Writes block only with a Window.
package memnet

import (
	"net/netip"
	"sync"
	"time"
)

// keepAliveTimeout is how long a connection outlives the cut of its link. Nodes set their sockets to about this.
const keepAliveTimeout = 30 * time.Second

// A Network connects hosts. It is safe for concurrent use.
type Network struct {
	mu        sync.Mutex // also guards all hosts and sockets
	listeners map[netip.AddrPort]*listener
	udp       map[netip.AddrPort]*packetConn
	conns     map[*conn]struct{}
	cuts      map[link]time.Time // since when
	delays    map[link]time.Duration
	paused    map[netip.Addr]bool
	window    int // bytes
}

type link struct{ from, to netip.Addr }

// New returns a network without faults or delays.
func New() *Network {
	return &Network{
		listeners: map[netip.AddrPort]*listener{}, udp: map[netip.AddrPort]*packetConn{}, conns: map[*conn]struct{}{},
		cuts: map[link]time.Time{}, delays: map[link]time.Duration{}, paused: map[netip.Addr]bool{},
	}
}

// Cut is a firewall that silently drops the packets which one host sends to another, and the connections which it
// opens. Connections in the other direction still work.
func (n *Network) Cut(from, to netip.Addr) {
	n.change(func() {
		if l := (link{from, to}); !n.isCut(l) {
			n.cuts[l] = time.Now()
		}
	})
}

// Mend ends a cut. Connections that haven't timed out deliver what was written meanwhile.
func (n *Network) Mend(from, to netip.Addr) {
	n.change(func() { delete(n.cuts, link{from, to}) })
}

// Delay sets the latency from one host to another.
func (n *Network) Delay(from, to netip.Addr, d time.Duration) {
	n.change(func() { n.delays[link{from, to}] = d })
}

// Pause makes a host look like a stopped process: it accepts connections and keeps them open, but no data pass
// until Resume. Its UDP packets are lost.
func (n *Network) Pause(host netip.Addr) { n.change(func() { n.paused[host] = true }) }

// Resume ends a pause.
func (n *Network) Resume(host netip.Addr) { n.change(func() { delete(n.paused, host) }) }

func (n *Network) change(edit func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for c := range n.conns {
		c.expire()
		c.wake()
	}
	edit()
}

func (n *Network) isCut(l link) bool {
	_, cut := n.cuts[l]
	return cut
}

func (n *Network) isPaused(l link) bool { return n.paused[l.from] || n.paused[l.to] }
