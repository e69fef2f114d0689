package proxy

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"starling/api/internal/web"
	"starling/federation/identity"
)

// An owner speaks for what it owns, and for nothing else at the origin of the node
// that passes its answer on, which is where the client's token goes. So its answer is
// taken apart, and of each part passes what this node would have said itself.

// passedBack are the headers of an answer that the client gets.
var passedBack = []string{
	"Content-Type", "Content-Length", "Content-Range", "Accept-Ranges", "Content-Disposition",
	"Etag", "Last-Modified", "Repr-Digest", "Vary", "Allow", "Retry-After", "X-Accel-Buffering",
}

var (
	errBusy        = errors.New("it is starting or stopping")
	errDisbelieved = errors.New("it rejects this node's credentials")
)

// badAnswer is an answer that no node gives: what is wrong with it.
type badAnswer struct{ what string }

func (o badAnswer) Error() string { return o.what }

// rewriteResponse makes the answer that the client gets.
func (p *proxiedRequest) rewriteResponse(answer *http.Response) error {
	if answer.Header.Get("X-Request-Id") == "" { // it isn't the API's, which answers with one whatever happens
		return fmt.Errorf("%w: it answers %s", errBusy, answer.Status)
	}
	if p.form == asProgram && answer.Header.Get(ProgramHeader) != "" {
		p.answered()
		return p.programAnswers(answer)
	}
	if p.opensShell(answer) {
		p.shellAnswers(answer)
		return nil
	}
	if answer.StatusCode == http.StatusSwitchingProtocols {
		return badAnswer{"it switches to another protocol without being asked"}
	}
	if answer.StatusCode == http.StatusUnauthorized {
		return p.unauthorized(answer)
	}
	kept := http.Header{}
	for name, values := range answer.Header {
		if slices.Contains(passedBack, name) || strings.HasPrefix(name, "Starling-") && name != web.TraceHeader || strings.HasPrefix(name, "Ratelimit") {
			kept[name] = values
		}
	}
	if err := p.rewriteLocation(answer, kept); err != nil {
		return err
	}
	if err := p.rewriteBody(answer, kept); err != nil {
		return err
	}
	p.answered()
	for name := range kept {
		p.Header().Del(name) // the owner knows better
	}
	kept.Set(viaHeader, via([]identity.NodeName{p.proxy.Node}))
	answer.Header, answer.Trailer = kept, nil
	return nil
}

// answered ends the time that the owner has: the rest is as long as it is.
func (p *proxiedRequest) answered() {
	p.begun.Store(true)
	p.slow.Stop()
}

// unauthorized is why an owner takes a request for nobody's: a browser that it hasn't
// let in, or else a node that it doesn't believe. The client is known here.
func (p *proxiedRequest) unauthorized(answer *http.Response) error {
	if p.Caller.User == "" {
		for _, grant := range p.Grants {
			p.proxy.GoodGrants.Remove(keyOf(p.Context, grant))
		}
		return ErrGrant
	}
	said, _ := io.ReadAll(io.LimitReader(answer.Body, 4<<10))
	return fmt.Errorf("%w: %q", errDisbelieved, said)
}

// rewriteLocation keeps where an answer sends the client, if that is here.
func (p *proxiedRequest) rewriteLocation(answer *http.Response, kept http.Header) error {
	if p.form == asEntry && answer.StatusCode == http.StatusSeeOther {
		return p.rewriteEntry(answer.Header, kept)
	}
	at := answer.Header.Get("Location")
	if at != "" {
		if ours, ok := p.rewrite(at); ok {
			kept.Set("Location", ours)
			return nil
		}
		p.noteForeignURL("Location")
	}
	if answer.StatusCode >= 300 && answer.StatusCode < 400 && answer.StatusCode != http.StatusNotModified {
		return badAnswer{"it sends you elsewhere, which no node does"}
	}
	return nil
}

// rewriteBody bounds and checks what an answer holds.
func (p *proxiedRequest) rewriteBody(answer *http.Response, kept http.Header) error {
	if answer.StatusCode == http.StatusRequestedRangeNotSatisfiable { // its Content-Range says all
		_ = answer.Body.Close()
		answer.Body, answer.ContentLength = http.NoBody, 0
		kept.Del("Content-Type")
		kept.Set("Content-Length", "0")
		return nil
	}
	if answer.StatusCode >= http.StatusBadRequest || p.form != asStream {
		return p.rewriteDocument(answer, kept)
	}
	switch kind := kept.Get("Content-Type"); {
	case kind == "", slices.Contains(streamed, kind):
	case answer.StatusCode == http.StatusPartialContent && strings.Contains(p.Request().Header.Get("Range"), ",") && isByteRanges(kind):
	default: // browsers make nothing of it
		kept.Set("Content-Type", "application/octet-stream")
	}
	if !strings.HasPrefix(kept.Get("Content-Disposition"), "attachment;") {
		kept.Del("Content-Disposition")
		if p.Path() == "/sessions/:uuid/files/*" || forFiles(p.Path()) {
			kept.Set("Content-Disposition", "attachment")
		}
	}
	if p.Path() != "/sessions/:uuid/events" {
		p.Header().Set("Content-Security-Policy", web.SandboxPolicy)
	}
	return nil
}

// streamed are the types of what comes as it is. See contentType.
var streamed = []string{
	web.EventStream, web.PlainText, "text/csv; charset=utf-8", "application/json", "application/fits", "application/x-votable+xml",
	"image/png", "image/jpeg", "application/pdf", "application/octet-stream", ArchiveType,
}

// isByteRanges reports whether a type is that of several ranges. A client can't separate them without its boundary.
func isByteRanges(contentType string) bool {
	boundary, found := strings.CutPrefix(contentType, "multipart/byteranges; boundary=")
	return found && strings.Trim(boundary, "0123456789abcdef") == ""
}
