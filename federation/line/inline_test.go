package line

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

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
	b.Serve(answer)
	return pair{w, a, b, a.Client(at(map[string]string{"b": b.Addr()}))}
}

func (p pair) ask(ctx context.Context, path string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(Inline(ctx), http.MethodGet, "http://b"+path, nil)
	require.NoError(p, err)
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
	w.eventually(func() bool { return p.a.metric(t, "starling_line_connections", "out", "http") == 1 }, "the old one is closed")
}
