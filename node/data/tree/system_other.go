//go:build !linux

package tree

import (
	"os"

	"golang.org/x/sys/unix"
)

func reflink(int, *os.File) bool { return false }

func syncFileSystem(int) error { return unix.Sync() }

func revalidate(int, string) {}

func beginFlush(*os.File, int64, int64) {}

func mkfifoat(int, string) error { return unix.ENOSYS }
