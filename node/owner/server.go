package owner

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"starling/node/data/shared"
	"starling/node/problem"
)

// Server is the end of the socket that has the directory.
type Server struct {
	Directory string
	Monitor   *shared.Monitor
	// Node is the only user id that is served. Modes can't keep jobs out, which have the server's own.
	Node int

	handlers map[string]func(context.Context, *Conn) (any, error)
}

// Handle adds an operation.
func Handle[In, Out any](s *Server, name string, do func(context.Context, In) (Out, error)) {
	HandleStream(s, name, func(ctx context.Context, in In, _ *Conn) (Out, error) { return do(ctx, in) })
}

// HandleStream adds one that reads further messages.
func HandleStream[In, Out any](s *Server, name string, do func(context.Context, In, *Conn) (Out, error)) {
	if s.handlers == nil {
		s.handlers = map[string]func(context.Context, *Conn) (any, error){}
	}
	s.handlers[name] = func(ctx context.Context, c *Conn) (any, error) {
		var in In
		if _, err := c.Receive(&in); err != nil {
			return nil, err
		}
		return do(ctx, in, c)
	}
}

// Listen makes a socket that is open to this process's user and group.
func Listen(path string) (*net.UnixListener, error) {
	if other, err := net.Dial("unix", path); err == nil {
		other.Close()
		return nil, fmt.Errorf("another process serves %s already", path)
	}
	if left, err := os.Lstat(path); err == nil && left.Mode()&fs.ModeSocket != 0 { // by a process that was killed
		_ = os.Remove(path)
	}
	socket, err := net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(path, 0o660); err != nil {
		return nil, errors.Join(err, socket.Close())
	}
	return socket, nil
}

// Serve answers until ctx ends. It then closes the socket, and waits for the calls, whose contexts end too.
func (s *Server) Serve(ctx context.Context, socket *net.UnixListener) {
	var calls sync.WaitGroup
	defer calls.Wait()
	calls.Go(func() {
		<-ctx.Done()
		socket.Close()
	})
	for ctx.Err() == nil {
		if c, err := socket.AcceptUnix(); err == nil {
			calls.Go(func() { s.serve(ctx, newConn(c)) })
		} else if ctx.Err() == nil { // as when descriptors are short
			time.Sleep(100 * time.Millisecond)
		}
	}
}

func (s *Server) serve(ctx context.Context, c *Conn) {
	defer c.socket.Close()
	if user, err := peerUser(c.socket); err != nil || user != s.Node {
		_ = c.Send(greeting{Refusal: "it serves another account, which its shared.nodeUser names"}, nil)
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	var watchers sync.WaitGroup
	defer watchers.Wait()
	defer cancel()
	watchers.Go(func() {
		<-ctx.Done()
		_, _ = c.socket.CloseRead(), c.socket.CloseWrite()
	})
	var name string
	outage := shared.OutageOf(s.Monitor.Check())
	if c.Send(greeting{Directory: s.Directory, Marker: s.Monitor.Marker(), Outage: outage}, nil) != nil || outage != "" {
		return
	}
	if _, err := c.Receive(&name); err != nil {
		return
	}
	watchers.Go(func() {
		awaitHangup(c.socket)
		cancel()
	})
	out, err := any(nil), unreachable(errors.New("it runs another release than the node"))
	if do := s.handlers[name]; do != nil {
		out, err = do(ctx, c)
	}
	if err != nil && ctx.Err() != nil { // the error may come of stopping, and must not look final
		return
	}
	answer(c, out, Doubt(s.Monitor, err))
}

func answer(c *Conn, out any, err error) {
	file, isFile := out.(*os.File)
	if file != nil {
		defer file.Close()
	}
	switch p, known := errors.AsType[*problem.Problem](err); {
	case known:
		_ = c.Send(verdict{true, p.Code, p.Detail, p.Field, p.RetryAfter}, nil)
	case err != nil:
		_ = c.Send(verdict{Failed: true, Detail: err.Error()}, nil)
	case c.Send(verdict{}, file) == nil && !isFile:
		_ = c.Send(out, nil)
	}
}

// awaitHangup returns when either side has closed both directions. It reads nothing.
func awaitHangup(socket *net.UnixConn) {
	if raw, err := socket.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			for err = unix.EINTR; err == unix.EINTR; {
				_, err = unix.Poll([]unix.PollFd{{Fd: int32(fd)}}, -1)
			}
		})
	}
}
