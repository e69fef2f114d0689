package cache

import (
	"context"
	"crypto/md5"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/data/transfer"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// origin is a server of one file.
type origin struct {
	*httptest.Server
	mu      sync.Mutex
	content string
	version string
	tokens  map[string]bool // those that it takes; nil: it wants none
	breaks  int             // after so many bytes the connection ends, once
	gate    chan struct{}   // nil: open; else the second half waits for it
	asked   []string        // the ranges
}

func newOrigin(t *testing.T, content string) *origin {
	o := &origin{content: content, version: `"1"`}
	o.Server = httptest.NewServer(http.HandlerFunc(o.answer))
	t.Cleanup(o.Close)
	return o
}

func (o *origin) answer(w http.ResponseWriter, r *http.Request) {
	o.mu.Lock()
	content, breaks, gate := o.content, o.breaks, o.gate
	token := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
	refused := o.tokens != nil && !o.tokens[token]
	o.asked = append(o.asked, r.Header.Get("Range"))
	if r.Header.Get("Range") != "bytes=0-0" {
		o.breaks = 0
	}
	if o.version != "" {
		w.Header().Set("ETag", o.version)
	}
	o.mu.Unlock()
	switch {
	case refused:
		w.WriteHeader(http.StatusForbidden)
	case r.Header.Get("Range") != "":
		http.ServeContent(w, r, "", time.Time{}, strings.NewReader(content))
	case breaks > 0:
		w.Header().Set("Content-Length", fmt.Sprint(len(content)))
		_, _ = io.WriteString(w, content[:breaks])
	default:
		w.Header().Set("Content-Length", fmt.Sprint(len(content)))
		_, _ = io.WriteString(w, content[:len(content)/2])
		if gate != nil {
			_ = http.NewResponseController(w).Flush()
			<-gate
		}
		_, _ = io.WriteString(w, content[len(content)/2:])
	}
}

// fetched is how often the file was asked for, and not only whether it may be.
func (o *origin) fetched() (n int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, r := range o.asked {
		if r != "bytes=0-0" {
			n++
		}
	}
	return n
}

func (o *origin) want(path string) Want {
	return Want{URL: o.URL + "/" + path, Bytes: int64(len(o.content))}
}

func openCache(t *testing.T, dir string, space int64) *Cache {
	stager := transfer.New(transfer.Options{AllowPrivate: true, MinBackoff: time.Millisecond, Tries: 2})
	t.Cleanup(stager.Close)
	c, err := Open(Options{Dir: dir, Space: space, Largest: space, Stager: stager})
	require.NoError(t, err)
	t.Cleanup(c.Close)
	return c
}

func user(name string, tokens ...string) Reader {
	var n atomic.Int32
	return Reader{User: name, Bearer: func(context.Context) (transfer.Bearer, error) {
		if len(tokens) == 0 {
			return transfer.Bearer{}, nil
		}
		i := min(int(n.Add(1)), len(tokens))
		b := transfer.Bearer{Token: identity.NewSecret(tokens[i-1]), Expires: time.Now().Add(time.Hour)}
		if i < len(tokens) { // there are others, since this one ends
			b.Expires = time.Now().Add(20 * time.Millisecond)
		}
		return b, nil
	}}
}

func read(t *testing.T, c *Cache, w Want, as Reader) (string, error) {
	t.Helper()
	f, err := c.Open(t.Context(), t.Context(), w, as)
	if err != nil {
		return "", err
	}
	defer f.Close()
	text, err := io.ReadAll(f)
	return string(text), err
}

func TestASlowFileComesInRangesWithItsReadersToken(t *testing.T) {
	content := strings.Repeat("0123456789abcde", 1<<20)
	var ranges atomic.Int32
	divided := make(chan struct{})
	o := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("ETag", `"1"`)
		if asked := r.Header.Get("Range"); r.Header.Get("Authorization") != "Bearer secret" {
			w.WriteHeader(http.StatusForbidden)
			return
		} else if asked == "" {
			w = trickle{w, divided}
		} else if asked != "bytes=0-0" && ranges.Add(1) == 1 {
			close(divided)
		}
		http.ServeContent(w, r, "", time.Time{}, strings.NewReader(content))
	}))
	defer o.Close()
	got, err := read(t, openCache(t, t.TempDir(), 1<<30), Want{URL: o.URL + "/cube", Bytes: int64(len(content))}, user("ada", "secret"))
	require.NoError(t, err)
	assert.True(t, got == content)
	assert.Greater(t, ranges.Load(), int32(3))
}

// trickle is slow until a channel is closed.
type trickle struct {
	http.ResponseWriter
	until <-chan struct{}
}

func (w trickle) Write(p []byte) (int, error) {
	select {
	case <-w.until:
	case <-time.After(50 * time.Millisecond):
	}
	return w.ResponseWriter.Write(p)
}

func TestManyWhoAskAtOnceShareOneTransferWhileItStillComes(t *testing.T) {
	o := newOrigin(t, strings.Repeat("0123456789", 20_000))
	o.gate = make(chan struct{})
	c := openCache(t, t.TempDir(), 1<<20)
	half := len(o.content) / 2
	var all, begun sync.WaitGroup
	for i := range 10 {
		begun.Add(1)
		all.Go(func() {
			f, err := c.Open(t.Context(), t.Context(), o.want("a"), user(fmt.Sprint("user ", i%3)))
			if !assert.NoError(t, err) {
				begun.Done()
				return
			}
			defer f.Close()
			text := make([]byte, half)
			_, err = io.ReadFull(f, text)
			begun.Done()
			assert.NoError(t, err)
			rest, err := io.ReadAll(f)
			assert.NoError(t, err)
			assert.Equal(t, o.content, string(text)+string(rest))
		})
	}
	begun.Wait() // all have the first half, and the second isn't there yet
	assert.False(t, c.Has(o.want("a")))
	close(o.gate)
	all.Wait()
	assert.Equal(t, 1, o.fetched())
	assert.True(t, c.Has(o.want("a")))
	assert.Equal(t, Counts{Used: int64(len(o.content)), Hits: 9, Misses: 1}, c.Counts())
}

func TestNobodyGetsAWholeFileThatIsWrong(t *testing.T) {
	o := newOrigin(t, "right content")
	c := openCache(t, t.TempDir(), 1<<20)
	wrong := o.want("a")
	wrong.Checksums = map[string]string{"md5": strings.Repeat("0", 32)}
	text, err := read(t, c, wrong, user("ada"))
	require.ErrorContains(t, err, "its MD5 is")
	assert.Less(t, len(text), len(o.content))
	assert.Zero(t, c.Counts().Used)
	assert.False(t, c.Takes(wrong), "it may come another way")

	sum := md5.Sum([]byte(o.content))
	right := o.want("a")
	right.Checksums = map[string]string{"md5": hex.EncodeToString(sum[:])}
	text, err = read(t, c, right, user("ada"))
	require.NoError(t, err, "who expects something else spoils nothing")
	assert.Equal(t, o.content, text)

	lies := o.want("a")
	lies.Bytes += 5
	_, err = read(t, c, lies, user("ada"))
	require.ErrorContains(t, err, "it is 13 bytes long and should be 18")
}

func TestPromise8WhatIsHereIsReadByWhomItsServerLetsInOnly(t *testing.T) {
	o := newOrigin(t, "secret")
	o.tokens = map[string]bool{"ada's": true, "bob's": true}
	c := openCache(t, t.TempDir(), 1<<20)
	_, err := read(t, c, o.want("a"), user("ada", "ada's"))
	require.NoError(t, err)
	_, err = read(t, c, o.want("a"), user("eve", "eve's"))
	require.ErrorContains(t, err, "403")
	_, err = read(t, c, o.want("a"), user("eve"))
	require.ErrorContains(t, err, "403")
	text, err := read(t, c, o.want("a"), user("bob", "bob's"))
	require.NoError(t, err)
	assert.Equal(t, "secret", text)
	assert.Equal(t, 1, o.fetched())
	o.tokens = map[string]bool{}
	now := time.Now().Add(trusted + time.Minute)
	c.Now = func() time.Time { return now }
	_, err = read(t, c, o.want("a"), user("bob", "bob's"))
	require.ErrorContains(t, err, "403", "he was let in too long ago")
}

func TestWhatHasChangedComesAnew(t *testing.T) {
	o := newOrigin(t, "old")
	c := openCache(t, t.TempDir(), 1<<20)
	_, err := read(t, c, o.want("a"), user("ada"))
	require.NoError(t, err)
	o.content, o.version = "new", `"2"`
	text, err := read(t, c, o.want("a"), user("bob"))
	require.NoError(t, err)
	assert.Equal(t, "new", text)
	assert.Equal(t, 2, o.fetched())
	o.version = ""
	for range 2 { // who can't know whether it is the same gets it anew
		_, err = read(t, c, o.want("b"), user(fmt.Sprint(o.fetched())))
		require.NoError(t, err)
	}
	assert.Equal(t, 4, o.fetched())
}

// attempt is one attempt of a user who needs no token.
func attempt(id string) Reader {
	r := user("ada")
	r.Attempt = id
	return r
}

func TestPromise14AFileWithoutAChecksumIsRevalidatedForEachAttempt(t *testing.T) {
	for name, versions := range map[string][2]string{"ETag": {`"1"`, `"2"`}, "no validator": {"", ""}} {
		t.Run(name, func(t *testing.T) {
			o := newOrigin(t, "old")
			o.version = versions[0]
			c := openCache(t, t.TempDir(), 1<<20)
			for range 2 { // as when it resumes
				_, err := read(t, c, o.want("a"), attempt("first"))
				require.NoError(t, err)
			}
			assert.Equal(t, 1, o.fetched())
			o.content, o.version = "new", versions[1]
			text, err := read(t, c, o.want("a"), attempt("second"))
			require.NoError(t, err)
			assert.Equal(t, "new", text)
		})
	}
}

func TestAFileWithAChecksumNeedsNoRevalidation(t *testing.T) {
	o := newOrigin(t, "fixed")
	c := openCache(t, t.TempDir(), 1<<20)
	w := o.want("a")
	w.SHA256 = fmt.Sprintf("%x", sha256.Sum256([]byte("fixed")))
	for _, id := range []string{"first", "second"} {
		_, err := read(t, c, w, attempt(id))
		require.NoError(t, err)
	}
	assert.Len(t, o.asked, 1)
}

func TestNobodyJoinsTheTransferOfAFileThatHasChanged(t *testing.T) {
	o := newOrigin(t, "old one")
	o.gate = make(chan struct{})
	release := sync.OnceFunc(func() { close(o.gate) })
	defer release()
	c := openCache(t, t.TempDir(), 1<<20)
	first, err := c.Open(t.Context(), t.Context(), o.want("a"), attempt("first"))
	require.NoError(t, err)
	defer first.Close()
	o.mu.Lock()
	o.content, o.version = "new one", `"2"`
	o.mu.Unlock()
	_, err = c.Open(t.Context(), t.Context(), o.want("a"), attempt("second"))
	require.ErrorIs(t, err, ErrLate)
	release()
	_, err = io.ReadAll(first)
	require.NoError(t, err)
	text, err := read(t, c, o.want("a"), attempt("second"))
	require.NoError(t, err)
	assert.Equal(t, "new one", text)
}

func TestATransferGoesOnWhereItBrokeOffWithAnotherToken(t *testing.T) {
	o := newOrigin(t, strings.Repeat("x", 1000))
	o.tokens = map[string]bool{"first": true}
	o.breaks = 600
	c := openCache(t, t.TempDir(), 1<<20)
	as := user("ada", "first", "second")
	bearer := as.Bearer
	as.Bearer = func(ctx context.Context) (transfer.Bearer, error) {
		b, err := bearer(ctx)
		if b.Token.Reveal() == "second" {
			o.mu.Lock()
			o.tokens = map[string]bool{"second": true}
			o.mu.Unlock()
		}
		return b, err
	}
	c.Stager.MinBackoff = 50 * time.Millisecond // by then the first has expired
	text, err := read(t, c, o.want("a"), as)
	require.NoError(t, err)
	assert.Equal(t, o.content, text)
	assert.Equal(t, []string{"", "bytes=600-999"}, o.asked)
}

func TestWhatWasReadLongestAgoGoesAndNeverWhatIsBeingRead(t *testing.T) {
	o := newOrigin(t, "0123456789")
	c := openCache(t, t.TempDir(), 25)
	now := time.Now()
	c.Now = func() time.Time { now = now.Add(time.Second); return now }
	for _, name := range []string{"a", "b", "a", "c"} {
		_, err := read(t, c, o.want(name), user("ada"))
		require.NoError(t, err)
	}
	assert.Equal(t, []bool{true, false, true}, []bool{c.Has(o.want("a")), c.Has(o.want("b")), c.Has(o.want("c"))})
	a, err := c.Open(t.Context(), t.Context(), o.want("a"), user("ada"))
	require.NoError(t, err)
	defer a.Close()
	b, err := c.Open(t.Context(), t.Context(), o.want("b"), user("ada"))
	require.NoError(t, err)
	defer b.Close()
	assert.False(t, c.Takes(o.want("c")))
	_, err = read(t, c, o.want("c"), user("ada"))
	require.ErrorIs(t, err, ErrFull)
	text, err := io.ReadAll(a)
	require.NoError(t, err)
	assert.Equal(t, o.content, string(text))
}

func TestAfterACrashNoHalfFileIsServed(t *testing.T) {
	o := newOrigin(t, "0123456789")
	dir := t.TempDir()
	c := openCache(t, dir, 100)
	_, err := read(t, c, o.want("whole"), user("ada"))
	require.NoError(t, err)
	for _, name := range []string{"half", "short"} {
		_, err := read(t, c, o.want(name), user("ada"))
		require.NoError(t, err)
	}
	half := filepath.Join(dir, o.want("half").key())
	require.NoError(t, os.Rename(half, half+".part"))
	require.NoError(t, os.Truncate(filepath.Join(dir, o.want("short").key()), 5))
	c = openCache(t, dir, 100)
	assert.Equal(t, []bool{true, false, false}, []bool{c.Has(o.want("whole")), c.Has(o.want("half")), c.Has(o.want("short"))})
	assert.EqualValues(t, 10, c.Counts().Used)
	files, err := os.ReadDir(dir)
	require.NoError(t, err)
	assert.Len(t, files, 2)
	for _, name := range []string{"whole", "half", "short"} {
		text, err := read(t, c, o.want(name), user("ada"))
		require.NoError(t, err)
		assert.Equal(t, o.content, text)
	}
	assert.Equal(t, 5, o.fetched())
}

// A site may name a directory that others use, too.
func TestOthersFilesInTheDirectoryStay(t *testing.T) {
	o := newOrigin(t, "0123456789")
	dir := t.TempDir()
	c := openCache(t, dir, 100)
	_, err := read(t, c, o.want("a"), user("ada"))
	require.NoError(t, err)
	others := []string{"thesis", "thesis.json", "survey.part", strings.Repeat("a", 64) + ".fits", strings.Repeat("A", 64)}
	for _, name := range others {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte("years of work"), 0o600))
	}
	require.NoError(t, os.Mkdir(filepath.Join(dir, strings.Repeat("b", 64)), 0o700))
	c = openCache(t, dir, 100)
	assert.True(t, c.Has(o.want("a")))
	for _, name := range others {
		assert.FileExists(t, filepath.Join(dir, name))
	}
	assert.DirExists(t, filepath.Join(dir, strings.Repeat("b", 64)))
}

// Promise 8: some servers answer whom they don't know with a page for logging in, and no error.
func TestPromise8APageForLoggingInLetsNobodyIn(t *testing.T) {
	for _, length := range []string{"", "12"} {
		for _, known := range []bool{false, true} {
			gate := make(chan struct{})
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Header.Get("Authorization") != "Bearer ada's" {
					if length != "" {
						w.Header().Set("Content-Length", length)
					}
					_, _ = io.WriteString(w, "please ")
					_ = http.NewResponseController(w).Flush()
					_, _ = io.WriteString(w, "login")
					return
				}
				w.Header().Set("Content-Length", "6")
				_, _ = io.WriteString(w, "sec")
				_ = http.NewResponseController(w).Flush()
				<-gate
				_, _ = io.WriteString(w, "ret")
			}))
			defer server.Close()
			c := openCache(t, t.TempDir(), 100)
			want := Want{URL: server.URL + "/a", Bytes: 6}
			if known {
				want.Checksums = map[string]string{"md5": "5ebe2294ecd0e0f08eab7690d2a6ee69"}
			}
			f, err := c.Open(t.Context(), t.Context(), want, user("ada", "ada's"))
			require.NoError(t, err)
			_, err = c.Open(t.Context(), t.Context(), want, user("eve", "eve's"))
			assert.Error(t, err, "while it comes")
			close(gate)
			text, err := io.ReadAll(f)
			require.NoError(t, err)
			assert.Equal(t, "secret", string(text))
			require.NoError(t, f.Close())
			got, err := read(t, c, want, user("eve", "eve's"))
			assert.Error(t, err, "when it is here")
			assert.NotContains(t, got, "sec")
		}
	}
}

func TestOnlyWhatOthersMayAskForIsTaken(t *testing.T) {
	c := openCache(t, t.TempDir(), 100)
	for url, want := range map[string]bool{
		"https://a.example/x": true, "https://a.example/x?signature=1": false, "https://u:p@a.example/x": false,
		"s3://a/x": false, "https://a.example/a%20b/%C3%A9": true, "": false,
	} {
		assert.Equal(t, want, c.Takes(Want{URL: url, Bytes: 10}), url)
	}
	assert.False(t, c.Takes(Want{URL: "https://a.example/x"}), "nobody knows how large it is")
	assert.False(t, c.Takes(Want{URL: "https://a.example/x", Bytes: 101}))
	var none *Cache
	assert.False(t, none.Takes(Want{URL: "https://a.example/x", Bytes: 10}))
	assert.False(t, none.Has(Want{}))
}

var _ io.ReadSeekCloser = (*File)(nil)

func TestAFileThatWasPurgedFromTheDiskIsFetchedAgain(t *testing.T) {
	o, c := newOrigin(t, "0123456789"), openCache(t, t.TempDir(), 100)
	for range 2 {
		got, err := read(t, c, o.want("cube"), user("ada"))
		require.NoError(t, err)
		assert.Equal(t, o.content, got)
		require.NoError(t, os.Remove(c.path(o.want("cube").key())))
	}
}

func TestTheNameInTheJobDecidesWhetherAWebPageIsWanted(t *testing.T) {
	o, c := newOrigin(t, "<!doctype html><html>Please log in</html>"), openCache(t, t.TempDir(), 100)
	readAs := func(path, name string) error {
		stage := despatch.Stage{Location: o.URL + path, File: name, Bytes: int64(len(o.content))}
		_, err := read(t, c, WantOf(stage), user("ada"))
		return err
	}
	assert.ErrorContains(t, readAs("/download", "cube.fits"), "web page")
	assert.NoError(t, readAs("/index/", "page.html"))
}
