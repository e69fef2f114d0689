package far

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"sync"
)

// Switch carries the packets between containers, instead of the network that they share.
type Switch struct {
	line  *line
	mu    sync.Mutex
	ports map[netip.Addr]port
}

// port is a container's device.
type port struct {
	pid    int
	name   string
	device *os.File
}

// NewSwitch returns a switch without containers.
func NewSwitch(d Distance) *Switch {
	s := &Switch{ports: map[netip.Addr]port{}}
	s.line = newLine(d, func(p packet) {
		s.mu.Lock()
		to, known := s.ports[p.destination()]
		s.mu.Unlock()
		if known {
			_, _ = to.device.Write(p) // or else it is lost
		}
	})
	return s
}

// Connect puts containers far from each other. They are given as the process of each address. Call it again, with all
// of them, when one has restarted.
func (s *Switch) Connect(containers map[netip.Addr]int) error {
	for address, pid := range containers {
		p, err := s.portOf(address, pid)
		if err != nil {
			return err
		}
		commands := []string{"link set " + p.name + " up txqueuelen 20000"}
		for other := range containers {
			if other != address {
				commands = append(commands, fmt.Sprintf("route replace %s/32 dev %s src %s", other, p.name, address))
			}
		}
		if err := ip(pid, commands...); err != nil {
			return err
		}
	}
	return nil
}

func (s *Switch) portOf(address netip.Addr, pid int) (p port, err error) {
	s.mu.Lock()
	old := s.ports[address]
	s.mu.Unlock()
	if old.pid == pid {
		return old, nil
	}
	if p.device, p.name, err = newDevice(); err != nil {
		return p, err
	}
	if err := ip(os.Getpid(), fmt.Sprintf("link set %s netns %d", p.name, pid)); err != nil {
		return p, errors.Join(err, p.device.Close())
	}
	p.pid = pid
	s.line.readFrom(p.device)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ports[address] = p; old.device != nil {
		return p, old.device.Close()
	}
	return p, nil
}

// Close gives the containers their own network back.
func (s *Switch) Close() (err error) {
	defer s.line.wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range s.ports {
		err = errors.Join(err, p.device.Close())
	}
	return err
}
