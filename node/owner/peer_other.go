//go:build !linux

package owner

import (
	"errors"
	"net"
)

func peerUser(*net.UnixConn) (int, error) { return 0, errors.ErrUnsupported }
