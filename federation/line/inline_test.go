package line

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// pair is a node that asks, and one that answers.
type pair struct {
	world
	a, b   *testPort
	client *http.Client
}

func (w world) pair(answer http.HandlerFunc) pair {
	a, b := w.port("a", "f"), w.port("b", "f")
	b.Serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(requestID, r.Header.Get(requestID))
		answer(w, r)
	}))
	return pair{w, a, b, a.Client(at(map[string]string{"b": b.Addr()}))}
}

func (p pair) ask(ctx context.Context, path string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(Inline(ctx), http.MethodGet, "http://b"+path, nil)
	require.NoError(p, err)
	request.Header.Set(requestID, rand.Text())
	return p.client.Do(request)
}

// read returns an answer, and whether it came inline.
func (p pair) read(path string) (text string, inline bool) {
	answer, err := p.ask(p.Context(), path)
	if !assert.NoError(p, err) {
		return "", false
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	assert.NoError(p, err)
	_, inline = answer.Body.(*inlineBody)
	return string(body), inline
}

// whence says by which connection a request has come, and does odd things at some paths.
func whence(w http.ResponseWriter, r *http.Request) {
	switch r.URL.Path {
	case "/closing":
		w.Header().Set("Connection", "close")
	case "/hints":
		w.WriteHeader(http.StatusEarlyHints)
	case "/empty":
		w.WriteHeader(http.StatusNotModified)
		return
	case "/headers":
		w.Header().Set("Long", strings.Repeat("x", mostAnswerHeaders))
	case "/endless":
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	case "/long":
		_, _ = w.Write(make([]byte, 4*mostAnswerHeaders))
	}
	_, _ = io.WriteString(w, r.RemoteAddr)
}

func TestReadsInARowShareOneInlineConnection(t *testing.T) {
	both(t, func(w world) {
		p := w.pair(whence)
		first, inline := p.read("/")
		require.True(w, inline)
		for path, want := range map[string]string{"/": first, "/hints": first, "/empty": "", "/long": string(make([]byte, 4*mostAnswerHeaders)) + first} {
			got, _ := p.read(path)
			assert.True(w, got == want, path)
		}
		last, inline := p.read("/")
		assert.True(w, inline)
		assert.Equal(w, first, last)
	})
}

func TestOnlyReadsThatAreMarkedGoInline(t *testing.T) {
	p := dev(t).pair(whence)
	for method, ctx := range map[string]context.Context{http.MethodGet: t.Context(), http.MethodPost: Inline(t.Context())} {
		request, err := http.NewRequestWithContext(ctx, method, "http://b/", nil)
		require.NoError(t, err)
		request.Header.Set(requestID, "1")
		answer, err := p.client.Do(request)
		require.NoError(t, err)
		assert.IsNotType(t, &inlineBody{}, answer.Body, method)
		require.NoError(t, answer.Body.Close())
	}
}

func TestReadsThatOverlapGetTheirOwnAnswers(t *testing.T) {
	both(t, func(w world) {
		p := w.pair(greet)
		unread, err := p.ask(w.Context(), "/first")
		require.NoError(w, err)
		_, inline := p.read("/second")
		assert.False(w, inline)
		require.NoError(w, unread.Body.Close())

		var readers sync.WaitGroup
		for _, path := range []string{"/w", "/x", "/y", "/z"} {
			readers.Go(func() {
				for range 50 {
					got, _ := p.read(path)
					assert.Equal(w, "hello a, of "+path, got)
				}
			})
		}
		readers.Wait()
	})
}

func TestAnInlineConnectionIsKeptOnlyIfItsAnswerEndedWell(t *testing.T) {
	both(t, func(w world) {
		p := w.pair(whence)
		for what, spoil := range map[string]func(){
			"the other says that it closes": func() { p.read("/closing") },
			"the answer is left unread": func() {
				answer, err := p.ask(w.Context(), "/endless")
				require.NoError(w, err)
				require.NoError(w, answer.Body.Close())
			},
			"the headers are too long": func() {
				_, err := p.ask(w.Context(), "/headers")
				assert.ErrorContains(w, err, "ask b: the headers of its answer have more than 65536 bytes")
			},
		} {
			before, _ := p.read("/")
			spoil()
			after, inline := p.read("/")
			assert.True(w, inline, what)
			assert.NotEqual(w, before, after, what)
			assert.Equal(w, 1, p.a.metric(w, "starling_line_connections", "out", "http"), what)
		}
	})
}

func TestAReadIsMadeAgainWhereTheOtherHasClosedTheConnection(t *testing.T) {
	both(t, func(w world) {
		p := w.pair(greet)
		p.read("/")
		w.eventually(func() bool {
			p.b.web.server.SetKeepAlivesEnabled(false) // which closes those that are idle
			return p.b.metric(w, "starling_line_connections", "in", "http") == 0
		}, "b closes it")
		got, _ := p.read("/again")
		assert.Equal(w, "hello a, of /again", got)
	})
}

func TestAnAnswerTooManyGoesToNobody(t *testing.T) {
	both(t, func(w world) {
		read, sent := make(chan struct{}), make(chan struct{})
		p := w.pair(func(answer http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/twice" {
				greet(answer, r)
				return
			}
			conn, _, err := http.NewResponseController(answer).Hijack()
			require.NoError(w, err)
			defer conn.Close()
			text := fmt.Sprintf("HTTP/1.1 200 OK\r\n%s: %s\r\nContent-Length: 5\r\n\r\ntwice", requestID, r.Header.Get(requestID))
			_, _ = io.WriteString(conn, text)
			<-read
			_, _ = io.WriteString(conn, text)
			close(sent)
			_, _ = io.Copy(io.Discard, conn)
		})
		p.read("/twice")
		close(read)
		<-sent
		got, _ := p.read("/next")
		assert.Equal(w, "hello a, of /next", got)
	})
}

func TestAReadThatIsCancelledIsNotSent(t *testing.T) {
	p := dev(t).pair(func(w http.ResponseWriter, r *http.Request) {
		assert.NotEqual(t, "/cancelled", r.URL.Path)
		whence(w, r)
	})
	before, _ := p.read("/")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := p.ask(ctx, "/cancelled")
	assert.ErrorIs(t, err, context.Canceled)
	after, _ := p.read("/")
	assert.Equal(t, before, after, "nor is the connection lost")
}

func TestAnInlineReadEndsWithItsContext(t *testing.T) {
	both(t, func(w world) {
		asked, tired := make(chan struct{}), errors.New("tired")
		p := w.pair(func(answer http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/begun" {
				answer.(http.Flusher).Flush()
			} else {
				close(asked)
			}
			<-r.Context().Done()
		})
		ctx, cancel := context.WithCancelCause(w.Context())
		go func() { <-asked; cancel(tired) }()
		_, err := p.ask(ctx, "/silent")
		assert.ErrorIs(w, err, tired)

		ctx, cancel = context.WithCancelCause(w.Context())
		answer, err := p.ask(ctx, "/begun")
		require.NoError(w, err)
		defer answer.Body.Close()
		require.IsType(w, &inlineBody{}, answer.Body)
		cancel(tired)
		_, err = io.ReadAll(answer.Body)
		assert.ErrorIs(w, err, tired)
	})
}

// What is signed with a new key must go out by a connection that proves it.
func TestOtherCredentialsGetAnotherInlineConnection(t *testing.T) {
	w := private(t)
	p := w.pair(whence)
	before, _ := p.read("/")
	require.NoError(t, p.a.credentials.Reload())
	after, inline := p.read("/")
	assert.True(t, inline)
	assert.NotEqual(t, before, after)
	alone := func() bool { return p.a.metric(t, "starling_line_connections", "out", "http") == 1 }
	require.Eventually(t, alone, keepIdle/2, time.Millisecond, "the old one is closed")

	underWay, err := p.ask(t.Context(), "/empty")
	require.NoError(t, err)
	require.NoError(t, p.a.credentials.Reload())
	p.read("/")
	require.NoError(t, underWay.Body.Close())
	require.Eventually(t, alone, keepIdle/2, time.Millisecond, "also one that was in use")
}
