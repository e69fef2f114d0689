package fanout

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"starling/federation/identity"
	"starling/federation/outbound"
	"starling/federation/peer"
)

// ResultPath is where nodes send the results of their sessions to each other's stores, as
// themselves: for a session that the sender has.
const ResultPath = "/peer/results"

// Result is a file for a store of another node, and of which session it is.
type Result struct {
	Hold  string // of the session's results, in the record
	Store string
	Path  string // in the store
	Bytes int64
}

// Unstored is why another node doesn't take a file.
type Unstored struct {
	Node    identity.NodeName
	Said    string
	Passing bool          // it may take the file later
	After   time.Duration // so much later; 0: it doesn't say
}

// Error implements error.
func (u *Unstored) Error() string { return string(u.Node) + ": " + u.Said }

// SendResult sends a file to a store of a node. The error is an *Unstored where that node has
// answered.
func (p *Peers) SendResult(ctx context.Context, node identity.NodeName, f Result, body io.Reader) error {
	query := url.Values{"hold": {f.Hold}, "store": {f.Store}, "path": {f.Path}}
	return p.put(ctx, node, ResultPath, query, "", body, f.Bytes)
}

func (p *Peers) put(ctx context.Context, node identity.NodeName, path string, query url.Values, grant string, body io.Reader, bytes int64) error {
	r, err := http.NewRequestWithContext(peer.Lasting(ctx), http.MethodPut, "http://"+string(node)+path+"?"+query.Encode(), io.NopCloser(body))
	if err != nil {
		return err
	}
	r.Header.Set(grantHeader, grant)
	if r.ContentLength = bytes; bytes == 0 {
		r.Body = http.NoBody
	}
	answer, err := p.Transport.RoundTrip(r)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode == http.StatusNoContent {
		return nil
	}
	return unstored(node, answer)
}

// unstored reads a node's refusal.
func unstored(node identity.NodeName, answer *http.Response) error {
	if refusesGrant(answer) {
		return ErrNoGrant
	}
	said, err := io.ReadAll(io.LimitReader(answer.Body, mostText))
	if err != nil {
		return err
	}
	after, _ := outbound.RetryAfter(answer.Header, time.Now())
	return &Unstored{Node: node, Said: plain(strings.TrimSpace(string(said))), Passing: outbound.Temporary(answer.StatusCode), After: after}
}

// Taker takes files that other nodes send to this one's stores. An *Unstored says why not.
type Taker interface {
	TakeResult(ctx context.Context, peer identity.NodeName, f Result, body io.Reader) error
}

// Taking is the end of ResultPath that has the stores, behind the line that says who sends.
func Taking(t Taker) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		sender := identity.NodeName(peer.PeerOf(r.Context()))
		if sender == "" || peer.Newcomer(r.Context()) {
			http.Error(w, "only nodes of this node's federation send results", http.StatusForbidden)
			return
		}
		if r.Method != http.MethodPut || r.ContentLength < 0 {
			http.Error(w, "results are put, and their size is told", http.StatusBadRequest)
			return
		}
		query, control := r.URL.Query(), http.NewResponseController(w)
		f := Result{Hold: query.Get("hold"), Store: query.Get("store"), Path: query.Get("path"), Bytes: r.ContentLength}
		err := t.TakeResult(r.Context(), sender, f, &patientReader{Reader: r.Body, control: control})
		answerSender(w, err)
	})
}

// answerSender tells a node what has become of what it sent.
func answerSender(w http.ResponseWriter, err error) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(stall))
	var refused *Unstored
	switch {
	case err == nil:
		w.WriteHeader(http.StatusNoContent)
	case refuseGrant(w, err):
	case errors.As(err, &refused):
		status := http.StatusForbidden
		if refused.Passing {
			status = http.StatusServiceUnavailable
			w.Header().Set("Retry-After", strconv.Itoa(int(refused.After.Seconds())))
		}
		http.Error(w, refused.Said, status)
	default:
		http.Error(w, "the file can't be stored at present", http.StatusServiceUnavailable)
	}
}

// patientReader lets a body take as long as it likes, as long as it comes.
type patientReader struct {
	io.Reader
	control  *http.ResponseController
	extended time.Time
}

func (p *patientReader) Read(b []byte) (int, error) {
	if now := time.Now(); now.Sub(p.extended) > time.Second {
		p.extended = now
		_ = p.control.SetReadDeadline(now.Add(stall))
	}
	return p.Reader.Read(b)
}
