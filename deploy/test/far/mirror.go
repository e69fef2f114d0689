package far

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
)

// Mirror shows addresses of loopback a second time, far away: what listens on 127.X.Y.1 is also reached at 127.X.Y.2.
type Mirror struct {
	line   *line
	device *os.File
	name   string
}

// NewMirror returns a mirror of no address yet.
func NewMirror(d Distance) (*Mirror, error) {
	device, name, err := newDevice()
	if err != nil {
		return nil, err
	}
	m := &Mirror{device: device, name: name, line: newLine(d, func(p packet) {
		p[sourceAt+3]++ // the two changes cancel in all checksums
		p[destinationAt+3]--
		_, _ = device.Write(p) // or else it is lost
	})}
	m.line.readFrom(device)
	err = errors.Join(
		os.WriteFile("/proc/sys/net/ipv4/conf/"+name+"/route_localnet", []byte("1"), 0),
		ip(os.Getpid(), "link set "+name+" up mtu 9000 txqueuelen 20000")) // jumbo frames, as research networks have
	if err != nil {
		return nil, errors.Join(err, m.Close())
	}
	return m, nil
}

// Reflect returns the far twin of an address.
func (m *Mirror) Reflect(near netip.Addr) (netip.Addr, error) {
	if !near.Is4() || !near.IsLoopback() || near.As4()[3] != 1 || near == netip.AddrFrom4([4]byte{127, 0, 0, 1}) {
		return netip.Addr{}, fmt.Errorf("mirror %s: want an address such as 127.9.0.1", near)
	}
	return near.Next(), ip(os.Getpid(),
		fmt.Sprintf("address add %s/32 dev %s scope link", near, m.name),
		fmt.Sprintf("route add %s/32 dev %s src %s table local", near.Next(), m.name, near))
}

// Close removes the far addresses.
func (m *Mirror) Close() error {
	defer m.line.wait()
	return m.device.Close()
}
