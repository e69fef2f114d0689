package far

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// newDevice makes a TUN device, which goes with all its routes when it is closed.
func newDevice() (device *os.File, name string, err error) {
	const path = "/dev/net/tun"
	request, err := unix.NewIfreq("far%d")
	if err != nil {
		return nil, "", err
	}
	fd, err := unix.Open(path, unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, "", fmt.Errorf("open %s: %w", path, err)
	}
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, request); err != nil {
		return nil, "", errors.Join(fmt.Errorf("make a TUN device, which needs root: %w", err), unix.Close(fd))
	}
	return os.NewFile(uintptr(fd), path), request.Name(), nil
}
