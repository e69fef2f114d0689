package tree

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// holeSize is the block size of common file systems: fewer zeros make no hole.
const holeSize = 4096

// SparseWriter appends to a file and leaves blocks of zeros out, so that a sparse file stays
// sparse. The file always has the size of what was written.
type SparseWriter struct {
	File   *os.File
	Offset int64 // the end of the file
	// Expanded says that the file has its final size already, and is a hole from Offset on.
	Expanded bool
	// Flushing has the disk write while more arrives, for a file that is synced at its end. The kernel would wait until
	// gigabytes are in memory.
	Flushing  bool
	unflushed int // bytes
}

// flushEvery is how many bytes are handed to the disk at a time.
const flushEvery = 8 << 20

// Write implements io.Writer.
func (w *SparseWriter) Write(p []byte) (written int, err error) {
	for written < len(p) {
		length, hole := nextRun(p[written:], w.Offset)
		switch {
		case !hole:
			length, err = w.File.WriteAt(p[written:written+length], w.Offset)
		case written+length == len(p) && !w.Expanded:
			if err = w.File.Truncate(w.Offset + int64(length)); err != nil {
				length = 0
			}
		}
		written += length
		w.Offset += int64(length)
		if err != nil {
			break
		}
	}
	w.unflushed += written
	if w.Flushing && w.unflushed >= flushEvery {
		beginFlush(w.File, w.Offset-int64(w.unflushed), int64(w.unflushed))
		w.unflushed = 0
	}
	return written, err
}

// nextRun measures the blocks at the beginning of p that are all zeros, or all not.
func nextRun(p []byte, offset int64) (length int, hole bool) {
	for length < len(p) {
		size := min(holeSize-int((offset+int64(length))%holeSize), len(p)-length)
		zero := allZero(p[length : length+size])
		if length > 0 && zero != hole {
			break
		}
		length, hole = length+size, zero
	}
	return length, hole
}

// allZero compares a block with itself, shifted by one: that is as fast as memory is.
func allZero(block []byte) bool { return block[0] == 0 && bytes.Equal(block[1:], block[:len(block)-1]) }

// CloneFile gives an empty file the content of another: by a reflink where the file system can, and else by CopySparse.
func CloneFile(ctx context.Context, to, from *os.File) error {
	if reflink(int(to.Fd()), from) {
		return nil
	}
	return copySparse(ctx, to, from)
}

// CopySparse copies a file into an empty one without reading its holes.
func CopySparse(to, from *os.File) error { return copySparse(context.Background(), to, from) }

func copySparse(ctx context.Context, to, from *os.File) error {
	info, err := from.Stat()
	if err != nil {
		return err
	}
	var buffer []byte
	for at := int64(0); at < info.Size(); {
		begin, err := from.Seek(at, unix.SEEK_DATA)
		if errors.Is(err, unix.ENXIO) { // the rest is a hole
			break
		}
		end := info.Size()
		if err != nil { // the file system doesn't tell
			begin = at
		} else if end, err = from.Seek(begin, unix.SEEK_HOLE); err != nil {
			return err
		}
		if size := min(end-begin, 256<<10); int64(len(buffer)) < size {
			buffer = make([]byte, size)
		}
		if _, err := io.CopyBuffer(&SparseWriter{File: to, Offset: begin}, cancellable{ctx, io.NewSectionReader(from, begin, end-begin)}, buffer); err != nil {
			return err
		}
		at = end
	}
	return to.Truncate(info.Size())
}
