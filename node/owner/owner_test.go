package owner

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"starling/node/data/shared"
	"starling/node/problem"
)

func serve(t *testing.T, s *Server, path string) (stop func()) {
	socket, err := Listen(path)
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	var serving sync.WaitGroup
	serving.Go(func() { s.Serve(ctx, socket) })
	stop = func() { cancel(); serving.Wait() }
	t.Cleanup(stop)
	return stop
}

func finding(marker string) *shared.Monitor {
	return shared.NewMonitor("", "", func(string) (string, error) { return marker, nil })
}

func pair(t *testing.T) (*Server, *Client) {
	return &Server{Directory: "/shared", Monitor: finding("ours"), Node: os.Geteuid()},
		&Client{Directory: "/shared", Socket: filepath.Join(t.TempDir(), "s"), Accept: func(marker string) error {
			if marker != "ours" {
				return errors.New("another directory")
			}
			return nil
		}}
}

func TestOnlyTheNodeIsServedAndOnlyItsOwnDirectory(t *testing.T) {
	_, c := pair(t)
	for why, edit := range map[string]func(*Server){
		"serves another account":   func(s *Server) { s.Node++ },
		"another directory":        func(s *Server) { s.Monitor = finding("bare mount point") },
		"another shared.directory": func(s *Server) { s.Directory = "/other" },
	} {
		for _, refused := range []bool{false, true} {
			s, _ := pair(t)
			called := false
			Handle(s, "note", func(context.Context, int) (int, error) { called = true; return 0, nil })
			if refused {
				edit(s)
			}
			stop := serve(t, s, c.Socket)
			_, err := Call[int](t.Context(), c, "note", 1, nil)
			stop()
			require.Equal(t, !refused, called, why)
			if refused {
				require.ErrorContains(t, err, why)
				require.True(t, problem.Is(err, problem.CodeUnavailable))
			}
		}
	}
}

func TestASocketIsNotTakenFromALivingServer(t *testing.T) {
	s, c := pair(t)
	serve(t, s, c.Socket)
	_, err := Listen(c.Socket)
	require.ErrorContains(t, err, "another process serves")
}

func TestACallEndsWithEitherSide(t *testing.T) {
	s, c := pair(t)
	begun, ended := make(chan struct{}), make(chan struct{}, 2)
	Handle(s, "wait", func(ctx context.Context, _ int) (int, error) {
		begun <- struct{}{}
		<-ctx.Done()
		ended <- struct{}{}
		return 0, problem.New(problem.CodeGone, "it looks final")
	})
	stop := serve(t, s, c.Socket)
	ctx, cancel := context.WithCancel(t.Context())
	go func() { <-begun; cancel() }()
	_, err := Call[int](ctx, c, "wait", 1, nil)
	require.ErrorIs(t, err, context.Canceled)
	<-ended

	go func() { <-begun; stop() }()
	_, err = Call[int](t.Context(), c, "wait", 1, nil)
	require.ErrorContains(t, err, "try again")
	require.NotContains(t, err.Error(), c.Socket)
}

func TestARefusalReachesASenderThatIsNotDone(t *testing.T) {
	s, c := pair(t)
	HandleStream(s, "take", func(_ context.Context, _ int, c *Conn) (int, error) {
		_, _ = io.CopyN(io.Discard, c.Bytes(), 10)
		return 0, problem.New(problem.CodeTooLarge, "enough")
	})
	serve(t, s, c.Socket)
	_, err := Call[int](t.Context(), c, "take", 1, func(c *Conn) error { return c.SendBytes(strings.NewReader(strings.Repeat("x", 8<<20))) })
	require.True(t, problem.Is(err, problem.CodeTooLarge), "%v", err)
}
