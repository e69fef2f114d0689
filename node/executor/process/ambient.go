//go:build linux

package process

import (
	"fmt"
	"syscall"

	"golang.org/x/sys/unix"
)

// withholdCapabilities keeps programs from inheriting the capability by which a node listens on
// port 443. This process keeps it. Bubblewrap would refuse to start with it.
func withholdCapabilities() error {
	if set, _ := unix.PrctlRetInt(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_IS_SET, unix.CAP_NET_BIND_SERVICE, 0, 0); set != 1 {
		return nil
	}
	if _, _, errno := syscall.AllThreadsSyscall6(unix.SYS_PRCTL, unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_LOWER, unix.CAP_NET_BIND_SERVICE, 0, 0, 0); errno != 0 {
		return fmt.Errorf("programs inherit CAP_NET_BIND_SERVICE (%w): build starling with CGO_ENABLED=0, as the packages are", errno)
	}
	return nil
}
