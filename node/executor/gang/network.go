//go:build linux

package gang

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"starling/node/executor/shim"
)

// A private network is a network namespace on each machine, with a TUN device. One process stays outside, and carries
// the device's packets to the other machines over TLS. Nothing else leads in or out.

const (
	device = "starling0"
	// mtu is nearly the largest packet that IP has: each costs a copy and two system calls.
	mtu = 65000
	// backlog is how many packets may wait for a machine. Further ones are dropped, as by any router.
	backlog = 512
	// linger lets the last packets leave after the program has ended.
	linger = 200 * time.Millisecond
	// handoverFD is the socket over which the TUN device is passed out of the namespace.
	handoverFD = 3
)

// Connect returns the command that runs argv in the session's private network. Program is starling.
func Connect(program, file string, argv []string) []string {
	return commandOf(program, roleNetwork, file, argv...)
}

// MakePrivate moves the machines into a private network, in which they are called machine-0, machine-1 and so on. It
// returns the text of /etc/hosts there.
func (s *Spec) MakePrivate() string {
	s.Underlay, s.Hosts = s.Hosts, nil
	hosts := []string{"127.0.0.1 localhost\n"}
	for rank := range s.Underlay {
		s.Hosts = append(s.Hosts, fmt.Sprintf("machine-%d", rank))
		hosts = append(hosts, fmt.Sprintf("%s %s\n", privateAddress(rank), s.Hosts[rank]))
	}
	return strings.Join(hosts, "")
}

// Interfaces are the names of a private network's interfaces.
func Interfaces() []string { return []string{"lo", device} }

func privateAddress(rank int) netip.Addr {
	return netip.AddrFrom4([4]byte{10, 213, byte((rank + 1) >> 8), byte(rank + 1)})
}

// destination returns the rank to which an IP packet is addressed.
func destination(packet []byte, machines int) (rank int, known bool) {
	if len(packet) < 20 || packet[0]>>4 != 4 {
		return 0, false
	}
	rank = int(binary.BigEndian.Uint16(packet[18:])) - 1
	return rank, rank >= 0 && rank < machines && privateAddress(rank) == netip.AddrFrom4([4]byte(packet[16:20]))
}

// CheckPrivate says why this user can't have the device of private networks.
func CheckPrivate() error {
	tun, err := os.OpenFile("/dev/net/tun", os.O_RDWR, 0)
	if err != nil {
		return fmt.Errorf("jobs on several machines can't have a private network: %w. Let this user read and write that device, or set executor.machines.private: false", err)
	}
	return tun.Close()
}

// TryPrivate makes a private network, as a job would, with the command that starts `starling shim`.
func TryPrivate(shimCommand []string) error {
	runtime.LockOSThread() // the child dies with the thread that started it
	defer runtime.UnlockOSThread()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	enter := slices.Concat(shimCommand, []string{Command, roleEnter, "/dev/stdin", "/bin/sh", "-c", ":"})
	child := exec.CommandContext(ctx, enter[0], enter[1:]...)
	var said strings.Builder
	child.Stdin, child.Stderr = strings.NewReader("{}"), &said
	tun, err := startInNetwork(child)
	if err != nil {
		return err
	}
	defer tun.Close()
	if err := child.Wait(); err != nil {
		return fmt.Errorf("%w: %s", err, strings.TrimSpace(said.String()))
	}
	return nil
}

// runNetwork starts argv in a new network namespace, and carries its packets until it has ended.
func runNetwork(s *Spec, file string, argv []string) (int, error) {
	runtime.LockOSThread()                                  // the child dies with the thread that started it
	signal.Notify(make(chan os.Signal, 1), syscall.SIGTERM) // the programs need their network while they end
	enter := commandOf("/proc/self/exe", roleEnter, file, argv...)
	child := exec.Command(enter[0], enter[1:]...)
	child.Stdin, child.Stdout, child.Stderr = os.Stdin, os.Stdout, os.Stderr
	tun, err := startInNetwork(child)
	if err != nil {
		return 1, err
	}
	if tun != nil { // else the child says why
		if _, err := s.serve(networkService, func(c net.Conn) { deliver(c, tun) }); err != nil {
			return 1, err
		}
		go s.route(tun)
	}
	_ = child.Wait() // its status says it all
	time.Sleep(linger)
	return statusOf(child.ProcessState), nil
}

// startInNetwork starts a process of roleEnter in a new network namespace, and returns its device; nil if it makes none.
func startInNetwork(child *exec.Cmd) (*os.File, error) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	defer unix.Close(pair[0])
	theirs := os.NewFile(uintptr(pair[1]), "handover")
	child.ExtraFiles, child.SysProcAttr = []*os.File{theirs}, shim.Namespaces(&syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL})
	child.SysProcAttr.Cloneflags = child.SysProcAttr.Cloneflags&syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET
	if len(child.SysProcAttr.AmbientCaps) > 0 {
		child.SysProcAttr.AmbientCaps = []uintptr{unix.CAP_NET_ADMIN}
	}
	err = child.Start()
	if theirs.Close(); err != nil {
		return nil, fmt.Errorf("create the job's private network: %w", err)
	}
	return receiveDevice(pair[0]), nil
}

func receiveDevice(socket int) *os.File {
	rights := make([]byte, unix.CmsgSpace(4))
	_, n, _, _, err := unix.Recvmsg(socket, make([]byte, 1), rights, unix.MSG_CMSG_CLOEXEC)
	if errors.Is(err, unix.EINTR) {
		return receiveDevice(socket)
	}
	messages, _ := unix.ParseSocketControlMessage(rights[:n])
	if len(messages) != 1 {
		return nil
	}
	fds, _ := unix.ParseUnixRights(&messages[0])
	if len(fds) != 1 {
		return nil
	}
	return os.NewFile(uintptr(fds[0]), device)
}

// enterNetwork sets up the namespace that this process was started in, and becomes the command.
func enterNetwork(s *Spec, argv []string) error {
	runtime.LockOSThread() // capabilities and PR_SET_PDEATHSIG belong to the thread that execs
	if err := openDevice(privateAddress(s.Rank)); err != nil {
		return fmt.Errorf("machine %d can't create the job's private network: %w", s.Rank, err)
	}
	_ = unix.Prctl(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0)
	_ = unix.Prctl(unix.PR_SET_PDEATHSIG, uintptr(unix.SIGKILL), 0, 0, 0)
	return syscall.Exec(argv[0], argv, os.Environ())
}

// openDevice makes the TUN device, and hands it to the parent.
func openDevice(own netip.Addr) error {
	defer unix.Close(handoverFD)
	tun, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return fmt.Errorf("open /dev/net/tun: %w", err)
	}
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	set := func(fd int, name string, request uint, fill func(*unix.Ifreq)) {
		if err == nil {
			r, _ := unix.NewIfreq(name) // the names are short enough
			fill(r)
			err = unix.IoctlIfreq(fd, request, r)
		}
	}
	up := func(r *unix.Ifreq) { r.SetUint16(unix.IFF_UP | unix.IFF_RUNNING) }
	set(tun, device, unix.TUNSETIFF, func(r *unix.Ifreq) { r.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI) })
	set(socket, device, unix.SIOCSIFMTU, func(r *unix.Ifreq) { r.SetUint32(mtu) })
	set(socket, device, unix.SIOCSIFADDR, func(r *unix.Ifreq) { _ = r.SetInet4Addr(own.AsSlice()) })
	set(socket, device, unix.SIOCSIFNETMASK, func(r *unix.Ifreq) { _ = r.SetInet4Addr([]byte{255, 255, 0, 0}) })
	set(socket, device, unix.SIOCSIFFLAGS, up)
	set(socket, "lo", unix.SIOCSIFFLAGS, up)
	if err != nil {
		return err
	}
	return unix.Sendmsg(handoverFD, []byte{0}, unix.UnixRights(tun), nil, 0)
}

// route sends each packet of the device to its machine, after two bytes of length.
func (s *Spec) route(tun io.Reader) {
	queues := make([]chan []byte, len(s.Underlay))
	frame := make([]byte, 2+mtu)
	for {
		n, err := tun.Read(frame[2:])
		if err != nil {
			return
		}
		rank, known := destination(frame[2:2+n], len(queues))
		if !known {
			continue
		}
		if queues[rank] == nil {
			queues[rank] = make(chan []byte, backlog)
			go s.forward(rank, queues[rank])
		}
		binary.BigEndian.PutUint16(frame, uint16(n))
		select {
		case queues[rank] <- slices.Clone(frame[:2+n]):
		default:
		}
	}
}

// forward sends frames to a machine for as long as this process lives. TCP repeats what a broken connection has lost.
func (s *Spec) forward(rank int, frames <-chan []byte) {
	for {
		conn, err := s.dial(context.Background(), rank, networkService)
		if err != nil {
			return
		}
		for err == nil {
			_, err = conn.Write(<-frames)
		}
		conn.Close()
	}
}

// deliver writes the packets of another machine to the device.
func deliver(from io.Reader, tun io.Writer) {
	in, packet := bufio.NewReader(from), make([]byte, 1<<16)
	for {
		if _, err := io.ReadFull(in, packet[:2]); err != nil {
			return
		}
		n, err := io.ReadFull(in, packet[:binary.BigEndian.Uint16(packet)])
		if err != nil {
			return
		}
		_, _ = tun.Write(packet[:n]) // the kernel drops what is no packet
	}
}
