package transfer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"starling/node/data/checksum"
	"strconv"
	"strings"
	"time"
)

// fetch is one file on its way, over as many requests as it takes.
type fetch struct {
	*Stager
	Request
	part     Part
	hasher   *checksum.Hasher
	have     int64
	total    int64 // 0: not known
	expected checksum.Sums
	version  string // strong ETag, or Last-Modified, for If-Range
	told     time.Time
	ranges   ranges
	// askDigest says that a server which names no version is asked for its checksum when the transfer has
	// broken. It may have to read the whole file for that, so it isn't asked before, nor twice in a row.
	askDigest bool
	// maybePage says that the first bytes have to show whether the answer is a web page instead of the file.
	maybePage bool
}

func newFetch(s *Stager, r Request, part Part) (*fetch, error) {
	t := &fetch{Stager: s, Request: r, part: part, total: r.Bytes, expected: checksum.Sums{}, hasher: checksum.NewHasher()}
	maps.Copy(t.expected, r.Checksums)
	if r.SHA256 != "" {
		t.expected[checksum.SHA256] = r.SHA256
	}
	if err := t.hasher.Add(slices.Collect(maps.Keys(t.expected))...); err != nil {
		return t, Permanent(err)
	}
	return t, nil
}

// run makes requests until the file is whole.
func (t *fetch) run(ctx context.Context) error {
	defer t.ranges.stop()
	furthest := int64(0) // a transfer that starts anew makes no progress until it gets further
	server, tries, retry := serverOf(t.URL), 0, t.retry()
	retry.Temporary = func(err error) bool {
		return Retryable(err) && (tries < triesInOutage || furthest > 0 || t.Here || !t.outages.has(server, time.Now()))
	}
	err := retry.Do(ctx, func() (bool, error) {
		tries++
		before := furthest
		err := t.once(ctx)
		furthest = max(furthest, t.have)
		// Its own node has the file on its way, which takes as long as it takes.
		return furthest > before || t.Here && errors.As(err, new(busyError)), err
	})
	if err == nil || furthest > 0 {
		t.outages.end(server)
	} else if tries >= t.Tries {
		t.outages.begin(server, time.Now())
	}
	if err != nil {
		return err
	}
	return t.verify()
}

func (t *fetch) retry() Retry {
	return Retry{Temporary: Retryable, Tries: t.Tries, MinBackoff: t.MinBackoff, MaxBackoff: t.MaxBackoff}
}

// resume asks for the rest of a file, if a changed file would be noticed: by its version, or by its
// checksum. The range has an end where that is known, since XRootD answers an open one wrongly.
func (t *fetch) resume(h http.Header) {
	checked := len(t.expected) > 0 || t.askDigest
	switch {
	case t.have == 0:
		return
	case t.have < t.total && (t.version != "" || checked):
		h.Set("Range", fmt.Sprintf("bytes=%d-%d", t.have, t.total-1))
	case t.version != "":
		h.Set("Range", fmt.Sprintf("bytes=%d-", t.have))
	default:
		return
	}
	if t.version != "" {
		h.Set("If-Range", t.version)
	} else if len(t.expected) == 0 {
		h.Set("Want-Digest", "adler32")
		t.askDigest = false
	}
}

// resumed checks the head of an answer with a part of the file.
func (t *fetch) resumed(h http.Header) error {
	span, size, _ := strings.Cut(h.Get("Content-Range"), "/")
	if sum := checksum.FromHeader(h)[checksum.Adler32]; sum != "" && t.version == "" && len(t.expected) == 0 {
		t.expected[checksum.Adler32] = sum
	}
	var err error
	switch {
	case !strings.HasPrefix(span, "bytes "+strconv.FormatInt(t.have, 10)+"-"):
		err = errors.New("the server sent a different part of the file than requested")
	case t.total > 0 && size != "*" && size != strconv.FormatInt(t.total, 10):
		err = errors.New("the file has changed its size on the server")
	case t.version != "" && cmp.Or(version(h), t.version) != t.version: // it ignores If-Range
		err = errors.New("the file has changed on the server")
	case t.version == "" && len(t.expected) == 0:
		err = errNoChecksum
	case t.total == 0: // a server may send less than the rest
		total, _ := strconv.ParseInt(size, 10, 64) // "*": it doesn't say
		t.total = max(total, 0)
		if t.Limit > 0 && t.total > t.Limit {
			err = t.tooLarge()
		}
	}
	if err != nil {
		t.startAnew()
	}
	return err
}

func (t *fetch) startAnew() {
	t.ranges.stop()
	t.version, t.have = "", 0
	t.hasher.Reset()
}

// once makes one request and takes what it gives.
func (t *fetch) once(whole context.Context) error {
	ctx, cancel := context.WithCancelCause(whole)
	defer cancel(nil)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, t.URL, nil)
	if err != nil {
		return Permanent(errors.New("the location is not a URL"))
	}
	if err := t.authorise(ctx, req); err != nil {
		return err
	}
	req.Header.Set("Accept-Encoding", "identity") // a file is what it is, and not what it is sent as
	req.Header.Set("Want-Repr-Digest", "sha-256=1")
	t.resume(req.Header)
	resp, err := t.do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if req.Header.Get("Want-Digest") != "" && resp.StatusCode == http.StatusMethodNotAllowed { // XRootD without checksums
		t.startAnew()
		return errNoChecksum
	}
	if err := t.begin(resp); err != nil {
		return err
	}
	idle := time.AfterFunc(t.Idle, func() { cancel(errIdle) })
	defer idle.Stop()
	body := &probe{ReadCloser: resp.Body}
	if t.divisible(resp) {
		body.slow = func() error { return t.divide(whole, req) }
	}
	err = t.take(body, idle)
	if cause := context.Cause(ctx); err != nil && cause == errIdle {
		return fmt.Errorf("nothing came for %v: %w", t.Idle, errIdle)
	}
	if err == nil && t.total > 0 && t.have < t.total {
		return io.ErrUnexpectedEOF
	}
	return err
}

var (
	errIdle       = errors.New("the server fell silent")
	errNoChecksum = errors.New("the connection broke, and the server gives no checksum with which to resume")
)

// begin reads the head of an answer: whether it goes on or starts anew, how
// large the file is, and its checksum.
func (t *fetch) begin(resp *http.Response) error {
	switch resp.StatusCode {
	case http.StatusOK:
		t.ranges.stop()
		t.have, t.total = 0, t.Bytes
		t.hasher.Reset()
	case http.StatusPartialContent:
		return t.resumed(resp.Header)
	case http.StatusRequestedRangeNotSatisfiable:
		t.startAnew()
		return errors.New("the server can't resume the transfer")
	case http.StatusForbidden, http.StatusUnauthorized:
		if signatureOver(t.URL, time.Now()) {
			return Permanent(ErrExpired)
		}
		return t.refusal(resp)
	default:
		return busy(t.refusal(resp), resp.Header)
	}
	if sum := checksum.FromHeader(resp.Header)[checksum.SHA256]; sum != "" && t.expected[checksum.SHA256] == "" {
		t.expected[checksum.SHA256] = sum
	}
	t.version, t.maybePage = version(resp.Header), t.mayBeWebPage(resp.Header)
	if t.askDigest = t.version == "" && len(t.expected) == 0; t.askDigest {
		_ = t.hasher.Add(checksum.Adler32) // it is known
	}
	if err := t.verifySize(resp.ContentLength); err != nil {
		return err
	}
	if resp.ContentLength > 0 {
		t.total = resp.ContentLength
	}
	if t.Limit > 0 && t.total > t.Limit {
		return t.tooLarge()
	}
	// A server that gives no way to go on may have replaced the file, so nothing of it can be kept.
	if err := t.part.Restart(t.version); err != nil {
		return Permanent(err)
	}
	return nil
}

// take streams a body into the file.
func (t *fetch) take(body *probe, idle *time.Timer) error {
	buffer := make([]byte, 64<<10)
	for {
		if err := body.judge(); err != nil {
			return err
		}
		room := t.beforeRange(buffer)
		if len(room) == 0 {
			idle.Stop()
			body.Close()
			return t.takeRanges(buffer)
		}
		n, err := body.Read(room)
		idle.Reset(t.Idle)
		if t.Limit > 0 && t.have+int64(n) > t.Limit {
			return t.tooLarge()
		}
		if t.maybePage && t.have == 0 && checksum.BeginsWebPage(buffer[:n]) {
			return t.errWebPage()
		}
		if _, err := t.part.Write(buffer[:n]); err != nil {
			return Permanent(err)
		}
		t.hasher.Write(buffer[:n])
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
		t.Progress(t.have+t.ranges.bytes(t.have), t.total)
	}
}

func (t *fetch) tooLarge() error {
	return Permanent(fmt.Errorf("it is larger than the %d bytes of storage that are booked; ask for more", t.Limit))
}

// verify compares what has arrived with what was announced.
func (t *fetch) verify() error {
	if err := (checksum.Content{Bytes: t.Bytes, Sums: t.expected}).Verify(t.hasher.Content()); err != nil {
		return Permanent(fmt.Errorf("%w: the data or its description has changed", err))
	}
	return nil
}

// verifySize refuses a file early, if its server tells its size.
func (t *fetch) verifySize(bytes int64) error {
	if err := checksum.Of(t.Bytes, "").Verify(checksum.Of(bytes, "")); bytes > 0 && err != nil {
		return Permanent(err)
	}
	return nil
}

// version is what If-Range may name: a strong ETag, or else the date of the
// last change.
func version(h http.Header) string {
	if tag := h.Get("ETag"); strings.HasPrefix(tag, `"`) {
		return tag
	}
	return h.Get("Last-Modified")
}
