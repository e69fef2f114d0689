package stageout

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"starling/federation/identity"
	"starling/federation/outbound"
	"starling/federation/peer"
	"starling/node/data/checksum"
	"starling/node/problem"
)

const (
	// stall is how long a server may take nothing of a file.
	stall = time.Minute
	// answering is how long it may take to answer once it has all of it: some store it first.
	answering = 5 * time.Minute
)

// client makes the way to the URLs of users.
func client(o outbound.Options) *http.Client {
	o.Redirects, o.Headers, o.MaxBody = 5, answering, 64<<10
	return outbound.New(o)
}

// web sends files to URLs, for one round.
type web struct {
	client *http.Client
	// ignoring has the hosts that ignore "Expect: 100-continue": waiting for them would cost a
	// second for each small file. refusing has those that answer it with 417.
	ignoring, refusing sync.Map
	// direct has the hosts that have taken a file themselves. Any other may be a redirector, and gets a
	// connection for each request. XRootD's says keep-alive and hangs up, and on a connection that is
	// kept alive net/http sends the body even after a 307 in the place of "100 Continue".
	direct sync.Map
	// making lets one MKCOL run at a time: servers refuse the loser of a race in many ways.
	making sync.Mutex
}

// put sends a file to a URL, and looks whether it is there. Errors name its host alone: the rest may
// be a secret.
func (w *web) put(ctx context.Context, location string, f source, token identity.Secret) error {
	_, err := w.store(ctx, location, f, token)
	return err
}

// store is put, and returns the checksums of what was sent.
func (w *web) store(ctx context.Context, location string, f source, token identity.Secret) (checksum.Sums, error) {
	to, err := url.Parse(location)
	if err != nil {
		return nil, errNoURL
	}
	answer, sent, err := w.upload(ctx, to, f, token)
	if err == nil && answer.StatusCode == http.StatusExpectationFailed {
		answer, sent, err = w.upload(ctx, to, f, token)
	}
	if err == nil && mayLackDirectory(answer.StatusCode) && !atTop(to) {
		switch made := w.makeParents(ctx, to, token); {
		case made == nil:
			answer, sent, err = w.upload(ctx, to, f, token)
		case answer.StatusCode != http.StatusConflict: // it may be no WebDAV server: its first answer stands
		case passing(made):
			return nil, made
		default:
			return nil, problem.New(problem.CodeForbidden, "%s returned %s, and its directory can't be created: %s", to.Host, status(answer.StatusCode), reasonOf(made))
		}
	}
	if err != nil {
		return nil, err
	}
	if err := judge(to.Host, answer, time.Now()); err != nil || to.RawQuery != "" || confirms(answer.Header, sent) {
		return sent, err // a URL with a signature lets nobody look
	}
	return sent, w.look(ctx, location, f, token, sent)
}

var errNoURL = problem.New(problem.CodeInvalid, "the location of a result is not a URL")

// upload makes one PUT, and returns its answer and the checksums of what was sent.
func (w *web) upload(ctx context.Context, to *url.URL, f source, token identity.Secret) (*http.Response, checksum.Sums, error) {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var continued atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{Got100Continue: func() { continued.Store(true) }})
	r, err := http.NewRequestWithContext(ctx, http.MethodPut, to.String(), http.NoBody)
	if err != nil {
		return nil, nil, errNoURL
	}
	content, err := f.body(stop)
	if err != nil {
		return nil, nil, err
	}
	sent := content.sums()
	if f.Size == 0 { // with a body it would be sent in chunks, which not every server takes
		_ = content.Close()
	} else {
		r.Body, r.ContentLength = content, f.Size
		r.GetBody = func() (io.ReadCloser, error) { // for a redirect
			again, err := f.body(stop)
			if err != nil {
				return nil, err
			}
			sent = again.sums()
			return again, nil
		}
	}
	_, ignores := w.ignoring.Load(to.Host)
	_, refuses := w.refusing.Load(to.Host)
	expect := f.Size > 0 && !refuses && (!ignores || f.Size >= minResumed)
	if expect { // so that a refusal or a redirect comes before the content is sent
		r.Header.Set("Expect", "100-continue")
	}
	r.Header.Set("Content-Type", "application/octet-stream")
	if f.SHA256 != "" {
		r.Header.Set("Repr-Digest", checksum.ReprDigest(f.SHA256))
	}
	answer, err := w.do(r, token)
	if err != nil {
		return nil, nil, err
	}
	if answer.StatusCode == http.StatusExpectationFailed {
		w.refusing.Store(to.Host, true)
	}
	if !succeeded(answer) { // the content may still be being read
		return answer, nil, nil
	}
	switch keeper := answer.Request.URL.Host; {
	case answer.Request.Response == nil: // there was no redirect
		w.direct.Store(keeper, true)
		if expect && !continued.Load() {
			w.ignoring.Store(keeper, true)
		}
	case keeper != to.Host:
		w.direct.Store(keeper, true)
	}
	return answer, sent(), nil
}

// do makes a request, and returns its answer without the body.
func (w *web) do(r *http.Request, token identity.Secret) (*http.Response, error) {
	authorise(r, token)
	client := *w.client
	client.Transport = w
	answer, err := client.Do(r)
	if err != nil {
		return nil, unsent(r.Context(), r.URL.Host, err)
	}
	defer answer.Body.Close()
	_, _ = io.Copy(io.Discard, answer.Body) // so that the connection can be used again
	return answer, nil
}

// RoundTrip implements http.RoundTripper: each hop of a redirect has its own host.
func (w *web) RoundTrip(r *http.Request) (*http.Response, error) {
	if _, direct := w.direct.Load(r.URL.Host); !direct {
		r = r.WithContext(r.Context()) // a copy
		r.Close = true
	}
	return w.client.Transport.RoundTrip(r)
}

func succeeded(answer *http.Response) bool {
	return answer.StatusCode >= 200 && answer.StatusCode < 300
}

// authorise shows a server the user's token, if there is one for it.
func authorise(r *http.Request, token identity.Secret) {
	if !token.IsZero() {
		r.Header.Set("Authorization", "Bearer "+token.Reveal())
	}
}

// look asks a server what it has kept. Not all tell: some take files that nobody can read there.
func (w *web) look(ctx context.Context, location string, f source, token identity.Secret, sent checksum.Sums) error {
	answer, err := w.head(ctx, location, token)
	if err != nil || answer.StatusCode != http.StatusOK {
		return nil
	}
	kept := checksum.Content{Bytes: f.Size, Sums: checksum.FromHeader(answer.Header)}
	isFile := answer.Header.Get("Last-Modified") != "" || answer.Header.Get("ETag") != "" // and no page about what was sent
	if isFile && answer.Header.Get("Content-Encoding") == "" && answer.ContentLength >= 0 {
		kept.Bytes = answer.ContentLength
	}
	if err := (checksum.Content{Bytes: f.Size, Sums: sent}).Verify(kept); err != nil {
		return &damaged{fmt.Sprintf("%s stored a file that differs from the one sent: %v", hostOf(location), err)}
	}
	return nil
}

// has reports whether a server says that it has a file with these checksums.
func (w *web) has(ctx context.Context, location string, token identity.Secret, file checksum.Sums) bool {
	answer, err := w.head(ctx, location, token)
	return err == nil && answer.StatusCode == http.StatusOK && confirms(answer.Header, file)
}

// head asks a server for the size and the checksums of a file.
func (w *web) head(ctx context.Context, location string, token identity.Secret) (*http.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, stall)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodHead, location, nil)
	if err != nil {
		return nil, errNoURL
	}
	r.Header.Set("Want-Repr-Digest", "sha-256=9, md5=1")
	r.Header.Set("Want-Digest", "adler32,md5;q=0.5")
	return w.do(r, token)
}

// remove deletes a file, if it is there.
func (w *web) remove(ctx context.Context, location string, token identity.Secret) error {
	file, err := url.Parse(location)
	if err != nil {
		return errNoURL
	}
	answer, err := w.ask(ctx, http.MethodDelete, file, token)
	if err != nil || answer.StatusCode == http.StatusNotFound {
		return err
	}
	return judge(file.Host, answer, time.Now())
}

// unsent says why there was no answer.
func unsent(ctx context.Context, host string, err error) error {
	if cause := context.Cause(ctx); cause != nil && ctx.Err() != nil {
		err = cause
	}
	var told *problem.Problem
	var about *url.Error
	switch refusal := outbound.Permanent(err); {
	case errors.As(err, &told):
		return told
	case errors.As(err, new(*outbound.Refusal)): // which names the host itself
		return problem.New(problem.CodeForbidden, "%v", refusal)
	case refusal != nil:
		return problem.New(problem.CodeForbidden, "%s can't be reached: %v", host, refusal)
	case errors.Is(err, peer.ErrUnknownNode):
		return problem.New(problem.CodeNotFound, "there is no %s in this federation", host)
	case errors.As(err, &about):
		err = about.Err // without the URL
	}
	return problem.New(problem.CodeUnavailable, "%s can't be reached: %v", host, err)
}

// judge says what an answer means.
func judge(host string, answer *http.Response, now time.Time) error {
	switch code := answer.StatusCode; {
	case succeeded(answer):
		return nil
	case outbound.Temporary(code), code == http.StatusLocked:
		wait, _ := outbound.RetryAfter(answer.Header, now)
		return &problem.Problem{Code: problem.CodeUnavailable, Detail: host + " answers " + status(code), RetryAfter: wait}
	default:
		return problem.New(problem.CodeForbidden, "%s answers %s", host, status(code))
	}
}

func status(code int) string {
	return strings.TrimSpace(strconv.Itoa(code) + " " + http.StatusText(code))
}

// hostOf is the host of a URL, for people.
func hostOf(location string) string {
	u, err := url.Parse(location)
	if err != nil {
		return "a location that is not a URL"
	}
	return u.Host
}
