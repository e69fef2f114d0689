package boltfile

import (
	"io"
	"os"

	"go.etcd.io/bbolt"
	"golang.org/x/sys/unix"
)

// A walk through a tree reads its pages one at a time and all over the file. With a cold page
// cache, as after a reboot, that is ten times slower than reading the file in order.

// preload reads a file into the page cache. Whoever reads it next reports the errors.
func preload(file *os.File, size int64) {
	_, _ = io.Copy(io.Discard, io.NewSectionReader(file, 0, size))
}

// PreloadForOpen reads a file into the page cache if bbolt will walk through all of it to open it,
// which it does when a crash has left no list of free pages.
func PreloadForOpen(path string) {
	file, err := os.Open(path)
	if err != nil {
		return
	}
	defer file.Close()
	if h, err := readHead(file); err == nil && h.free == noList {
		preload(file, int64(h.end)*int64(h.pageSize))
	}
}

// ReadAhead lets the kernel read ahead in a transaction's file, which bbolt turns off. Call the
// result before the transaction ends. It is only advice, so errors are ignored.
func ReadAhead(tx *bbolt.Tx) (stop func()) {
	start, size := tx.DB().Info().Data, uintptr(tx.Size())
	advise := func(advice uintptr) { _, _, _ = unix.Syscall(unix.SYS_MADVISE, start, size, advice) }
	advise(unix.MADV_NORMAL)
	return func() { advise(unix.MADV_RANDOM) }
}
