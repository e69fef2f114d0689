package nodes

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"starling/api/shell"
	"starling/api/wire"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/federation/backoff"
	"starling/federation/outbound"
)

const (
	// proxyTimeout bounds all requests of a trial.
	proxyTimeout = time.Minute
	// hugeUpload is announced, and never sent, to find a limit of any size: a pebibyte.
	hugeUpload = 1 << 50
	// halfUpload is more than the buffers on the way hold, in bytes.
	halfUpload = 4 << 20
)

// A proxyFault is something that a proxy does wrong, with the settings that mend it.
type proxyFault struct{ what, nginx, apache string }

// proxyTrial sends requests through whatever is in front of a node.
type proxyTrial struct {
	url     *url.URL // of wire.ProxyCheckPath
	client  *http.Client
	server  string // as the proxy names itself
	proxied bool
	limited bool // it refuses large uploads
}

// tryProxy prints what the proxy at a node's public URL does wrong.
func tryProxy(a *cli.App, ctx context.Context, ask healthQuestion) error {
	ctx, cancel := context.WithTimeout(ctx, proxyTimeout)
	defer cancel()
	address, err := url.Parse(ask.url + wire.ProxyCheckPath)
	if err != nil {
		return err
	}
	trial := &proxyTrial{url: address, client: ask.client}
	var faults []proxyFault
	for _, try := range []func(context.Context) ([]proxyFault, error){trial.stream, trial.headers, trial.limit, trial.upload, trial.webSocket} {
		found, err := try(ctx)
		if err != nil {
			return fmt.Errorf("the proxy at %s can't be tried: %w", ask.url, err)
		}
		faults = append(faults, found...)
	}
	for _, fault := range faults {
		cli.Say(a.Err, "! %s", trial.advise(fault))
	}
	switch {
	case len(faults) > 0:
		return fmt.Errorf("the proxy at %s needs other settings; configure/proxy.md in the manual has whole configurations", ask.url)
	case trial.proxied:
		cli.Say(a.Err, "the proxy at %s passes on uploads, streams, WebSockets and who is asking", ask.url)
	default:
		cli.Say(a.Err, "uploads, streams and WebSockets reach %s, and the node sees no proxy", ask.url)
	}
	return nil
}

func (t *proxyTrial) advise(f proxyFault) string {
	switch {
	case f.nginx == "":
		return f.what
	case strings.HasPrefix(t.server, "nginx"):
		return f.what + ": set " + f.nginx
	case strings.HasPrefix(t.server, "Apache"):
		return f.what + ": set " + f.apache
	}
	return fmt.Sprintf("%s (nginx: %s; Apache: %s)", f.what, f.nginx, f.apache)
}

func (t *proxyTrial) do(ctx context.Context, method string, body io.Reader, length int64) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, method, t.url.String(), body)
	if err != nil {
		return nil, err
	}
	r.ContentLength = length
	r.Header.Set("X-Forwarded-For", wire.ClaimedAddress)
	return t.client.Do(r)
}

// patch returns how a body has arrived. status is that of a refusal, and otherwise 0.
func (t *proxyTrial) patch(ctx context.Context, body io.Reader, length int64) (seen wire.ProxyCheck, status int, err error) {
	answer, err := t.do(ctx, http.MethodPatch, body, length)
	if err != nil {
		return seen, 0, err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return seen, answer.StatusCode, nil
	}
	return seen, 0, json.NewDecoder(io.LimitReader(answer.Body, maxReadiness)).Decode(&seen)
}

// stream also finds out that there is a node, and which proxy is in front of it.
func (t *proxyTrial) stream(ctx context.Context) ([]proxyFault, error) {
	answer, err := t.do(ctx, http.MethodGet, nil, 0)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	t.server = answer.Header.Get("Server")
	switch {
	case outbound.FromProxy(answer):
		return nil, errors.New(outbound.ProxyFailure(answer.StatusCode))
	case answer.StatusCode == http.StatusUnauthorized, answer.StatusCode == http.StatusNotFound:
		return nil, errors.New("the node is too old for --proxy")
	case answer.StatusCode != http.StatusOK:
		return nil, fmt.Errorf("the answer is %s", display.Clean(answer.Status))
	}
	lines := bufio.NewReader(io.LimitReader(answer.Body, maxReadiness))
	first, _ := lines.ReadString('\n')
	began := time.Now()
	second, _ := lines.ReadString('\n')
	switch {
	case first+second != "first\nsecond\n":
		return nil, errors.New("the answer is not a node's")
	case time.Since(began) < wire.ProxyCheckPause/4:
		return []proxyFault{{"the proxy holds answers back, so users see a job's output late", "proxy_buffering off", "flushpackets=on, and SetEnv no-gzip 1"}}, nil
	}
	return nil, nil
}

func (t *proxyTrial) headers(ctx context.Context) (faults []proxyFault, err error) {
	seen, status, err := t.patch(ctx, nil, 0)
	if err != nil {
		return nil, err
	}
	if status != 0 {
		return nil, fmt.Errorf("it must allow the method PATCH, but answers %d", status)
	}
	isHTTPS := t.url.Scheme == "https"
	t.proxied = seen.ForwardedFor || t.server != "" || isHTTPS && !seen.TLS
	if !t.proxied {
		return nil, nil
	}
	if !seen.Trusted {
		faults = append(faults, proxyFault{what: "the node doesn't know this proxy: add its address (from= in the node's log) to proxies, and restart the node"})
	}
	if seen.Trusted && isHTTPS && !seen.Private {
		faults = append(faults, proxyFault{"the proxy doesn't say that it has used TLS, so executors get no jobs whose data need a token",
			"proxy_set_header X-Forwarded-Proto $scheme", "RequestHeader set X-Forwarded-Proto https"})
	}
	if !seen.ForwardedFor {
		faults = append(faults, proxyFault{"the proxy doesn't say who is asking, so clients count as one, or can claim any address",
			"proxy_set_header X-Forwarded-For $remote_addr", "ProxyAddHeaders On"})
	}
	if !strings.EqualFold(strings.TrimSuffix(seen.Host, ":443"), strings.TrimSuffix(t.url.Host, ":443")) {
		faults = append(faults, proxyFault{"the proxy doesn't pass on the host's name, which notebooks need", "proxy_set_header Host $http_host", "ProxyPreserveHost On"})
	}
	return faults, nil
}

// limit takes anything but a prompt 413 for a pass: proxies end a request whose body never comes in many ways.
func (t *proxyTrial) limit(ctx context.Context) ([]proxyFault, error) {
	ctx, cancel := context.WithTimeout(ctx, wire.ProxyCheckPause)
	defer cancel()
	_, status, _ := t.patch(ctx, io.MultiReader(bytes.NewReader(make([]byte, 16<<10)), pause{ctx, proxyTimeout}), hugeUpload)
	t.limited = status == http.StatusRequestEntityTooLarge
	if t.limited {
		return limitsUploads(), nil
	}
	return nil, nil
}

func limitsUploads() []proxyFault {
	return []proxyFault{{"the proxy limits the size of uploads and of jobs' results", "client_max_body_size 0", "LimitRequestBody 0, and with ModSecurity SecRequestBodyAccess Off"}}
}

// upload sends a body of unknown length, as the streams of a large file are.
func (t *proxyTrial) upload(ctx context.Context) ([]proxyFault, error) {
	half := make([]byte, halfUpload)
	if t.limited { // that has been said, and would hide whether it buffers
		half = half[:64<<10]
	}
	seen, status, err := t.patch(ctx, io.MultiReader(bytes.NewReader(half), pause{ctx, wire.ProxyCheckPause}, bytes.NewReader(half)), -1)
	switch {
	case err != nil:
		return nil, err
	case status == http.StatusRequestEntityTooLarge && !t.limited:
		return limitsUploads(), nil
	case status != 0:
		return []proxyFault{{what: fmt.Sprintf("the proxy answers an upload of unknown length with %d", status)}}, nil
	case seen.Bytes != int64(2*len(half)):
		return []proxyFault{{what: fmt.Sprintf("of an upload of %d bytes, the proxy has passed on %d", 2*len(half), seen.Bytes)}}, nil
	case seen.Seconds < wire.ProxyCheckPause.Seconds()/4:
		return []proxyFault{{"the proxy holds uploads back, so they are slow and can't resume",
			"proxy_request_buffering off and proxy_http_version 1.1", "SetEnv proxy-sendchunked 1"}}, nil
	}
	return nil, nil
}

func (t *proxyTrial) webSocket(ctx context.Context) ([]proxyFault, error) {
	socket, _, err := shell.Dial(ctx, t.client, t.url.String(), nil)
	if err == nil {
		defer socket.Close()
		_ = socket.SetReadDeadline(time.Now().Add(healthTimeout))
		_, err = socket.Read(make([]byte, 1))
	}
	if err != nil && ctx.Err() == nil {
		return []proxyFault{{"the proxy passes on no WebSockets, which shells and notebooks need",
			"proxy_http_version 1.1, and proxy_set_header for Upgrade and Connection", "upgrade=websocket"}}, nil
	}
	return nil, err
}

// pause is an empty reader that takes its time.
type pause struct {
	ctx   context.Context
	lasts time.Duration
}

func (p pause) Read([]byte) (int, error) {
	if !backoff.Sleep(p.ctx, p.lasts) {
		return 0, p.ctx.Err()
	}
	return 0, io.EOF
}
