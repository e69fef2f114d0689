package tree

import (
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// Watch returns a function that reports whether somebody may have written to an open file since. It goes by the file's
// size and times, and so misses what TimesShowAllWrites describes.
func Watch(file *os.File) (changed func() bool) {
	stat := func() (s unix.Stat_t, err error) {
		revalidate(int(file.Fd()), "")
		return s, unix.Fstat(int(file.Fd()), &s)
	}
	before, unknown := stat()
	return func() bool {
		now, err := stat()
		// A program can set the time of the last write back, but not that of the last change. Removing a name changes that too.
		return unknown != nil || err != nil || now.Size != before.Size || now.Mtim != before.Mtim ||
			now.Ctim != before.Ctim && now.Nlink == before.Nlink
	}
}

// SameTime reports whether two times of a file agree. A bucket lists them with fractions of seconds, and describes a
// single file without.
func SameTime(a, b time.Time) bool {
	if a.Nanosecond() == 0 || b.Nanosecond() == 0 {
		return a.Unix() == b.Unix()
	}
	return a.Equal(b)
}
