package tree

import (
	"os"
	"runtime/debug"
	"time"

	"golang.org/x/sys/unix"
)

// TimesShowAllWrites reports whether a write through a memory map, as astropy makes them, changes a file's times in
// a scratch directory. On a tmpfs it doesn't. It tries that, since an overlay or FUSE hides what is beneath it.
func (r *Root) TimesShowAllWrites() bool {
	probe, past := &Node{Name: "mmap-probe", dir: r.top}, Entry{Modified: time.Unix(1e9, 0)}
	fd, err := openat(r.top, probe.Name, unix.O_RDWR|unix.O_CREAT, 0o600)
	if err != nil {
		return false
	}
	defer func() { _ = probe.Remove() }() // or it goes with its directory
	file := os.NewFile(uintptr(fd), probe.Name)
	_, err = file.Write([]byte{1})
	written := err == nil && probe.setTime(past) == nil && writeMapped(fd)
	return file.Close() == nil && written && probe.lstat() == nil && time.Unix(probe.Stat.Mtim.Unix()).After(past.Modified)
}

// writeMapped reads a file's first byte before it changes it: a tmpfs notices a write only if that is the first access.
func writeMapped(fd int) (written bool) {
	mapped, err := unix.Mmap(fd, 0, 1, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return false
	}
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true)) // a full disk answers with SIGBUS
	defer func() { _, _ = recover(), unix.Munmap(mapped) }()
	if mapped[0] != 0 {
		mapped[0] = 0
	}
	return true
}
