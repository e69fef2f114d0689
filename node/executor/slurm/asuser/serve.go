//go:build linux

package asuser

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

type server struct {
	Settings
	// isOrdinary says that the user is known not to be Slurm's own.
	isOrdinary atomic.Bool
}

// Serve answers the requests on a socket until that is closed. Those that are still in progress are then cancelled.
func Serve(socket int, settings Settings) error {
	s := &server{Settings: settings}
	var requests sync.WaitGroup
	defer requests.Wait()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	for {
		text, conn, err := receive(socket)
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		requests.Go(func() {
			defer conn.Close()
			defer context.AfterFunc(ctx, func() { conn.Close() })()
			s.answer(ctx, text, conn)
		})
	}
}

// receive reads a request and its connection.
func receive(socket int) ([]byte, *os.File, error) {
	text, rights := make([]byte, maxRequest), make([]byte, unix.CmsgSpace(4))
	n, rightsSize, _, _, err := unix.Recvmsg(socket, text, rights, unix.MSG_CMSG_CLOEXEC)
	switch {
	case err == unix.EINTR:
		return receive(socket)
	case err != nil:
		return nil, nil, fmt.Errorf("read a request: %w", err)
	case n == 0:
		return nil, nil, io.EOF
	}
	messages, err := unix.ParseSocketControlMessage(rights[:rightsSize])
	if err != nil || len(messages) != 1 {
		return nil, nil, errors.New("a request has no connection")
	}
	fds, err := unix.ParseUnixRights(&messages[0])
	if err != nil || len(fds) != 1 {
		return nil, nil, errors.New("a request has no single connection")
	}
	if err := unix.SetNonblock(fds[0], true); err != nil { // so that Close ends a read
		return nil, nil, err
	}
	return text[:n], os.NewFile(uintptr(fds[0]), "request"), nil
}

// A call is a request in progress.
type call struct {
	*server
	Request
	conn *os.File
	dir  string // of the copy
	// isAnswered says that the reply is sent, so that an error can only cut the rest short.
	isAnswered bool
}

func (c *call) reply(r Reply) error {
	c.isAnswered = true
	return writeReply(c.conn, r)
}

// finalError is one that no repetition mends.
type finalError struct{ error }

func (e finalError) Unwrap() error { return e.error }

var errMissing = errors.New("it is missing")

func (s *server) answer(ctx context.Context, text []byte, conn *os.File) {
	r, err := parseRequest(text, s.Settings)
	c := &call{server: s, Request: r, conn: conn}
	if err != nil {
		err = finalError{err}
	} else {
		c.dir = filepath.Join(s.Directory, r.Name)
		err = c.do(ctx)
	}
	if c.isAnswered {
		return
	}
	var result Reply
	if err != nil {
		_, isFinal := errors.AsType[finalError](err)
		result = Reply{Error: err.Error(), IsFinal: isFinal, IsMissing: errors.Is(err, errMissing)}
	}
	_ = c.reply(result) // whoever has closed the connection wants no answer
}

func (c *call) do(ctx context.Context) error {
	switch c.Verb {
	case Signal:
		return c.signal(ctx)
	case Attach:
		return c.attach(ctx)
	}
	if err := c.checkDirectory(); err != nil {
		return err
	}
	switch {
	case c.Verb == Put && c.Control:
		return c.putControl(ctx)
	case c.Verb == Put:
		return c.putFiles(ctx)
	case c.Verb == Get && c.File != "":
		return c.getFile()
	case c.Verb == Get:
		return c.getChanges(ctx)
	case c.Verb == Measure:
		return c.measure(ctx)
	case c.Verb == Estimate:
		return c.estimate(ctx)
	case c.Verb == Submit:
		return c.submit(ctx)
	case c.Verb == Remove:
		return c.remove()
	case c.Verb == Use:
		return c.use()
	}
	return finalError{fmt.Errorf("there is no verb %.20q", c.Verb)}
}

// checkDirectory refuses a directory that others can enter. It is made only before a job has a copy, so that a file
// system that isn't mounted is never taken for empty.
func (c *call) checkDirectory() error {
	if c.Verb == Estimate || c.Verb == Put && !c.Control {
		if err := os.Mkdir(c.Directory, 0o700); err != nil && !errors.Is(err, os.ErrExist) {
			return err
		}
	}
	var stat unix.Stat_t
	if err := unix.Lstat(c.Directory, &stat); err != nil {
		return &os.PathError{Op: "find", Path: c.Directory, Err: err}
	}
	_, noACL := unix.Lgetxattr(c.Directory, "system.posix_acl_default", nil)
	if stat.Mode&unix.S_IFMT != unix.S_IFDIR || int(stat.Uid) != os.Getuid() || stat.Mode&0o077 != 0 || noACL == nil {
		return fmt.Errorf("%s must be a directory of its user alone; run: setfacl -bk %[1]s; chmod 700 %[1]s", c.Directory)
	}
	return nil
}
