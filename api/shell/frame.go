package shell

import (
	"context"
	"encoding/binary"
	"encoding/json/v2"
	"fmt"
	"io"
	"net"
	"sync"
	"time"
)

// A frame is one byte for its type, four for the length of its payload (big-endian), and the payload.
const (
	frameStart byte = iota // the client's first: a Request
	frameStdin             // an empty one is the end of the input
	frameStdout
	frameStderr
	frameResize // a Size
	frameExit   // the executor's last: an exit
	framePing

	headerBytes = 5
	maxPayload  = 1 << 20
	chunkBytes  = 32 << 10
)

const (
	// pingEvery keeps proxies from closing an idle connection. A ping that can't be written also
	// tells an end that the other has gone while it isn't reading.
	pingEvery = 5 * time.Second
	// readTimeout is how long the other end may be silent.
	readTimeout = 2 * time.Minute
)

// exit is how a command ended, or why it couldn't be run.
type exit struct {
	Code  int    `json:"code"`
	Error string `json:"error,omitempty"`
}

// framer reads frames in one goroutine, and writes them in any.
type framer struct {
	conn    net.Conn
	writing sync.Mutex
}

func (f *framer) read() (kind byte, payload []byte, err error) {
	_ = f.conn.SetReadDeadline(time.Now().Add(readTimeout))
	return readFrame(f.conn)
}

func readFrame(r io.Reader) (kind byte, payload []byte, err error) {
	var header [headerBytes]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return 0, nil, err
	}
	size := binary.BigEndian.Uint32(header[1:])
	if size > maxPayload {
		return 0, nil, fmt.Errorf("a frame has %d bytes; the limit is %d", size, maxPayload)
	}
	payload = make([]byte, size)
	_, err = io.ReadFull(r, payload)
	return header[0], payload, err
}

func (f *framer) write(kind byte, payload []byte) error {
	frame := append(make([]byte, 0, headerBytes+len(payload)), kind)
	frame = append(binary.BigEndian.AppendUint32(frame, uint32(len(payload))), payload...)
	f.writing.Lock()
	defer f.writing.Unlock()
	_, err := f.conn.Write(frame)
	return err
}

func (f *framer) writeJSON(kind byte, value any) error {
	payload, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return f.write(kind, payload)
}

// ping sends pings until ctx is done or one can't be written.
func (f *framer) ping(ctx context.Context) {
	ticker := time.NewTicker(pingEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			if f.write(framePing, nil) != nil {
				return
			}
		}
	}
}

// stream writes frames of one type.
type stream struct {
	to   *framer
	kind byte
}

func (s stream) Write(p []byte) (written int, err error) {
	for written < len(p) {
		chunk := p[written:min(len(p), written+chunkBytes)]
		if err := s.to.write(s.kind, chunk); err != nil {
			return written, err
		}
		written += len(chunk)
	}
	return written, nil
}
