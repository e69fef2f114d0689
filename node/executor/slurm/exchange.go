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
	"syscall"

	"starling/federation/text"
	"starling/node/executor/slurm/asuser"
)

// An exchange is the connection of one request to a helper.
type exchange struct {
	net.Conn
	helper *helper
	end    func()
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
	h, err := a.helpers.send(a.login, message, theirs)
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	keep := context.AfterFunc(ctx, func() { conn.Close() })
	return &exchange{conn, h, func() { keep(); conn.Close(); h.release() }}, nil
}

// helperError is what a helper has answered. Its user may have written it.
type helperError struct{ asuser.Reply }

// maxHelperText bounds the characters of a helper's text in a message.
const maxHelperText = 500

func (e *helperError) Error() string { return text.Line(e.Reply.Error, maxHelperText) }

func (e *exchange) reply() (asuser.Reply, error) {
	r, err := asuser.ReadReply(e)
	if err != nil {
		return asuser.Reply{}, e.helper.explain(fmt.Errorf("the helper of its login has not answered: %w", err))
	}
	e.helper.hasAnswered()
	if r.Error != "" {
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
