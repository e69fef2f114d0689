// Package owner lets a node use a shared directory that belongs to another account. A process of that account, the
// executor beside the node, runs the node's own code for it behind a Unix socket, and passes open files back.
//
// Each call has a connection of its own: a greeting with the directory's marker, the request, any further messages of
// the node, and the answer. Messages are gobs, since the names of files may have any bytes.
package owner

import (
	"bytes"
	"encoding/binary"
	"encoding/gob"
	"io"
	"net"
	"os"
	"runtime"
	"time"

	"golang.org/x/sys/unix"

	"starling/node/data/shared"
	"starling/node/problem"
)

type greeting struct {
	Directory, Marker, Refusal string
	Outage                     shared.Outage
}

// verdict begins an answer. An error without a code is an internal one.
type verdict struct {
	Failed        bool
	Code          problem.Code
	Detail, Field string
	RetryAfter    time.Duration
}

// Conn is the connection of one call.
type Conn struct {
	socket  *net.UnixConn
	out, in bytes.Buffer
	encoder *gob.Encoder
	decoder *gob.Decoder
	buffer  []byte // for SendBytes
	broken  bool   // the other side takes no more
}

func newConn(socket *net.UnixConn) *Conn {
	c := &Conn{socket: socket}
	c.encoder, c.decoder = gob.NewEncoder(&c.out), gob.NewDecoder(&c.in)
	return c
}

// Send sends a message, and with it an open file unless that is nil.
func (c *Conn) Send(message any, file *os.File) error {
	var length [4]byte
	c.out.Reset()
	c.out.Write(length[:])
	if err := c.encoder.Encode(message); err != nil {
		return err
	}
	frame, rights := c.out.Bytes(), []byte(nil)
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-len(length)))
	if file != nil {
		rights = unix.UnixRights(int(file.Fd()))
	}
	n, _, err := c.socket.WriteMsgUnix(frame, rights, nil)
	runtime.KeepAlive(file)
	if err == nil && n < len(frame) {
		_, err = c.socket.Write(frame[n:])
	}
	c.broken = c.broken || err != nil
	return err
}

// Receive reads a message. The caller closes the file that may have come with it.
func (c *Conn) Receive(message any) (file *os.File, err error) {
	length, rights := make([]byte, 4), make([]byte, unix.CmsgSpace(4))
	n, rightsLength, flags, _, err := c.socket.ReadMsgUnix(length, rights)
	if err == nil {
		file = fileOf(rights[:rightsLength])
		_, err = io.ReadFull(c.socket, length[n:])
	}
	if err == nil && flags&unix.MSG_CTRUNC != 0 { // the kernel has dropped the descriptor
		err = unix.EMFILE
	}
	if err == nil {
		_, err = io.CopyN(&c.in, c.socket, int64(binary.BigEndian.Uint32(length)))
	}
	if err == nil {
		err = c.decoder.Decode(message)
	}
	if err == nil {
		return file, nil
	}
	if file != nil {
		file.Close()
	}
	if err == io.EOF { // a call ends with a message, so that half a file never looks whole
		err = io.ErrUnexpectedEOF
	}
	return nil, err
}

func fileOf(rights []byte) *os.File {
	messages, _ := unix.ParseSocketControlMessage(rights)
	for _, m := range messages {
		if fds, _ := unix.ParseUnixRights(&m); len(fds) > 0 {
			return os.NewFile(uintptr(fds[0]), "file")
		}
	}
	return nil
}

type chunk struct {
	Data []byte
	Last bool
}

// SendBytes sends all that a reader has. An error of the reader comes back as it is.
func (c *Conn) SendBytes(from io.Reader) error {
	if c.buffer == nil {
		c.buffer = make([]byte, 256<<10)
	}
	for {
		n, unread := from.Read(c.buffer)
		if err := c.Send(chunk{c.buffer[:n], unread == io.EOF}, nil); err != nil || unread == io.EOF {
			return err
		}
		if unread != nil {
			return unread
		}
	}
}

// Bytes reads what SendBytes sends. The next message follows its end.
func (c *Conn) Bytes() io.Reader { return &chunks{from: c} }

type chunks struct {
	from *Conn
	chunk
}

func (r *chunks) Read(p []byte) (int, error) {
	for len(r.Data) == 0 {
		if r.Last {
			return 0, io.EOF
		}
		if _, err := r.from.Receive(&r.chunk); err != nil {
			return 0, err
		}
	}
	n := copy(p, r.Data)
	r.Data = r.Data[n:]
	return n, nil
}
