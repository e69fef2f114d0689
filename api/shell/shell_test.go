package shell

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// served returns the client's end of a connection that run serves. Use it in a synctest bubble,
// which fails if a goroutine is left.
func served(t *testing.T, run Runner) net.Conn {
	client, server := net.Pipe()
	var serving sync.WaitGroup
	serving.Go(func() { Serve(context.Background(), server, run) })
	t.Cleanup(serving.Wait)
	return client
}

func quiet() Command { return Command{Stdout: io.Discard, Stderr: io.Discard} }

func TestACommandGetsItsInputAndReturnsItsOutput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn := served(t, func(_ context.Context, c Command) (int, error) {
			_, _ = io.WriteString(c.Stderr, strings.Join(c.Args, "|"))
			assert.Equal(t, Size{Rows: 50, Columns: 132}, <-c.Resized)
			time.Sleep(10 * readTimeout) // pings keep the connection open
			_, err := io.Copy(c.Stdout, c.Stdin)
			return 3, err
		})
		var out, errs strings.Builder
		resized := make(chan Size, 1)
		resized <- Size{Rows: 50, Columns: 132}
		code, err := Run(t.Context(), conn, Command{Request: Request{Args: []string{"a b", ""}}, Stdout: &out, Stderr: &errs, Resized: resized})
		require.NoError(t, err)
		assert.Equal(t, []any{3, "", "a b|"}, []any{code, out.String(), errs.String()})
	})
}

func TestAnErrorReachesTheUser(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fail := func(context.Context, Command) (int, error) { return 0, errors.New("no sh") }
		_, err := Run(t.Context(), served(t, fail), quiet())
		assert.EqualError(t, err, "no sh")

		c := quiet()
		c.Args = []string{"a\x00b"}
		_, err = Run(t.Context(), served(t, fail), c)
		assert.ErrorContains(t, err, "NUL")
	})
}

func TestACommandEndsWhenItsClientFallsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		conn := served(t, func(ctx context.Context, _ Command) (int, error) {
			<-ctx.Done()
			return 0, ctx.Err()
		})
		require.NoError(t, (&framer{conn: conn}).writeJSON(frameStart, Request{}))
		_, _ = io.Copy(io.Discard, conn)
		assert.Equal(t, readTimeout, time.Since(began))
	})
}

func TestAConnectionThatBreaksIsNoExitStatus(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, server := net.Pipe()
		go func() { _, _, _ = readFrame(server); server.Close() }()
		_, err := Run(t.Context(), client, quiet())
		assert.ErrorIs(t, err, ErrLost)
	})
}

// Whatever a client sends, Serve returns once it has gone.
func FuzzServe(f *testing.F) {
	f.Add([]byte("\x00\x00\x00\x00\x02{}\x01\x00\x00\x00\x01a\x04\x00\x00\x00\x02{}\x01\x00\x00\x00\x00"))
	f.Add([]byte("\x00\x00\x00\x00\x0b{\"other\":1}\x09\x00\x00\x00\x00"))
	f.Add([]byte("\x00\xff\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, sent []byte) {
		synctest.Test(t, func(t *testing.T) {
			conn := served(t, func(_ context.Context, c Command) (int, error) {
				assert.NoError(t, c.check())
				n, _ := io.Copy(io.Discard, c.Stdin)
				assert.LessOrEqual(t, int(n), len(sent))
				return 0, nil
			})
			go func() { _, _ = io.Copy(io.Discard, conn) }()
			_, _ = io.Copy(conn, bytes.NewReader(sent))
			conn.Close()
		})
	})
}
