package tree

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"sort"
)

// Archive is a tree as a tar archive, which is made while it is read. Its size is known before
// and reading can begin anywhere, so that a transfer resumes without a copy on disk.
type Archive struct {
	stream
	entries []Entry
	ends    []int64 // of each entry in the archive, with its padding
	content Opener
	version string

	// These are used again for each entry: a million headers would keep the garbage collector busy.
	head    bytes.Buffer
	padding [2 * tarBlock]byte
}

const tarBlock = 512

func padded(bytes int64) int64 { return (bytes + tarBlock - 1) / tarBlock * tarBlock }

// NewArchive lays out an archive of files, directories and links. The same entries with the same
// content always give the same bytes.
func NewArchive(entries []Entry, content Opener) (*Archive, error) {
	a := &Archive{entries: entries, ends: make([]int64, len(entries)), content: content}
	headers := sha256.New()
	for i, e := range entries {
		head, err := a.header(e)
		if err != nil {
			return nil, fmt.Errorf("%.200q can't be put into an archive: %w", e.Path, err)
		}
		headers.Write(head)
		a.size += int64(len(head)) + padded(e.Size)
		a.ends[i] = a.size
	}
	a.size += 2 * tarBlock // an archive ends with zeros
	a.open, a.version = a.openAt, hex.EncodeToString(headers.Sum(nil))
	return a, nil
}

// Version is 64 hexadecimal digits that change with any name, size, mode or time.
func (a *Archive) Version() string { return a.version }

// ArchivedSize is the most that an entry adds to an archive, in bytes.
func ArchivedSize(e Entry) int64 {
	const extendedHeader = 200 // its keys, the time and the size
	return 2*tarBlock + padded(int64(extendedHeader+len(e.Path)+2*len(e.Target))) + padded(e.Size)
}

// header returns the header of an entry, which is valid until the next call.
func (a *Archive) header(e Entry) ([]byte, error) {
	h := &tar.Header{Name: e.Path, Mode: int64(e.Mode.Perm()), ModTime: e.Modified, Format: tar.FormatPAX}
	switch e.Kind {
	case File:
		h.Typeflag, h.Size = tar.TypeReg, e.Size
	case Directory:
		h.Typeflag, h.Name = tar.TypeDir, e.Path+"/"
	case Link:
		h.Typeflag, h.Linkname = tar.TypeSymlink, e.Target
		if e.Fallback != "" {
			h.Linkname, h.PAXRecords = e.Fallback, map[string]string{targetRecord: e.Target}
		}
	default:
		return nil, errors.New(e.Reason)
	}
	a.head.Reset()
	err := tar.NewWriter(&a.head).WriteHeader(h)
	return a.head.Bytes(), err
}

// openAt opens the rest of the header, the content or the padding in which an offset lies.
func (a *Archive) openAt(offset int64) (io.ReadCloser, error) {
	i := sort.Search(len(a.ends), func(i int) bool { return a.ends[i] > offset })
	if i == len(a.ends) {
		return a.zeros(a.size - offset), nil
	}
	e := a.entries[i]
	switch content := a.ends[i] - padded(e.Size); {
	case offset < content:
		head, err := a.header(e)
		if err != nil {
			return nil, err
		}
		return io.NopCloser(bytes.NewReader(head[int64(len(head))-(content-offset):])), nil
	case offset < content+e.Size:
		return contentFrom(a.content, e, offset-content)
	}
	return a.zeros(a.ends[i] - offset), nil
}

func (a *Archive) zeros(n int64) io.ReadCloser { return io.NopCloser(bytes.NewReader(a.padding[:n])) }
