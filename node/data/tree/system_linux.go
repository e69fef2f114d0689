package tree

import (
	"os"

	"golang.org/x/sys/unix"
)

// reflink makes a file share the blocks of another, and reports whether the file system could.
func reflink(to int, from *os.File) bool { return unix.IoctlFileClone(to, int(from.Fd())) == nil }

func syncFileSystem(fd int) error { return unix.Syncfs(fd) }

// revalidate has a network file system fetch the attributes of a name in a directory, or for "" those of an open file.
func revalidate(fd int, name string) {
	_ = unix.Statx(fd, name, unix.AT_STATX_FORCE_SYNC|unix.AT_EMPTY_PATH|unix.AT_SYMLINK_NOFOLLOW, unix.STATX_BASIC_STATS, new(unix.Statx_t))
}

// beginFlush starts to write a part of a file to the disk, and doesn't wait. The sync that follows reports errors.
func beginFlush(file *os.File, offset, length int64) {
	_ = unix.SyncFileRange(int(file.Fd()), offset, length, unix.SYNC_FILE_RANGE_WRITE)
}

func mkfifoat(dir int, name string) error { return unix.Mkfifoat(dir, name, 0o600) }
