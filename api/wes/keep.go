package wes

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"

	"starling/api/despatch"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/node/controller/staging"
)

// inMemory is up to how many bytes a file is held in memory until its checksum is known, by
// which the node keeps it. Larger ones go through the disk.
const inMemory = 1 << 20

// keep has the node keep a file that came with a workflow, for its sender, and returns its
// location.
func (h *Handlers) keep(v *web.Context, inputs *staging.Inputs, name string, body io.Reader) (location ivoa.Location, err error) {
	room, err := h.Broker.RoomFor(v.Caller)
	if err != nil {
		return location, err
	}
	hash := sha256.New()
	content, size, done, err := hold(io.TeeReader(io.LimitReader(body, room.Largest+1), hash))
	if err != nil {
		return location, err
	}
	defer done()
	if size > room.Largest {
		return location, &web.Fault{Status: http.StatusRequestEntityTooLarge, Code: "too-large", Field: memberAttachment,
			Detail: fmt.Sprintf("%s has more than %d bytes, which is what this node takes of one file; put it where sites can fetch it, and give its URL", web.Clip(name), room.Largest)}
	}
	sum := hex.EncodeToString(hash.Sum(nil))
	inputs.Add(sum)
	if _, err := h.Broker.Send(v.Caller, despatch.Piece{SHA256: sum, Bytes: size}, content); err != nil {
		return location, err
	}
	sent := ivoa.SentFile{Node: string(room.Node), SHA256: sum, Name: path.Base(name)}
	return sent.Location().WithBytes(size), nil
}

// hold reads all of a body, and gives it back from its beginning. The caller calls done.
func hold(body io.Reader) (content io.Reader, size int64, done func(), err error) {
	var begin bytes.Buffer
	done = func() {}
	if size, err = io.CopyN(&begin, body, inMemory); err != nil {
		if errors.Is(err, io.EOF) {
			err = nil
		}
		return &begin, size, done, err
	}
	file, err := os.CreateTemp("", "starling-attachment-")
	if err != nil {
		return nil, 0, done, fmt.Errorf("hold an attachment until its checksum is known: %w", err)
	}
	done = func() { _ = file.Close() }
	if err = os.Remove(file.Name()); err == nil { // it goes when it is closed
		size, err = io.Copy(file, io.MultiReader(&begin, body))
	}
	if err == nil {
		_, err = file.Seek(0, io.SeekStart)
	}
	if err != nil {
		done()
		return nil, 0, func() {}, err
	}
	return file, size, done, nil
}
