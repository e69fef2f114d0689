package boltfile

import (
	"errors"
	"fmt"
	"os"

	"go.etcd.io/bbolt"
	"golang.org/x/sys/unix"
)

const (
	// reserveFrom is the size, in bytes, from which a walk through a file takes a noticeable time.
	reserveFrom = 64 << 20
	// reserveBytes is more than all but the rarest transactions add to a file.
	reserveBytes = 8 << 20
)

// Reserve allocates disk space for a transaction of a large file, and fails if the disk is full. The caller then rolls
// back, which costs nothing. After a failed commit, bbolt would walk through the whole file three times to find its free
// pages, under the write lock, and again at each retry.
func Reserve(tx *bbolt.Tx) error {
	if tx.Size() < reserveFrom {
		return nil
	}
	err := allocate(tx.DB().Path(), tx.Size())
	if errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) {
		return fmt.Errorf("reserve space for %s: %w", tx.DB().Path(), err)
	}
	return nil // not every file system can allocate ahead, and the commit reports all other faults
}

func allocate(path string, end int64) error {
	var stat unix.Stat_t
	if err := unix.Stat(path, &stat); err != nil || stat.Blocks*512 >= end+reserveBytes {
		return err
	}
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	return unix.Fallocate(int(file.Fd()), unix.FALLOC_FL_KEEP_SIZE, end, 2*reserveBytes) // twice, so that it is seldom needed
}
