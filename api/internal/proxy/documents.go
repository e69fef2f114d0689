package proxy

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"starling/api/internal/web"
	"starling/api/ivoa"
)

// Documents of other nodes are read whole, within bounds, and their URLs checked
// field by field, before a client sees them: it follows them with its token. An owner
// that was told by which base its client comes writes nothing else, so that most are
// passed on as they are.

const (
	mostDocument = 8 << 20  // bytes: the longest list of a session's files is shorter
	mostProblem  = 64 << 10 // bytes
)

// DocumentLimits bound another node's document. They exceed those of a request, since a job adds to its request, and an
// offer set repeats it in each offer.
func DocumentLimits() ivoa.Limits {
	return ivoa.Limits{Bytes: mostDocument, Entries: 100_000, Values: 300_000}
}

// rewriteDocument reads the rest of an answer, and makes it one for the client.
func (p *proxiedRequest) rewriteDocument(answer *http.Response, kept http.Header) error {
	if p.Request().Method == http.MethodHead {
		return nil
	}
	most := mostDocument
	if answer.StatusCode >= http.StatusBadRequest && answer.StatusCode != http.StatusConflict { // a conflict has the whole session
		most = mostProblem
	}
	var in bytes.Buffer
	if n := answer.ContentLength; n > 0 && n <= web.MaxPooled {
		in.Grow(int(n) + bytes.MinRead)
	}
	_, err := in.ReadFrom(io.LimitReader(answer.Body, int64(most)+1))
	_ = answer.Body.Close()
	body := in.Bytes()
	switch {
	case err != nil:
		return fmt.Errorf("read its answer: %w", err)
	case len(body) > most:
		return badAnswer{fmt.Sprintf("it has more than %d bytes", most)}
	}
	if len(body) > 0 {
		if body, err = p.checkDocument(answer.StatusCode, kept.Get("Content-Type"), body); err != nil {
			return err
		}
		kept.Set("Content-Length", strconv.Itoa(len(body)))
	}
	answer.Body, answer.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	return nil
}

// checkDocument is a document in which every URL that clients follow leads here.
func (p *proxiedRequest) checkDocument(status int, contentType string, body []byte) ([]byte, error) {
	if contentType == web.ProblemType {
		return body, plain(body)
	}
	if status >= http.StatusBadRequest && status != http.StatusConflict && status != http.StatusServiceUnavailable {
		return nil, badAnswer{"its refusal is malformed: " + web.Clip(contentType)}
	}
	media, ok := ivoa.MediaOf(contentType)
	var document any
	switch {
	case p.Path() == "/sessions/:uuid", p.Path() == "/sessions/:uuid/results" && p.Request().Method == http.MethodPost:
		document = new(ivoa.Session)
	case p.Path() == "/offersets/:uuid":
		document = new(ivoa.OfferSet)
	default:
		if !ok || contentType == "" || media != ivoa.JSON {
			return nil, badAnswer{"it is no JSON: " + web.Clip(contentType)}
		}
		return p.checkJSON(body)
	}
	if !ok || contentType == "" {
		return nil, badAnswer{"it is no document: " + web.Clip(contentType)}
	}
	if media == ivoa.JSON && UrlsBeginWith(body, p.Base) && !ivoa.SaysKilograms(body) {
		return body, nil
	}
	if _, err := ivoa.Decode(media, body, DocumentLimits(), document); err != nil {
		return nil, badAnswer{"it can't be read: " + err.Error()}
	}
	switch document := document.(type) {
	case *ivoa.Session:
		p.rewriteSession(document)
	case *ivoa.OfferSet:
		p.rewriteURL(&document.Component, &document.Component)
		for _, offer := range document.Offers {
			p.rewriteSession(offer)
		}
	}
	ivoa.ForClients(document)
	return ivoa.Encode(media, document)
}

// checkJSON is checked for what isn't a document of the standard's.
func (p *proxiedRequest) checkJSON(body []byte) ([]byte, error) {
	switch p.Path() {
	case LinkPath:
		return p.rewriteLink(body)
	case "/sessions/:uuid/files":
		return p.rewriteFiles(body)
	case BundlePath:
		if !UrlsBeginWith(body, p.Base) {
			return nil, badAnswer{"its files are elsewhere"}
		}
		return body, nil
	case HomePath, StoreFilesPath:
		return p.checkHome(body)
	case "/executors/:uuid/despatch":
		var work struct{ Session struct{ URL string } }
		if err := json.Unmarshal(body, &work, json.MatchCaseInsensitiveNames(true)); err != nil {
			return nil, badAnswer{"it can't be read: " + err.Error()}
		}
		if at, ok := p.rewrite(work.Session.URL); !ok || at != work.Session.URL {
			return nil, badAnswer{"its job is elsewhere"}
		}
		return body, nil
	}
	return body, plain(body)
}

// plain reports a body that isn't one JSON value.
func plain(body []byte) error {
	if !jsontext.Value(body).IsValid() {
		return badAnswer{"it is no JSON"}
	}
	return nil
}

// UrlsBeginWith reports whether a JSON document is well formed, and everything in it that
// a client may take for a URL to follow begins with a base: meta.url of anything, and
// connectors[].location, in whatever case. Where it isn't sure, it says no.
func UrlsBeginWith(body []byte, base string) bool {
	in := jsontext.NewDecoder(bytes.NewBuffer(body))
	var name []byte      // of the member whose value comes next
	connectors := 0      // the depth at which they begin, if that is where we are
	for values := 0; ; { // at the top, of which there is one
		switch in.PeekKind() {
		case '{', '[':
			if connectors == 0 && bytes.EqualFold(name, []byte("connectors")) {
				connectors = in.StackDepth() + 1
			}
			if _, err := in.ReadToken(); err != nil {
				return false
			}
			name = nil
			continue
		case '}', ']':
			if _, err := in.ReadToken(); err != nil {
				return false
			}
			if in.StackDepth() < connectors {
				connectors = 0
			}
		case '"':
			object, n := in.StackIndex(in.StackDepth())
			text, err := in.ReadValue()
			if err != nil || bytes.IndexByte(text, '\\') >= 0 && (object == '{' && n%2 == 0) {
				return false // a name that is written in an odd way
			}
			if object == '{' && n%2 == 0 {
				name = append(name[:0], text[1:len(text)-1]...)
				continue
			}
			follow := bytes.EqualFold(name, []byte("url")) || connectors > 0 && bytes.EqualFold(name, []byte("location"))
			if follow && !bytes.HasPrefix(text[1:], []byte(base+"/")) {
				return false
			}
		default:
			if _, err := in.ReadValue(); err != nil {
				return errors.Is(err, io.EOF) && values == 1
			}
		}
		name = name[:0]
		if in.StackDepth() == 0 {
			values++
		}
	}
}

// rewriteSession makes the URLs of another node's session this one's.
func (p *proxiedRequest) rewriteSession(session *ivoa.Session) {
	for _, c := range web.Components(session) {
		p.rewriteURL(c, &session.Component)
	}
	session.Connectors = slices.DeleteFunc(session.Connectors, func(c ivoa.Connector) bool {
		_, ok := p.rewrite(c.Location)
		if ok || c.Protocol == "TCP" && strings.HasPrefix(c.Location, "tcp://") || c.Kind == ivoa.KindPage { // which nobody follows with a token
			return false
		}
		p.leaveOut("connectors.location", &session.Component)
		return true
	})
	for i := range session.Connectors {
		if at, ok := p.rewrite(session.Connectors[i].Location); ok {
			session.Connectors[i].Location = at
		}
	}
}

func (p *proxiedRequest) rewriteURL(c, of *ivoa.Component) {
	if c.Meta == nil {
		return
	}
	at, ok := p.rewrite(c.Meta.URL)
	if !ok {
		p.leaveOut("meta.url", of)
	}
	c.Meta.URL = at
}

// MessageLeftOut is the kind of a message that a URL was left out.
const MessageLeftOut = "urn:starling:message:url-left-out"

// leaveOut says in a document that a field of it isn't passed on.
func (p *proxiedRequest) leaveOut(field string, of *ivoa.Component) {
	p.noteForeignURL(field)
	if p.left <= mostLeft {
		of.AddMessages(ivoa.NewMessage(p.Began, ivoa.LevelWarn, MessageLeftOut,
			"{site} gives a URL for {field} that leads elsewhere; it is left out", "site", string(p.Owner), "field", field))
	}
}

// rewriteFiles says of each file where it is to be had here, which its name tells.
func (p *proxiedRequest) rewriteFiles(body []byte) ([]byte, error) {
	id, err := p.Uuid("uuid")
	if err != nil {
		return nil, err
	}
	var list web.FileList
	if err := json.Unmarshal(body, &list); err != nil {
		return nil, badAnswer{"it can't be read: " + err.Error()}
	}
	if list.Next != "" && !strings.HasPrefix(list.Next, p.Request().URL.EscapedPath()+"?") {
		return nil, badAnswer{"its list goes on elsewhere"}
	}
	if UrlsBeginWith(body, p.Base) {
		return body, nil
	}
	for i := range list.Files {
		list.Files[i].URL = p.Absolute(web.FilePath(id, list.Files[i].Name, p.Request().URL))
	}
	return json.Marshal(list, web.JSONOptions)
}

// rewrite is what a URL of the owner's is for a client of this node: relative ones are
// resolved, and the owner's own origin becomes ours. ok is false, and it is "", for
// what leads elsewhere.
func (p *proxiedRequest) rewrite(location string) (at string, ok bool) {
	if location == "" || strings.HasPrefix(location, p.Base+"/") {
		return location, true
	}
	u, err := url.Parse(location)
	asked, wrong := url.Parse(p.Base + p.Request().URL.EscapedPath())
	switch {
	case err != nil, wrong != nil, u.Opaque != "", u.User != nil:
		return "", false
	case u.Scheme == "" && u.Host == "" && strings.HasPrefix(location, "/"):
		at = p.Base + u.String() // which a base with a path is in front of, too
	case u.Scheme == "" && u.Host == "":
		at = asked.ResolveReference(u).String()
	default:
		own := p.proxy.urlOf(p.Owner)
		rest, found := strings.CutPrefix(location, own+"/")
		if own == "" || !found {
			return "", false
		}
		at = p.Base + "/" + rest
	}
	if rest, here := strings.CutPrefix(at, p.Base+"/"); !here || strings.HasPrefix(rest, "/") {
		return "", false
	}
	return at, true
}

// noteForeignURL notes that an owner gives a URL that isn't passed on.
func (p *proxiedRequest) noteForeignURL(field string) {
	if p.left++; p.left == 1 {
		p.Service.Log.WarnContext(p.Request().Context(), "a node's answer leads elsewhere, which is not passed on", "node", p.Owner, "field", field, "request", p.ID)
	}
}

// mostLeft of the fields of an answer that are left out are told of.
const mostLeft = 32
