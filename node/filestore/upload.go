package filestore

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"hash"
	"io"
	"os"
	"time"

	"starling/node/data/tree"
	"starling/node/problem"
)

// Upload is a large file that a user sends to a store. A Tree keeps what has arrived if the connection breaks.
type Upload struct {
	User string
	// Entry has the file's path in the store, its size and checksum, and its mode and time.
	tree.Entry
}

// ErrChecksum is the error of an upload whose content is not what its sender announced.
var ErrChecksum = problem.New(problem.CodeInvalid, "what arrived doesn't have the checksum that was announced: the file may have changed while it was sent")

func (u Upload) resume(offset int64) Resume {
	return Resume{Transfer: "user\x00" + u.User + "\x00" + u.Path, SHA256: u.SHA256, Offset: offset}
}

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
	if there.Bytes == u.Size && u.isIn(ctx, t) {
		return u.Size, t.in(u.Path, func(root *os.Root, name string) error {
			return errors.Join(root.Chmod(name, u.Mode), root.Chtimes(name, time.Now(), u.Modified))
		})
	}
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
	sum, err := checksumOf(ctx, file, u.Size)
	return err == nil && sum == u.SHA256
}

// Write takes the file from an offset to its end. It gets its name only if its checksum is right.
func (u Upload) Write(ctx context.Context, s Store, offset int64, rest io.Reader) error {
	if offset == 0 { // a resumed file is verified as a whole, on disk
		rest = &verified{body: rest, left: u.Size, sum: sha256.New(), want: u.SHA256}
	}
	var head bytes.Buffer
	size := u.Size - offset
	if err := tar.NewWriter(&head).WriteHeader(&tar.Header{
		Typeflag: tar.TypeReg, Name: u.Path, Size: size, Mode: int64(u.Mode), ModTime: u.Modified, Format: tar.FormatPAX,
	}); err != nil {
		return problem.New(problem.CodeInvalid, "%s can't be stored: %v", quoted(u.Path), err)
	}
	const block = 512
	end := bytes.NewReader(make([]byte, (block-size%block)%block+2*block))
	dir, _ := tree.Split(u.Path)
	return s.Unpack(ctx, Batch{Dir: dir, Resume: u.resume(offset)}, io.MultiReader(&head, io.LimitReader(rest, size), end))
}

// verified withholds the last bytes of a body whose checksum is wrong.
type verified struct {
	body io.Reader
	left int64
	sum  hash.Hash
	want string
}

// Read implements io.Reader.
func (v *verified) Read(p []byte) (int, error) {
	n, err := v.body.Read(p)
	v.sum.Write(p[:n])
	if v.left -= int64(n); v.left > 0 && err == io.EOF || v.left <= 0 && hex.EncodeToString(v.sum.Sum(nil)) != v.want {
		return 0, ErrChecksum
	}
	return n, err
}
