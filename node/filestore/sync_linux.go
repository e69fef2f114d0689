package filestore

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// syncFileSystem writes all changes of a directory's file system to the disk.
func syncFileSystem(root *os.Root) error {
	dir, err := root.Open(".")
	if err != nil {
		return err
	}
	return errors.Join(unix.Syncfs(int(dir.Fd())), dir.Close())
}
