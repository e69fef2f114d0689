package tree

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
)

// A list of changes says what a job has done to a directory. It has the lines of a manifest, each with the version
// that it replaces. An entry of the kind Omitted was deleted.

// Version identifies the content of an entry; "" stands for none.
func (e Entry) Version() string {
	switch {
	case e.Kind == Directory:
		return "directory"
	case e.Kind == Link:
		return "link:" + e.Target
	case e.Kind != File:
		return ""
	case e.SHA256 == "": // its job's time was up
		return fmt.Sprintf("file:%d:%d", e.Size, e.Modified.Unix())
	}
	return e.SHA256
}

// ReadChanges yields a list of changes. An error comes last.
func ReadChanges(list io.Reader) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		for in := newCursor(list); ; {
			e, err := in.next()
			if err == io.EOF || !yield(e, err) || err != nil {
				return
			}
		}
	}
}

// Summed is Entry with the checksum of a file.
func (n *Node) Summed(ctx context.Context, buffer []byte) (Entry, error) {
	e, err := n.Entry()
	if err != nil || e.Kind != File {
		return e, err
	}
	file, err := n.Open()
	if err != nil {
		return e, err
	}
	defer file.Close()
	sum := sha256.New()
	_, err = io.CopyBuffer(sum, cancellable{ctx, file}, buffer)
	e.SHA256 = hex.EncodeToString(sum.Sum(nil))
	return e, err
}

// IsAbsent reports whether a lookup has failed because nothing is at its path.
func IsAbsent(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, ErrNoDirectory)
}
