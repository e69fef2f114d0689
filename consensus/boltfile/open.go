package boltfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
)

const (
	// OpenTimeout is how long another process may keep the file locked.
	OpenTimeout = time.Second
	// mmapSize is address space, not memory: while the file fits, growing it
	// need not wait for readers to finish.
	mmapSize = 256 << 20
)

func BoltOptions() *bbolt.Options {
	return &bbolt.Options{
		Timeout:         OpenTimeout,
		NoFreelistSync:  true, // else a burst leaves every commit slow
		FreelistType:    bbolt.FreelistMapType,
		InitialMmapSize: mmapSize,
	}
}

// Damaged reports whether an error is one of bbolt's ways to say that a file is damaged.
func Damaged(err error) bool {
	return errors.Is(err, bolterrors.ErrInvalid) || errors.Is(err, bolterrors.ErrChecksum) ||
		errors.Is(err, bolterrors.ErrVersionMismatch) || errors.Is(err, io.ErrUnexpectedEOF) ||
		err != nil && strings.HasPrefix(err.Error(), "file size too small") // for which bbolt has no value
}

// Explain adds advice to an error of bbolt.
func Explain(err error) error {
	switch {
	case Damaged(err):
		return fmt.Errorf("%w: %w; restore it from a backup", ErrCorrupt, err)
	case errors.Is(err, bolterrors.ErrTimeout):
		return fmt.Errorf("another process has it open: %w", err)
	}
	return err
}

// Look reads a file of a node that is down; without read it only opens it.
func Look(path string, read func(*bbolt.Tx) error) error {
	if _, err := os.Stat(path); err != nil {
		return fmt.Errorf("open %s: %w", path, err)
	}
	return Guard(func() error {
		db, err := bbolt.Open(path, 0o600, &bbolt.Options{ReadOnly: true, Timeout: OpenTimeout})
		if err != nil {
			return fmt.Errorf("open %s: %w", path, Explain(err))
		}
		defer db.Close()
		if read == nil {
			return nil
		}
		if err := db.View(read); err != nil {
			return fmt.Errorf("read %s: %w", path, err)
		}
		return nil
	})
}

// Missing reports whether a file isn't there.
func Missing(err error) bool { return errors.Is(err, fs.ErrNotExist) }

// ReadWhole reads all of a bbolt file before bbolt does, which would be led astray by what
// is wrong in it. A file that isn't there is whole.
func ReadWhole(path string, row func(Row)) (transaction int, err error) {
	file, err := os.Open(path)
	if Missing(err) {
		return transaction, nil
	} else if err != nil {
		return transaction, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil || info.Size() == 0 {
		return transaction, err
	}
	err = Guard(func() error {
		// Nobody writes to it meanwhile.
		db, err := bbolt.Open(path, 0o600, &bbolt.Options{ReadOnly: true, Timeout: OpenTimeout})
		if err != nil {
			return Explain(err)
		}
		preload(file, info.Size())
		transaction, err = Read(file, info.Size(), row)
		if err != nil {
			err = fmt.Errorf("%w: %w; restore it from a backup", ErrCorrupt, err)
		}
		return errors.Join(err, db.Close())
	})
	return transaction, err
}

// ReplaceFile renames a file, durably.
func ReplaceFile(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return FlushDirectory(filepath.Dir(to))
}

// FlushDirectory makes the names in a directory durable.
func FlushDirectory(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// Size is the bytes of a file's pages, used and free. The file itself grows ahead of them.
func Size(path string) (int64, error) {
	file, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	h, err := readHead(file)
	return int64(h.end) * int64(h.pageSize), err
}

// WrittenAt is when a file was last written to: now, if there is none. A node that
// has heard of nobody since it was started knows no more than that its copy is no
// younger.
func WrittenAt(path string) time.Time {
	if info, err := os.Stat(path); err == nil {
		return info.ModTime()
	}
	return time.Now()
}
