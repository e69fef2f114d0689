package shell

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
)

// Serve runs the one command that the client at conn asks for. It returns, and closes conn, when
// the client has gone or ctx is done.
func Serve(ctx context.Context, conn net.Conn, run Runner) {
	var tasks sync.WaitGroup
	defer tasks.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stdin, typed := io.Pipe()
	tasks.Go(func() { <-ctx.Done(); conn.Close(); stdin.Close() })

	f := &framer{conn: conn}
	kind, payload, err := f.read()
	if err != nil || kind != frameStart {
		return
	}
	resized := make(chan Size, 1)
	tasks.Go(func() { defer cancel(); f.ping(ctx) })
	tasks.Go(func() { defer cancel(); receiveInput(f, typed, resized) })

	c := Command{Stdin: stdin, Stdout: stream{f, frameStdout}, Stderr: stream{f, frameStderr}, Resized: resized}
	var ended exit
	if c.Request, err = readRequest(payload); err == nil {
		ended.Code, err = run(ctx, c)
	}
	if err != nil {
		ended.Error = strings.ToValidUTF8(err.Error(), "?")
	}
	stdin.Close()
	// The client closes first. Closing here with input unread would reset the connection, and
	// could lose the end of the output.
	if f.writeJSON(frameExit, ended) == nil {
		<-ctx.Done()
	}
}

func readRequest(payload []byte) (r Request, err error) {
	if err := json.Unmarshal(payload, &r, json.RejectUnknownMembers(true)); err != nil {
		return r, fmt.Errorf("the executor doesn't understand the request: %w", err)
	}
	return r, r.check()
}

// receiveInput reads the client's frames until it has gone, or breaks the protocol.
func receiveInput(f *framer, stdin *io.PipeWriter, resized chan Size) {
	for {
		kind, payload, err := f.read()
		switch {
		case err != nil:
			return
		case kind == frameStdin && len(payload) == 0:
			stdin.Close()
		case kind == frameStdin:
			_, _ = stdin.Write(payload) // a command needn't read all of its input
		case kind == frameResize:
			var size Size
			if json.Unmarshal(payload, &size) != nil {
				return
			}
			select {
			case <-resized: // only the latest counts
			default:
			}
			resized <- size
		case kind != framePing:
			return
		}
	}
}
