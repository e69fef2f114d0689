//go:build !linux

package filestore

import (
	"os"

	"golang.org/x/sys/unix"
)

// syncFileSystem writes the changes of all file systems to the disk: only Linux can sync one.
func syncFileSystem(*os.Root) error { return unix.Sync() }
