package launch

import (
	"errors"
	"io/fs"
	"os"
	"strconv"
	"strings"
)

// engineShares says what the containers of this machine get of its processors, all
// together, beside programs outside of them. It is there with the first version of
// control groups and the engine's own driver for them.
const engineShares = "/sys/fs/cgroup/cpu/docker/cpu.shares"

// programShares is what one program outside counts.
const programShares = 1024

// Favour has the containers of this machine count as so many programs, until restore is
// called. They count as one by default: five nodes stand still whenever whoever asks
// them, or the engine, has something to do, as no site would have it. Where the machine
// shares its processors otherwise, or doesn't let us, all stays as it is.
func Favour(programs int) (restore func() error, err error) {
	unchanged := func() error { return nil }
	before, err := os.ReadFile(engineShares)
	if err == nil {
		err = os.WriteFile(engineShares, []byte(strconv.Itoa(programs*programShares)), 0)
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return unchanged, nil
	}
	if err != nil {
		return unchanged, err
	}
	return func() error {
		return os.WriteFile(engineShares, []byte(strings.TrimSpace(string(before))), 0)
	}, nil
}
