package tree

import (
	"archive/tar"
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"
)

// ReadArchive calls visit with each entry of a tar archive, and a file's content. It refuses paths
// that lead out of the tree, kinds that a tree can't hold, and more than MaxEntries.
func ReadArchive(ctx context.Context, archive io.Reader, visit func(Entry, io.Reader) error) error {
	in := tar.NewReader(bufio.NewReaderSize(archive, 256<<10))
	content := cancellable{ctx, in}
	for n := 0; ; n++ {
		h, err := in.Next()
		switch {
		case err == io.EOF:
			return nil
		case err != nil:
			return err
		case ctx.Err() != nil:
			return ctx.Err()
		case n == MaxEntries:
			return fmt.Errorf("it has more than %d files", MaxEntries)
		case h.Typeflag == tar.TypeDir && path.Clean(h.Name) == ".":
			continue
		}
		e, err := entryOf(h)
		if err != nil {
			return fmt.Errorf("%.200q: %w", h.Name, err)
		}
		if err := visit(e, content); err != nil {
			return err
		}
	}
}

func entryOf(h *tar.Header) (Entry, error) {
	// The name is cloned: it may be part of a large extended header.
	e := Entry{Path: strings.Clone(path.Clean(h.Name)), Mode: fs.FileMode(h.Mode).Perm(), Modified: h.ModTime}
	switch h.Typeflag {
	case tar.TypeReg, tar.TypeGNUSparse:
		e.Kind, e.Size = File, h.Size
	case tar.TypeDir:
		e.Kind = Directory
	case tar.TypeSymlink:
		e.Kind, e.Target = Link, cmp.Or(h.PAXRecords[targetRecord], h.Linkname)
	default:
		return e, errors.New("it is neither a file, a directory nor a symbolic link")
	}
	return e, CheckPath(e.Path)
}

// maxDirectoryPaths bounds the bytes of all directories' paths, which are kept until the end.
const maxDirectoryPaths = 256 << 20

// Extract puts the entries of a tar archive into a directory. Its files may have room bytes in
// all; it returns how many they have.
func Extract(ctx context.Context, archive io.Reader, dir string, room int64) (size int64, err error) {
	w, err := NewWriter(dir)
	if err != nil {
		return 0, err
	}
	paths := 0
	err = ReadArchive(ctx, archive, func(e Entry, content io.Reader) error {
		if e.Size > room-size { // a sum might overflow
			return fmt.Errorf("its files need more than the %d bytes of storage that are left; ask for more", room)
		}
		if e.Kind == Directory {
			paths += len(e.Path)
		}
		if paths > maxDirectoryPaths {
			return fmt.Errorf("the paths of its directories have more than %d MiB in all", maxDirectoryPaths>>20)
		}
		size += e.Size
		return w.Put(e, content)
	})
	if closed := w.Close(); err == nil {
		err = closed
	}
	return size, err
}

// cancellable reads until its context ends: a small archive can hold a huge sparse file.
type cancellable struct {
	ctx context.Context
	io.Reader
}

func (r cancellable) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.Reader.Read(p)
}
