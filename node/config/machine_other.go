//go:build !linux

package config

import "runtime"

// MachineCapacity is what this machine can give. Only on Linux are memory and space
// asked for; elsewhere, where brokers are only tried out, they are assumed.
func MachineCapacity(string) (Capacity, error) {
	return Capacity{Cores: int64(runtime.NumCPU()), Memory: 4, Storage: 10}, nil
}

// FreeSpace is how many bytes are free where a directory is; see Capacity.
func FreeSpace(string) (uint64, error) { return 10 << 30, nil }

// DiskReserve is how many bytes of a directory's disk are kept for the node's own writes.
func DiskReserve(string) uint64 { return uint64(GiB) }
