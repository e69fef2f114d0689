package simulation

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// copyTree is cp -a; copies has the files so far, by inode. No test may start a process: for a moment that would hold the
// locks of all tests' databases, and in virtual time a moment outlasts any timeout.
func copyTree(from, to string, copies map[uint64]string) error {
	info, err := os.Lstat(from)
	if err != nil {
		return err
	}
	switch inode := info.Sys().(*syscall.Stat_t).Ino; {
	case info.Mode()&fs.ModeSymlink != 0:
		target, err := os.Readlink(from)
		return errors.Join(err, os.Symlink(target, to))
	case info.IsDir():
		entries, unread := os.ReadDir(from)
		err = errors.Join(unread, os.Mkdir(to, 0o700))
		for _, e := range entries {
			err = errors.Join(err, copyTree(filepath.Join(from, e.Name()), filepath.Join(to, e.Name()), copies))
		}
	case copies[inode] != "":
		return os.Link(copies[inode], to)
	default:
		copies[inode], err = to, copySparse(from, to, info.Size())
	}
	return errors.Join(err, os.Chmod(to, info.Mode()), os.Chtimes(to, info.ModTime(), info.ModTime()))
}

// copySparse leaves holes for the zeros that most of a database is.
func copySparse(from, to string, size int64) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := os.Create(to)
	if err != nil {
		return err
	}
	defer target.Close()
	block := make([]byte, min(size, 64<<10))
	for at := int64(0); at < size && err == nil; at += int64(len(block)) {
		block = block[:min(int64(len(block)), size-at)]
		if _, err = io.ReadFull(source, block); err == nil && bytes.Count(block, []byte{0}) < len(block) {
			_, err = target.WriteAt(block, at)
		}
	}
	return errors.Join(err, target.Truncate(size))
}
