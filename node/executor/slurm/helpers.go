//go:build linux

package slurm

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"starling/federation/text"
	"starling/node/executor/slurm/asuser"
)

// helpers are the processes of package asuser: one for each login that is in use.
type helpers struct {
	mu  sync.Mutex
	all map[string]*helper
}

type helper struct {
	users  int
	socket *net.UnixConn // nil: no process runs
}

// hold keeps a login's process, once that is started, until release is called. Each start costs the site a sudo.
func (h *helpers) hold(login string) (release func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.all == nil {
		h.all = map[string]*helper{}
	}
	if h.all[login] == nil {
		h.all[login] = new(helper)
	}
	held := h.all[login]
	held.users++
	return func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		held.users--
		if held.users == 0 {
			held.stop()
			delete(h.all, login)
		}
	}
}

// stop closes the socket, at which the process ends.
func (h *helper) stop() {
	if h.socket != nil {
		h.socket.Close()
		h.socket = nil
	}
}

// socketOf returns the socket of a login that is held. If that is broken, another process is started.
func (h *helpers) socketOf(login string, broken *net.UnixConn, command func(string) *exec.Cmd) (*net.UnixConn, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	held := h.all[login]
	if held.socket != nil && held.socket != broken {
		return held.socket, nil
	}
	held.stop()
	ours, theirs, err := socketPair(syscall.SOCK_SEQPACKET)
	if err != nil {
		return nil, err
	}
	defer theirs.Close()
	process := command(login)
	process.Stdin = theirs
	if err := process.Start(); err != nil {
		return nil, errors.Join(err, ours.Close())
	}
	go func() { _ = process.Wait() }() // nobody waits for this: the user can stop her process, and the executor can't kill it
	held.socket = ours
	return ours, nil
}

// An exchange is the connection of one request.
type exchange struct {
	net.Conn
	end func()
}

// open sends a request. The exchange is closed when ctx is done, at the latest.
func (a mappedAccount) open(ctx context.Context, r asuser.Request) (*exchange, error) {
	message, err := json.Marshal(r)
	if err != nil {
		return nil, err
	}
	conn, theirs, err := socketPair(syscall.SOCK_STREAM)
	if err != nil {
		return nil, err
	}
	defer theirs.Close()
	release, keep := a.helpers.hold(a.login), context.AfterFunc(ctx, func() { conn.Close() })
	e := &exchange{conn, func() { keep(); conn.Close(); release() }}
	if err := a.send(message, theirs); err != nil {
		e.end()
		return nil, fmt.Errorf("start the helper of the login %s: %w", a.login, err)
	}
	return e, nil
}

// sendTimeout ends the wait for a helper that reads no requests.
const sendTimeout = 10 * time.Second

func (a mappedAccount) send(message []byte, conn *os.File) error {
	var socket *net.UnixConn
	var err error
	for range 2 { // the process may have died since the last request
		socket, err = a.helpers.socketOf(a.login, socket, a.AsUser.Command)
		if err != nil {
			return err
		}
		_ = socket.SetWriteDeadline(time.Now().Add(sendTimeout)) // the write fails too
		if _, _, err = socket.WriteMsgUnix(message, syscall.UnixRights(int(conn.Fd())), nil); err == nil {
			return nil
		}
	}
	return err
}

// helperError is what a helper has answered. Its user may have written it.
type helperError struct{ asuser.Reply }

// maxHelperText bounds the characters of a helper's text in a message.
const maxHelperText = 500

func (e *helperError) Error() string { return text.Line(e.Reply.Error, maxHelperText) }

func (e *exchange) reply() (asuser.Reply, error) {
	r, err := asuser.ReadReply(e)
	switch {
	case err != nil:
		return asuser.Reply{}, fmt.Errorf("the helper of its login has not answered: %w", err)
	case r.Error != "":
		return r, &helperError{r}
	}
	return r, nil
}

// call sends a request with a body, which may be nil, and returns the reply.
func (a mappedAccount) call(ctx context.Context, r asuser.Request, body io.Reader) (asuser.Reply, error) {
	e, err := a.open(ctx, r)
	if err != nil {
		return asuser.Reply{}, err
	}
	defer e.end()
	if body != nil {
		_, err := io.Copy(e, body)
		isAnswered := errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET) // it may not need the rest
		if err != nil && !isAnswered {
			return asuser.Reply{}, err
		}
	}
	return e.reply()
}

// socketPair returns a connection, and its other end for a child.
func socketPair(kind int) (*net.UnixConn, *os.File, error) {
	fds, err := syscall.Socketpair(syscall.AF_UNIX, kind|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, err
	}
	ours, theirs := os.NewFile(uintptr(fds[0]), "ours"), os.NewFile(uintptr(fds[1]), "theirs")
	defer ours.Close()
	conn, err := net.FileConn(ours)
	if err != nil {
		return nil, nil, errors.Join(err, theirs.Close())
	}
	return conn.(*net.UnixConn), theirs, nil
}
