package owner

import (
	"net"

	"golang.org/x/sys/unix"
)

// peerUser returns the user id of the process that has connected, as the kernel knows it.
func peerUser(socket *net.UnixConn) (int, error) {
	raw, err := socket.SyscallConn()
	if err != nil {
		return 0, err
	}
	var peer *unix.Ucred
	if closed := raw.Control(func(fd uintptr) { peer, err = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED) }); closed != nil {
		return 0, closed
	}
	if err != nil {
		return 0, err
	}
	return int(peer.Uid), nil
}
