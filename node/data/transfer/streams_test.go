package transfer

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/federation/sockets/memnet"
)

func noise(size int) []byte {
	content := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	return content
}

// serveAndSum answers a GET with a file, and anything else with the checksum of its body.
func serveAndSum(file []byte) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		switch sum := sha256.New(); {
		case r.URL.Path == "/ping":
		case r.Method == http.MethodGet:
			http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(file))
		case r.URL.Path == "/refused":
			http.Error(w, "not yours", http.StatusForbidden)
		default:
			if n, err := io.Copy(sum, r.Body); err != nil || n != r.ContentLength || r.Header.Get("Content-Encoding") != "" {
				http.Error(w, "bad body", http.StatusBadRequest)
				return
			}
			fmt.Fprintf(w, "%x", sum.Sum(nil))
		}
	}
}

func byToken(r *http.Request) string { return r.Header.Get("Authorization") }

// link is a client and a server in virtual time. One connection moves 256 KiB in each delay.
type link struct {
	t *testing.T
	*http.Client
	mu    sync.Mutex
	conns []net.Conn
}

const (
	far = 150 * time.Millisecond
	// oneConnection is how long minSplit bytes take over one connection that is far.
	oneConnection = minSplit / (256 << 10) * far
)

func overLink(t *testing.T, delay time.Duration, h func() http.Handler, test func(*testing.T, *link)) {
	synctest.Test(t, func(t *testing.T) {
		network, here, there := memnet.New(), netip.MustParseAddr("127.0.0.1"), netip.MustParseAddr("127.0.0.2")
		network.Delay(here, there, delay)
		network.Delay(there, here, delay)
		network.Window(256 << 10)
		socket, err := network.Host(there).Listen(t.Context(), net.ListenConfig{}, "tcp", "127.0.0.2:80")
		require.NoError(t, err)
		server := &http.Server{Handler: h()}
		go server.Serve(socket)
		l, laptop := &link{t: t}, network.Host(here)
		l.Client = &http.Client{Transport: Over(&http.Transport{DialContext: func(ctx context.Context, kind, address string) (net.Conn, error) {
			conn, err := laptop.DialContext(ctx, kind, address)
			l.mu.Lock()
			defer l.mu.Unlock()
			l.conns = append(l.conns, conn)
			return conn, err
		}})}
		defer func() {
			laptop.Kill()
			assert.NoError(t, server.Shutdown(context.Background()), "all handlers end")
		}()
		_, err = l.call(http.MethodGet, "/ping", nil)
		require.NoError(t, err)
		test(t, l)
	})
}

func (l *link) call(method, path string, body io.Reader) ([]byte, error) {
	r, err := http.NewRequestWithContext(l.t.Context(), method, "http://127.0.0.2"+path, body)
	require.NoError(l.t, err)
	if r.Header.Set("Authorization", "Bearer alice"); body != nil {
		r.ContentLength = minSplit
	}
	resp, err := l.Do(r)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	return io.ReadAll(resp.Body)
}

// bothWays moves a file down and up, and returns how long each took.
func (l *link) bothWays(file []byte) (down, up time.Duration) {
	began := time.Now()
	got, err := l.call(http.MethodGet, "/", nil)
	require.NoError(l.t, err)
	require.True(l.t, bytes.Equal(file, got))
	down, began = time.Since(began), time.Now()
	got, err = l.call(http.MethodPut, "/", bytes.NewReader(file))
	require.NoError(l.t, err)
	require.Equal(l.t, sum(string(file)), string(got))
	return down, time.Since(began)
}

// breakLast closes the newest connection after a while.
func (l *link) breakLast(after time.Duration) {
	time.AfterFunc(after, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.conns[len(l.conns)-1].Close()
	})
}

func partsServer(file []byte) func() http.Handler {
	return func() http.Handler { return NewServer(serveAndSum(file), byToken) }
}

func TestAFarBodyMovesOverSeveralConnections(t *testing.T) {
	file := noise(minSplit)
	overLink(t, far, partsServer(file), func(t *testing.T, l *link) {
		down, up := l.bothWays(file)
		assert.Less(t, down, oneConnection/3)
		assert.Less(t, up, oneConnection/3)
	})
}

func TestADownloadInPartsMayPauseButNotForEver(t *testing.T) {
	file := noise(8 * minSplit) // more than the client keeps
	for pause, whole := range map[time.Duration]bool{4 * time.Minute: true, 6 * time.Minute: false} {
		overLink(t, far, partsServer(file), func(t *testing.T, l *link) {
			resp, err := l.Get("http://127.0.0.2/")
			require.NoError(t, err)
			defer resp.Body.Close()
			time.Sleep(pause)
			got, err := io.ReadAll(resp.Body)
			assert.Equal(t, whole, err == nil, "after %s: %v", pause, err)
			assert.Equal(t, whole, bytes.Equal(file, got), "after %s: %d bytes", pause, len(got))
		})
	}
}

func TestANearOrOlderServerGetsOneConnection(t *testing.T) {
	file := noise(minSplit)
	check := func(t *testing.T, l *link) {
		l.bothWays(file)
		assert.Len(t, l.conns, 1)
	}
	overLink(t, time.Millisecond, partsServer(file), check)
	overLink(t, far, func() http.Handler { return serveAndSum(file) }, check)
}

func TestAnOlderClientGetsAnOrdinaryAnswer(t *testing.T) {
	file, answer := noise(minSplit), httptest.NewRecorder()
	partsServer(file)().ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "/", nil))
	assert.True(t, bytes.Equal(file, answer.Body.Bytes()))
}

func TestStreamsHaveConnectionsOfTheirOwnBesideHTTP2(t *testing.T) {
	file, parts := noise(minSplit), sync.Map{}
	inner := partsServer(file)()
	var joined sync.WaitGroup
	joined.Add(maxStreams - 1)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		parts.Store(r.RemoteAddr, r.Proto)
		if r.Header.Get(streamHeader) == "" {
			time.Sleep(2 * nearby) // the distance
		} else if r.Method == http.MethodGet {
			joined.Done()
			joined.Wait() // or a stream that has ended would hand its connection to the next
		}
		inner.ServeHTTP(w, r)
	}))
	server.EnableHTTP2 = true
	server.StartTLS()
	defer server.Close()
	client := &http.Client{Transport: Over(server.Client().Transport.(*http.Transport))}
	defer client.CloseIdleConnections()
	resp, err := client.Get(server.URL)
	require.NoError(t, err)
	defer resp.Body.Close()
	joined.Wait()
	got, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	assert.True(t, bytes.Equal(file, got))
	protocols := map[any]int{}
	for _, protocol := range parts.Range {
		protocols[protocol]++
	}
	assert.Equal(t, map[any]int{"HTTP/2.0": 1, "HTTP/1.1": maxStreams - 1}, protocols)

	resp, err = client.Post(server.URL, "", bytes.NewReader(file))
	require.NoError(t, err)
	defer resp.Body.Close()
	got, _ = io.ReadAll(resp.Body)
	assert.Equal(t, sum(string(file)), string(got))
}

func TestABrokenStreamFailsItsBodyAfterARightBeginning(t *testing.T) {
	file := noise(minSplit)
	overLink(t, far, partsServer(file), func(t *testing.T, l *link) {
		l.breakLast(4*far + far/2)
		got, err := l.call(http.MethodGet, "/", nil)
		require.Error(t, err)
		assert.True(t, len(got) > 0 && bytes.HasPrefix(file, got))
	})
	overLink(t, far, func() http.Handler {
		var cut atomic.Bool
		inner := partsServer(file)()
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPatch && !cut.Swap(true) {
				r.Body = io.NopCloser(io.LimitReader(r.Body, 100_000))
			}
			inner.ServeHTTP(w, r)
		})
	}, func(t *testing.T, l *link) {
		_, err := l.call(http.MethodPut, "/", bytes.NewReader(file))
		require.ErrorIs(t, err, errPartsLost, "and not the handler's 400, after which nobody resumes")
		_, up := l.bothWays(file)
		assert.Less(t, up, oneConnection/3)
	})
}

func TestAnUploadEndsAtOnceIfItIsRefusedOrUnreadable(t *testing.T) {
	file := noise(minSplit)
	overLink(t, far, partsServer(file), func(t *testing.T, l *link) {
		began, content := time.Now(), bytes.NewReader(file)
		got, err := l.call(http.MethodPut, "/refused", content)
		require.NoError(t, err)
		assert.Equal(t, "not yours\n", string(got))
		assert.Equal(t, len(file), content.Len(), "nothing was sent")

		errDisk := errors.New("bad sector")
		_, err = l.call(http.MethodPut, "/", io.MultiReader(bytes.NewReader(file[:1<<20]), iotest.ErrReader(errDisk)))
		assert.ErrorIs(t, err, errDisk)
		assert.Less(t, time.Since(began), 10*far)
	})
}

func TestBodiesMoveWhereAProxyLetsNoStreamThrough(t *testing.T) {
	file := noise(minSplit)
	overLink(t, far, func() http.Handler {
		inner := partsServer(file)()
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get(streamHeader) != "" {
				refuseStream(w, http.StatusForbidden, "blocked")
				return
			}
			inner.ServeHTTP(w, r)
		})
	}, func(t *testing.T, l *link) {
		_, err := l.call(http.MethodPut, "/", bytes.NewReader(file))
		require.ErrorIs(t, err, errPartsLost)
		l.bothWays(file)
	})
}

func TestAnUploadToANodeThatWasDowngradedMeanwhileFails(t *testing.T) {
	file := noise(minSplit)
	overLink(t, far, func() http.Handler {
		mux := http.NewServeMux()
		mux.Handle("/ping", partsServer(file)())
		mux.HandleFunc("PUT /{$}", func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(io.Discard, r.Body) })
		return mux
	}, func(t *testing.T, l *link) {
		_, err := l.call(http.MethodPut, "/", bytes.NewReader(file))
		require.ErrorIs(t, err, errPartsLost)
		_, err = l.call(http.MethodPut, "/", bytes.NewReader(file))
		require.NoError(t, err)
	})
}

func TestAStreamNeedsTheCredentialsOfItsBody(t *testing.T) {
	overLink(t, far, partsServer(noise(minSplit)), func(t *testing.T, l *link) {
		get := func(header http.Header) *http.Response {
			r, _ := http.NewRequest(http.MethodGet, "http://127.0.0.2/", nil)
			r.Header = header
			resp, err := l.Transport.(*Transport).next.RoundTrip(r)
			require.NoError(t, err)
			t.Cleanup(func() { resp.Body.Close() })
			return resp
		}
		id, _, found := parseBody(get(http.Header{acceptHeader: {"1"}, "Authorization": {"alice"}}).Header)
		require.True(t, found)
		assert.Equal(t, http.StatusNotFound, get(http.Header{streamHeader: {id}, "Authorization": {"bob"}}).StatusCode)
		assert.Equal(t, http.StatusOK, get(http.Header{streamHeader: {id}, "Authorization": {"alice"}}).StatusCode)
	})
}

func TestOneUserLeavesStreamsToOthers(t *testing.T) {
	s := NewServer(nil, byToken)
	admitted := func(user string, bodies int) (n int) {
		for range bodies {
			body := &sharedBody{account: user}
			for range 2 * maxStreams {
				if _, ok := s.admit(body); ok {
					n++
				}
			}
		}
		return n
	}
	assert.Equal(t, maxStreamsEach, admitted("alice", 100))
	assert.Equal(t, maxStreams, admitted("bob", 1))
	for i := range 100 {
		admitted(fmt.Sprint("user", i), 1)
	}
	assert.Equal(t, maxStreamsInAll, s.streams)
	_, ok := s.admit(&sharedBody{account: "alice", upload: new(incoming)})
	assert.True(t, ok, "an upload gets the one connection that it would have had")
}

func framed(number uint64, content string) string {
	return string(binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(nil, number), uint32(len(content)))) + content
}

func TestFilesInAWindowHaveConnectionsOfTheirOwn(t *testing.T) {
	var used []string
	way := func(name string) http.RoundTripper {
		return roundTripper(func(*http.Request) (*http.Response, error) {
			used = append(used, name)
			return nil, io.EOF
		})
	}
	transport := NewTransport(way("shared"), way("own"))
	for _, size := range []int64{1 << 20, 2 << 20} {
		ctx, leave, err := NewWindow().Enter(t.Context(), size)
		require.NoError(t, err)
		_, err = transport.RoundTrip(httptest.NewRequestWithContext(ctx, http.MethodGet, "https://far/file", nil))
		require.ErrorIs(t, err, io.EOF)
		leave()
	}
	assert.Equal(t, []string{"shared", "own"}, used)
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func TestMalformedPartsFailTheBody(t *testing.T) {
	for name, stream := range map[string]string{
		"a part twice":   framed(0, "ab") + framed(0, "cd"),
		"a gap":          framed(0, "ab") + framed(2, "cd"),
		"an empty part":  framed(0, "") + framed(1, "abcd"),
		"too much":       framed(0, "ab") + framed(1, "cde"),
		"too little":     framed(0, "ab"),
		"half a part":    framed(0, "abcd")[:partHead+2],
		"too long a one": framed(0, strings.Repeat("x", maxPart+1)),
	} {
		j := newJoiner(4)
		in := j.add()
		var running sync.WaitGroup
		running.Go(func() { _ = j.receive(in, strings.NewReader(stream)) })
		_, err := io.ReadAll(j)
		assert.Error(t, err, name)
		running.Wait()
	}
}

func TestAJoinerKeepsFewPartsWhileOneIsLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var ahead strings.Builder
		for n := range 10 * partsAhead {
			ahead.WriteString(framed(uint64(n+1), "x"))
		}
		j := newJoiner(10*partsAhead + 1)
		late, early := j.add(), j.add()
		go j.receive(early, strings.NewReader(ahead.String()))
		synctest.Wait()
		assert.Len(t, j.parts, partsAhead+1)
		go j.receive(late, strings.NewReader(framed(0, "x")))
		got, err := io.ReadAll(j)
		require.NoError(t, err)
		assert.Len(t, got, 10*partsAhead+1)
	})
}

// To a proxy, the request of an upload in parts is complete at once, and its answer is late.
func TestAnUploadThatOutlastsAProxysPatienceUsesOneConnectionNext(t *testing.T) {
	file := noise(minSplit)
	overLink(t, far, func() http.Handler {
		inner := partsServer(file)()
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get(bodyHeader) != "" {
				http.Error(w, "the upstream is silent", http.StatusGatewayTimeout)
				return
			}
			inner.ServeHTTP(w, r)
		})
	}, func(t *testing.T, l *link) {
		_, err := l.call(http.MethodPut, "/", bytes.NewReader(file))
		require.ErrorIs(t, err, errPartsLost)
		l.bothWays(file) // a sender asks how much has arrived before it resumes
	})
}
