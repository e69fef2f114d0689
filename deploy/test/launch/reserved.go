package launch

import (
	"fmt"
	"math/rand/v2"
	"net"
)

// reserved are ports of loopback that are somebody's, also while nobody listens there: the
// same port of another address of this machine is taken for as long as he is there. Tests
// start and restart hundreds of nodes side by side, in several processes.
type reserved []net.Listener

// take finds a port that nobody has. It is one that the system gives to nobody who hasn't
// asked for it (ip_local_port_range), so that a node finds it free again after a restart,
// however many connections are made meanwhile.
func (r *reserved) take() (port int, err error) {
	for range 100 {
		port = 10_000 + rand.IntN(22_000)
		var mark, listener net.Listener
		if mark, err = net.Listen("tcp", fmt.Sprintf("127.0.0.2:%d", port)); err != nil {
			continue
		}
		if listener, err = net.Listen("tcp", loopback(port)); err != nil {
			_ = mark.Close()
			continue
		}
		*r = append(*r, mark)
		return port, listener.Close()
	}
	return 0, fmt.Errorf("no port of loopback is free: %w", err)
}

// Reserve finds an address of loopback for a server that may be down now and then: until
// release is called, nobody else who asks here is given it.
func Reserve() (address string, release func(), err error) {
	var ports reserved
	port, err := ports.take()
	if err != nil {
		return "", nil, err
	}
	return loopback(port), func() { _ = ports[0].Close() }, nil
}

func loopback(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }
