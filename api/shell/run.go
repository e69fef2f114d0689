package shell

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
)

// ErrLost says that the connection ended before the command did.
var ErrLost = errors.New("the connection to the job is lost")

// ErrJobEnded says that the job ended before the command did.
var ErrJobEnded = errors.New("the job has ended, and its shell with it")

// Run has the other end of conn run a command, and returns its exit status. It closes conn, which
// ends a command that still runs. It doesn't wait for a read of c.Stdin: that of a terminal can't
// be interrupted.
func Run(ctx context.Context, conn net.Conn, c Command) (int, error) {
	defer conn.Close()
	var tasks sync.WaitGroup
	defer tasks.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	tasks.Go(func() { <-ctx.Done(); conn.Close() })

	request, err := json.Marshal(c.Request)
	if err != nil || len(request) > maxPayload {
		return 0, fmt.Errorf("the command must be UTF-8 text of at most %d MiB", maxPayload>>20)
	}
	f := &framer{conn: conn}
	if err := f.write(frameStart, request); err != nil {
		return 0, lost(ctx)
	}
	tasks.Go(func() { f.ping(ctx) })
	tasks.Go(func() { sendSizes(ctx, f, c.Resized) })
	go func() {
		if err := sendInput(f, c.Stdin); err != nil {
			cancel(fmt.Errorf("read the standard input: %w", err))
		}
	}()
	return receiveOutput(ctx, f, c)
}

// lost is the error after a failed read or write.
func lost(ctx context.Context) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return ErrLost
}

// sendInput returns only errors of reading. Those of the connection are its reader's to report.
func sendInput(f *framer, stdin io.Reader) error {
	for buffer := make([]byte, chunkBytes); stdin != nil; {
		n, err := stdin.Read(buffer)
		if n > 0 && f.write(frameStdin, buffer[:n]) != nil {
			return nil
		}
		if err == io.EOF {
			break
		}
		if err != nil {
			return err
		}
	}
	_ = f.write(frameStdin, nil)
	return nil
}

func sendSizes(ctx context.Context, f *framer, resized <-chan Size) {
	for {
		select {
		case size := <-resized:
			_ = f.writeJSON(frameResize, size)
		case <-ctx.Done():
			return
		}
	}
}

func receiveOutput(ctx context.Context, f *framer, c Command) (int, error) {
	for {
		kind, payload, err := f.read()
		if err != nil {
			return 0, lost(ctx)
		}
		switch kind {
		case frameStdout:
			_, err = c.Stdout.Write(payload)
		case frameStderr:
			_, err = c.Stderr.Write(payload)
		case frameExit:
			return readExit(payload)
		case framePing:
		default:
			err = fmt.Errorf("the executor has sent a frame of the unknown type %d", kind)
		}
		if err != nil {
			return 0, err
		}
	}
}

func readExit(payload []byte) (int, error) {
	var e exit
	if err := json.Unmarshal(payload, &e); err != nil || e.Code < 0 || e.Code > 255 {
		return 0, errors.New("the executor has sent an invalid exit status")
	}
	if e.Error != "" {
		return 0, errors.New(e.Error)
	}
	return e.Code, nil
}
