package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// badLine is a node with one file, behind a line on which each request breaks after some bytes.
type badLine struct {
	file       []byte
	perRequest int
	cutStatus  int           // with which a proxy answers a broken upload; 0: none does
	outage     time.Duration // that follows the first break
	downUntil  time.Time
}

var errNoNetwork = &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ENETUNREACH}

func (l *badLine) isDown() bool { return time.Now().Before(l.downUntil) }

func (l *badLine) cut() {
	l.downUntil = time.Now().Add(l.outage)
	l.outage = 0
}

func (l *badLine) RoundTrip(r *http.Request) (*http.Response, error) {
	if l.isDown() {
		return nil, errNoNetwork
	}
	w := httptest.NewRecorder()
	if r.Method == http.MethodGet {
		offset, _ := strconv.Atoi(strings.Trim(r.Header.Get("Range"), "bytes=-"))
		w.WriteHeader(http.StatusPartialContent)
		answer, rest := w.Result(), l.file[offset:]
		answer.Body = io.NopCloser(bytes.NewReader(rest))
		if len(rest) > l.perRequest {
			l.cut()
			answer.Body = io.NopCloser(io.MultiReader(bytes.NewReader(rest[:l.perRequest]), iotest.ErrReader(io.ErrUnexpectedEOF)))
		}
		return answer, nil
	}
	piece, _ := io.ReadAll(io.LimitReader(r.Body, int64(l.perRequest)))
	l.file = append(l.file, piece...)
	if int64(len(piece)) == r.ContentLength {
		fmt.Fprintf(w, `{"bytes": %d}`, len(l.file))
		return w.Result(), nil
	}
	l.cut()
	if l.cutStatus == 0 {
		return nil, io.ErrUnexpectedEOF
	}
	http.Error(w, "Client Closed Request", l.cutStatus)
	return w.Result(), nil
}

// clientOn returns a client whose issuer is behind the same line, and what it has told its user.
func clientOn(t *testing.T, l *badLine, renews bool) (c *Client, told *[]string) {
	c, err := New("http://node", time.Minute)
	require.NoError(t, err)
	c.http.Transport, told = l, new([]string)
	c.OnWait = func(reason string) { *told = append(*told, reason) }
	c.Token = func(context.Context) (string, error) {
		if renews && l.isDown() {
			return "", errors.Join(errors.New("no answer from the issuer"), errNoNetwork)
		}
		return "token", nil
	}
	return c, told
}

func cube() []byte { return bytes.Repeat([]byte("visibilities"), 300_000) }

func upload(t *testing.T, c *Client) error {
	return c.Upload(t.Context(), "sum", bytes.NewReader(cube()), int64(len(cube())), nil)
}

func TestATransferSurvivesTenMinutesWithoutANetwork(t *testing.T) {
	for _, renews := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			l := &badLine{perRequest: 1 << 20, outage: 10 * time.Minute}
			c, told := clientOn(t, l, renews)
			require.NoError(t, upload(t, c))
			assert.True(t, bytes.Equal(cube(), l.file))
			assert.Len(t, *told, 1)

			l.outage = 10 * time.Minute
			var got bytes.Buffer
			require.NoError(t, c.CopyAttemptOutput(t.Context(), "job", "attempt", Stdout, &got))
			assert.True(t, bytes.Equal(cube(), got.Bytes()))
		})
	}
}

func TestAnUploadSurvivesAProxyThatCutsEachRequest(t *testing.T) {
	for _, status := range []int{499, http.StatusRequestTimeout, http.StatusBadGateway, http.StatusGatewayTimeout} {
		synctest.Test(t, func(t *testing.T) {
			l := &badLine{perRequest: 100_000, cutStatus: status}
			c, _ := clientOn(t, l, false)
			require.NoError(t, upload(t, c), status)
			assert.True(t, bytes.Equal(cube(), l.file))
		})
	}
}

func TestATransferGivesUp(t *testing.T) {
	for name, tt := range map[string]struct {
		line          badLine
		least, within time.Duration
	}{
		"if the node has never answered": {badLine{downUntil: time.Date(3000, 1, 1, 0, 0, 0, 0, time.UTC)}, 0, time.Minute},
		"if no byte ever arrives":        {badLine{}, 0, time.Minute},
		"after a long outage":            {badLine{perRequest: 1, outage: time.Hour}, 10 * time.Minute, 12 * time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			c, _ := clientOn(t, &tt.line, false)
			began := time.Now()
			require.Error(t, upload(t, c), name)
			assert.WithinRange(t, time.Now(), began.Add(tt.least), began.Add(tt.within), name)
			began = time.Now()
			require.Error(t, upload(t, c), name)
			assert.Less(t, time.Since(began), time.Minute, "the next file doesn't wait again")
		})
	}
}

func TestOnlyTheLookUpsOfATransferWaitForTheNetwork(t *testing.T) {
	for _, isTransfer := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			l := &badLine{file: []byte("{}"), perRequest: 100}
			c, _ := clientOn(t, l, false)
			c.IsTransfer = isTransfer
			lookUp := func() error { return c.getJSON(t.Context(), "/stores", nil, new(any)) }
			began := time.Now()
			l.downUntil = began.Add(time.Second)
			require.Error(t, lookUp(), "the node has never answered")
			assert.Equal(t, began, time.Now())
			l.downUntil = began
			require.NoError(t, lookUp())
			l.downUntil = began.Add(10 * time.Minute)
			assert.Equal(t, isTransfer, lookUp() == nil)
		})
	}
}

func TestEveryClientFindsOutThatAConnectionIsDead(t *testing.T) {
	c, _ := clientOn(t, new(badLine), false)
	require.NotNil(t, c.transport.HTTP2)
	assert.Less(t, c.transport.HTTP2.SendPingTimeout+c.transport.HTTP2.PingTimeout, time.Minute)
}
