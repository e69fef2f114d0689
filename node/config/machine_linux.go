package config

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"runtime"

	"golang.org/x/sys/unix"
)

// MachineCapacity is what this machine can give: its cores, three quarters of its
// memory, nine tenths of the space that is free where the data lie. The rest is
// for the system and the broker.
func MachineCapacity(data string) (Capacity, error) {
	var info unix.Sysinfo_t
	if err := unix.Sysinfo(&info); err != nil {
		return Capacity{}, fmt.Errorf("ask how much memory there is: %w", err)
	}
	memory := uint64(info.Totalram) * uint64(info.Unit)
	free, err := FreeSpace(data)
	if err != nil {
		return Capacity{}, err
	}
	return Capacity{
		Cores:   int64(runtime.NumCPU()),
		Memory:  max(1, int64(memory/4*3/uint64(GiB))),
		Storage: max(1, int64(free/10*9/uint64(GiB))),
	}, nil
}

// FreeSpace is how many bytes are free where a directory is, or the nearest one
// above it that exists.
func FreeSpace(dir string) (uint64, error) {
	stat, err := statfs(dir)
	return stat.Bavail * uint64(stat.Bsize), err
}

// DiskReserve is how many bytes of a directory's disk are kept for the node's own writes and for jobs that it has
// accepted: 1 GiB, or a tenth of a small disk.
func DiskReserve(dir string) uint64 {
	stat, err := statfs(dir)
	if err != nil {
		return uint64(GiB)
	}
	return min(uint64(GiB), stat.Blocks*uint64(stat.Bsize)/10)
}

func statfs(dir string) (stat unix.Statfs_t, err error) {
	if dir, err = filepath.Abs(dir); err != nil {
		return stat, err
	}
	for {
		err := unix.Statfs(dir, &stat)
		if err == nil {
			return stat, nil
		}
		if !errors.Is(err, fs.ErrNotExist) || dir == filepath.Dir(dir) {
			return stat, fmt.Errorf("ask how much space there is in %s: %w", dir, err)
		}
		dir = filepath.Dir(dir)
	}
}
