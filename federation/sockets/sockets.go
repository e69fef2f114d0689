// Package sockets is where a node gets its listeners, and its connections to other nodes. Tests replace the
// machine's network with one in memory (package memnet).
package sockets

import (
	"context"
	"net"
)

// A Host opens sockets.
type Host interface {
	Listen(ctx context.Context, config net.ListenConfig, network, address string) (net.Listener, error)
	ListenUDP(ctx context.Context, address string) (net.PacketConn, error)
	Dial(ctx context.Context, dialer net.Dialer, address string) (net.Conn, error)
}

// OrSystem returns the host, or this machine if it is nil.
func OrSystem(h Host) Host {
	if h == nil {
		return System{}
	}
	return h
}

// System is this machine.
type System struct{}

// udpBuffer is where bursts of packets wait, in bytes.
const udpBuffer = 2 << 20

// Listen implements Host.
func (System) Listen(ctx context.Context, config net.ListenConfig, network, address string) (net.Listener, error) {
	return config.Listen(ctx, network, address)
}

// ListenUDP implements Host.
func (System) ListenUDP(ctx context.Context, address string) (net.PacketConn, error) {
	conn, err := new(net.ListenConfig).ListenPacket(ctx, "udp", address)
	if err != nil {
		return nil, err
	}
	_ = conn.(*net.UDPConn).SetReadBuffer(udpBuffer) // a smaller one is slower, not wrong
	return conn, nil
}

// Dial implements Host.
func (System) Dial(ctx context.Context, dialer net.Dialer, address string) (net.Conn, error) {
	return dialer.DialContext(ctx, "tcp", address)
}
