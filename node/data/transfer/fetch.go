package transfer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// fetch is one file on its way, over as many requests as it takes.
type fetch struct {
	*Stager
	Request
	part     Part
	sums     sums
	have     int64
	total    int64             // 0: not known
	expected map[string]string // checksums, by algorithm
	version  string            // strong ETag, or Last-Modified, for If-Range
	told     time.Time
}

func newFetch(s *Stager, r Request, part Part) (*fetch, error) {
	t := &fetch{Stager: s, Request: r, part: part, total: r.Bytes, expected: map[string]string{}}
	maps.Copy(t.expected, r.Checksums)
	if r.SHA256 != "" {
		t.expected["sha256"] = r.SHA256
	}
	var err error
	t.sums, err = newSums(t.expected)
	return t, err
}

// run makes requests until the file is whole.
func (t *fetch) run(ctx context.Context) error {
	retry := Retry{Temporary: Retryable, Tries: t.Tries, MinBackoff: t.MinBackoff, MaxBackoff: t.MaxBackoff}
	err := retry.Do(ctx, func() (bool, error) {
		before := t.have
		err := t.once(ctx)
		// Its own node has the file on its way, which takes as long as it takes.
		return t.have > before || t.Here && errors.As(err, new(busyError)), err
	})
	if err != nil {
		return err
	}
	return t.verify()
}

// once makes one request and takes what it gives.
func (t *fetch) once(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, t.URL, nil)
	if err != nil {
		return permanent(errors.New("the location is not a URL"))
	}
	if err := t.renew(ctx); err != nil {
		return err
	}
	if err := t.Bearer.show(req); err != nil {
		return err
	}
	req.Header.Set("Accept-Encoding", "identity") // a file is what it is, and not what it is sent as
	req.Header.Set("Want-Repr-Digest", "sha-256=1")
	if t.have > 0 && t.version != "" {
		req.Header.Set("Range", fmt.Sprintf("bytes=%d-", t.have))
		req.Header.Set("If-Range", t.version)
	}
	resp, err := t.do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if err := t.begin(resp); err != nil {
		return err
	}
	idle := time.AfterFunc(t.Idle, func() { cancel(errIdle) })
	defer idle.Stop()
	err = t.take(resp.Body, idle)
	if cause := context.Cause(ctx); err != nil && cause == errIdle {
		return fmt.Errorf("nothing came for %v: %w", t.Idle, errIdle)
	}
	if err == nil && t.total > 0 && t.have < t.total {
		return io.ErrUnexpectedEOF
	}
	return err
}

var errIdle = errors.New("the server fell silent")

// begin reads the head of an answer: whether it goes on or starts anew, how
// large the file is, and its checksum.
func (t *fetch) begin(resp *http.Response) error {
	switch resp.StatusCode {
	case http.StatusOK:
		t.have, t.total = 0, t.Bytes
		t.sums.reset()
	case http.StatusPartialContent:
		if !strings.HasPrefix(resp.Header.Get("Content-Range"), "bytes "+strconv.FormatInt(t.have, 10)+"-") {
			t.version = "" // not what was asked for: start anew
			return errors.New("the server sent a different part of the file than requested")
		}
		return nil
	case http.StatusRequestedRangeNotSatisfiable:
		t.version = ""
		return errors.New("the server can't resume the transfer")
	case http.StatusForbidden, http.StatusUnauthorized:
		if signatureOver(t.URL, time.Now()) {
			return permanent(ErrExpired)
		}
		return t.refusal(resp)
	default:
		return busy(t.refusal(resp), resp.Header)
	}
	if sum := digest(resp.Header); sum != "" && t.expected["sha256"] == "" {
		t.expected["sha256"] = sum
	}
	t.version = version(resp.Header)
	if resp.ContentLength > 0 && t.Bytes > 0 && resp.ContentLength != t.Bytes {
		return permanent(fmt.Errorf("it is %d bytes long and should be %d", resp.ContentLength, t.Bytes))
	}
	if resp.ContentLength > 0 {
		t.total = resp.ContentLength
	}
	if t.Limit > 0 && t.total > t.Limit {
		return t.tooLarge()
	}
	// A server that gives no way to go on may have replaced the file, so nothing of it can be kept.
	if err := t.part.Restart(t.version); err != nil {
		return permanent(err)
	}
	return nil
}

// take streams a body into the file.
func (t *fetch) take(body io.Reader, idle *time.Timer) error {
	buffer := make([]byte, 64<<10)
	for {
		n, err := body.Read(buffer)
		idle.Reset(t.Idle)
		if t.Limit > 0 && t.have+int64(n) > t.Limit {
			return t.tooLarge()
		}
		if _, err := t.part.Write(buffer[:n]); err != nil {
			return permanent(err)
		}
		t.sums.add(buffer[:n])
		t.have += int64(n)
		t.tell()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

func (t *fetch) tell() {
	if t.Progress != nil && time.Since(t.told) >= time.Second {
		t.told = time.Now()
		t.Progress(t.have, t.total)
	}
}

func (t *fetch) tooLarge() error {
	return permanent(fmt.Errorf("it is larger than the %d bytes of storage that are booked; ask for more", t.Limit))
}

// verify compares size and checksum with what was announced.
func (t *fetch) verify() error {
	if t.Bytes > 0 && t.have != t.Bytes {
		return permanent(fmt.Errorf("it is %d bytes long and should be %d", t.have, t.Bytes))
	}
	return t.sums.compare(t.expected)
}
