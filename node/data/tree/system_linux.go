package tree

import (
	"os"

	"golang.org/x/sys/unix"
)

// reflink makes a file share the blocks of another, and reports whether the file system could.
func reflink(to int, from *os.File) bool { return unix.IoctlFileClone(to, int(from.Fd())) == nil }

func syncFileSystem(fd int) error { return unix.Syncfs(fd) }
