//go:build linux

package shim

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net/netip"
	"os"
	"strconv"
	"strings"

	"starling/node/executor/shim/procs"
)

// Listener is who listens at an address of this machine.
type Listener int

// The values of Listener.
const (
	Nobody  Listener = iota
	Own              // a process below this one
	Another          // any other, also beside one of our own
)

// ListenerAt finds who listens at a TCP address of this machine. Others share its ports: what
// answers there needn't be the program that was sent there.
func ListenerAt(at netip.AddrPort) (Listener, error) {
	sockets := map[string]bool{}
	for _, table := range []string{"/proc/self/net/tcp", "/proc/self/net/tcp6"} {
		if err := listening(table, at, sockets); err != nil && !os.IsNotExist(err) {
			return Nobody, err
		}
	}
	if len(sockets) == 0 {
		return Nobody, nil
	}
	for _, child := range procs.Children(os.Getpid()) {
		procs.Descend(child, 0, func(pid, _ int) {
			for _, socket := range socketsOf(pid) {
				delete(sockets, socket)
			}
		})
	}
	if len(sockets) > 0 {
		return Another, nil
	}
	return Own, nil
}

// listening adds the sockets of a table of the kernel's that listen at an address.
func listening(table string, at netip.AddrPort, found map[string]bool) error {
	file, err := os.Open(table)
	if err != nil {
		return err
	}
	defer file.Close()
	lines := bufio.NewScanner(file)
	lines.Scan() // the heading
	for lines.Scan() {
		// sl local_address rem_address st tx:rx tr:when retrnsmt uid timeout inode …
		f := strings.Fields(lines.Text())
		const listens = "0A"
		if len(f) < 10 || f[3] != listens {
			break // those that listen come first, and there may be very many others
		}
		local, err := endpoint(f[1])
		if err != nil {
			return fmt.Errorf("read %s: %w", table, err)
		}
		if ip := local.Addr().Unmap(); local.Port() == at.Port() && (ip.IsUnspecified() || ip == at.Addr().Unmap()) {
			found["socket:["+f[9]+"]"] = true
		}
	}
	return lines.Err()
}

// endpoint reads an address as the kernel's tables have it: words of 32 bits in the machine's own
// order of bytes, and a port, all hexadecimal.
func endpoint(text string) (netip.AddrPort, error) {
	address, number, _ := strings.Cut(text, ":")
	bytes, err := hex.DecodeString(address)
	if err != nil || len(bytes)%4 != 0 {
		return netip.AddrPort{}, fmt.Errorf("%.100q is no address", text)
	}
	for word := range len(bytes) / 4 {
		part := bytes[4*word : 4*word+4]
		binary.NativeEndian.PutUint32(part, binary.BigEndian.Uint32(part))
	}
	ip, is := netip.AddrFromSlice(bytes)
	port, err := strconv.ParseUint(number, 16, 16)
	if !is || err != nil {
		return netip.AddrPort{}, fmt.Errorf("%.100q is no address", text)
	}
	return netip.AddrPortFrom(ip, uint16(port)), nil
}

// socketsOf are a process's open sockets, as its directory of descriptors names them.
func socketsOf(pid int) (names []string) {
	dir := fmt.Sprintf("/proc/%d/fd", pid)
	open, err := os.ReadDir(dir)
	if err != nil {
		return nil
	}
	for _, fd := range open {
		if name, err := os.Readlink(dir + "/" + fd.Name()); err == nil && strings.HasPrefix(name, "socket:") {
			names = append(names, name)
		}
	}
	return names
}
