package filestore

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"starling/node/data/checksum"
	"starling/node/data/transfer"
	"starling/node/data/tree"
	"starling/node/problem"
)

// Upload is a large file that a user sends to a store. A Tree keeps what has arrived if the connection breaks.
type Upload struct {
	User string
	// Entry has the file's path in the store, its size, its mode and its time, which is zero for the present. Without a
	// checksum there, its content has a trailer (transfer.TrailerSize).
	tree.Entry
	// BlockSize, if not 0, says that the checksum is that of checksum.NewBlockHasher.
	BlockSize int64
}

// ErrChecksum is the error of an upload whose content is not what its sender announced.
var ErrChecksum = problem.New(problem.CodeInvalid, "what arrived doesn't have the checksum that was announced: the file may have changed while it was sent")

// resume names the part of a large file by the file's size and time, which are known before its checksum is.
func (u Upload) resume(offset int64) Resume {
	r := Resume{Transfer: "user\x00" + u.User + "\x00" + u.Path, SHA256: u.SHA256, BlockSize: u.BlockSize, Offset: offset}
	if u.SHA256 == "" || u.Size > tree.MaxPacked && !u.Modified.IsZero() {
		r.Version = fmt.Sprint(u.Size, u.Modified.UTC().Format(time.RFC3339Nano))
	}
	return r
}

func (u Upload) modified() time.Time { return cmp.Or(u.Modified, time.Now()) }

// Received is how many bytes needn't be sent: all, if the file is there already. The error says why the
// store wouldn't take it.
func (u Upload) Received(ctx context.Context, s Store) (int64, error) {
	if d, ok := s.(directory); ok {
		return d.prepare(ctx, u)
	}
	return 0, nil
}

func (t *Tree) prepare(ctx context.Context, u Upload) (int64, error) {
	there, err := Describe(ctx, t, u.Path)
	if err != nil || there.Link != "" {
		there = Info{}
	}
	if there.Bytes == u.Size && u.SHA256 != "" && u.isIn(ctx, t) {
		return u.Size, t.in(u.Path, func(root *os.Root, name string) error {
			return errors.Join(root.Chmod(name, u.Mode), root.Chtimes(name, time.Now(), u.modified()))
		})
	}
	t.removeOtherVersions(u.resume(0))
	if t.Take != nil {
		more := u.Size - there.Bytes - t.claim(u.resume(0))
		if err := t.Take(more, u.Size); err != nil {
			return 0, err
		}
		t.count(-more)
	}
	return min(t.Received(u.resume(0)), u.Size-1), nil // the last byte gives a complete part its name
}

func (u Upload) isIn(ctx context.Context, t *Tree) bool {
	file, _, err := t.Open(ctx, u.Path)
	if err != nil {
		return false
	}
	defer file.Close()
	return u.resume(0).describes(ctx, file, u.Size)
}

// Write takes the file from an offset to its end. It gets its name only if its checksum is right.
func (u Upload) Write(ctx context.Context, s Store, offset int64, rest io.Reader) error {
	r := u.resume(offset)
	if offset == 0 {
		return u.unpack(ctx, s, r, &verified{body: rest, announced: u.Entry, hasher: checksum.NewBlockHasher(u.BlockSize)})
	}
	// A file that has resumed is verified as a whole, on disk.
	err := u.unpack(ctx, s, r, rest)
	if u.SHA256 != "" || !problem.Is(err, problem.CodePending) {
		return err
	}
	if r.SHA256, err = readTrailer(rest); err != nil {
		return err
	}
	r.Offset = u.Size
	return u.unpack(ctx, s, r, rest)
}

func readTrailer(body io.Reader) (sha256 string, err error) {
	sha256, err = transfer.ReadTrailer(body)
	if err == nil && sha256 == "" {
		err = errNoChecksum
	}
	return sha256, err
}

var errNoChecksum = problem.New(problem.CodeInvalid, "no checksum follows the file; send its last byte again, with sha256")

// unpack writes the rest of the file as an archive, which all stores take.
func (u Upload) unpack(ctx context.Context, s Store, r Resume, rest io.Reader) error {
	var head bytes.Buffer
	size := u.Size - r.Offset
	if err := tar.NewWriter(&head).WriteHeader(&tar.Header{
		Typeflag: tar.TypeReg, Name: u.Path, Size: size, Mode: int64(u.Mode), ModTime: u.modified(), Format: tar.FormatPAX,
	}); err != nil {
		return problem.New(problem.CodeInvalid, "%s can't be stored: %v", quoted(u.Path), err)
	}
	const block = 512
	end := bytes.NewReader(make([]byte, (block-size%block)%block+2*block))
	dir, _ := tree.Split(u.Path)
	return s.Unpack(ctx, Batch{Dir: dir, Resume: r}, io.MultiReader(&head, io.LimitReader(rest, size), end))
}

// verified withholds the last bytes of a body whose checksum is wrong.
type verified struct {
	body      io.Reader
	announced tree.Entry
	hasher    *checksum.Hasher
}

// Read implements io.Reader. It is never asked for more than the file has left.
func (v *verified) Read(p []byte) (int, error) {
	n, err := v.body.Read(p)
	v.hasher.Write(p[:n])
	if v.hasher.Bytes() < v.announced.Size && err != io.EOF {
		return n, err
	}
	if v.announced.SHA256 == "" && v.hasher.Bytes() == v.announced.Size {
		if v.announced.SHA256, err = readTrailer(v.body); err != nil {
			return 0, err
		}
	}
	if checksum.Of(v.announced.Size, v.announced.SHA256).Verify(v.hasher.Content()) != nil {
		return 0, ErrChecksum
	}
	return n, nil
}
