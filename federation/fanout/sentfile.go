package fanout

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"starling/federation/identity"
	"starling/federation/peer"
)

// SentPath is where nodes lend each other what users have sent, as themselves: for a
// session that the borrower has.
const SentPath = "/peer/sent"

// SentFile is a file that a user has sent to another node, and for which session it is
// wanted.
type SentFile struct {
	Hold   string // of the session, in the record
	SHA256 string
	From   int64 // the first byte that is wanted
}

// SentFile gets a file from a node, and how many bytes the whole of it has. The caller
// closes it.
func (p *Peers) SentFile(ctx context.Context, node identity.NodeName, f SentFile) (io.ReadCloser, int64, error) {
	query := url.Values{"hold": {f.Hold}, "sha256": {f.SHA256}}
	r, err := http.NewRequestWithContext(peer.Lasting(ctx), http.MethodGet, "http://"+string(node)+SentPath+"?"+query.Encode(), http.NoBody)
	if err != nil {
		return nil, 0, err
	}
	r.Header.Set("Range", "bytes="+strconv.FormatInt(f.From, 10)+"-")
	answer, err := p.requestFile(r)
	if err != nil {
		return nil, 0, err
	}
	switch answer.StatusCode {
	case http.StatusPartialContent:
		_, size, _ := strings.Cut(answer.Header.Get("Content-Range"), "/")
		if total, err := strconv.ParseInt(size, 10, 64); err == nil && total >= f.From {
			return answer.Body, total, nil
		}
	case http.StatusOK:
		if f.From == 0 && answer.ContentLength >= 0 {
			return answer.Body, answer.ContentLength, nil
		}
	}
	defer answer.Body.Close()
	if answer.Header.Get(finalHeader) != "" {
		return nil, 0, refusedLoan(answer, answer.Header.Get(reasonHeader))
	}
	said, _ := io.ReadAll(io.LimitReader(answer.Body, mostText))
	return nil, 0, fmt.Errorf("it answers %s: %s", answer.Status, plain(string(said)))
}

// Lender opens what another node may have.
type Lender interface {
	Lend(ctx context.Context, peer identity.NodeName, f SentFile) (*os.File, error)
}

// Lending is the end of SentPath that has the files, behind the line that says who asks.
func Lending(l Lender) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		sender := identity.NodeName(peer.PeerOf(r.Context()))
		if sender == "" || peer.Newcomer(r.Context()) {
			http.Error(w, "only nodes of this node's federation get files", http.StatusForbidden)
			return
		}
		query := r.URL.Query()
		file, err := l.Lend(r.Context(), sender, SentFile{Hold: query.Get("hold"), SHA256: query.Get("sha256")})
		if err != nil {
			refuseLoan(w, err)
			return
		}
		defer file.Close()
		w.Header().Set("Content-Type", "application/octet-stream")
		http.ServeContent(&patient{w, http.NewResponseController(w), time.Time{}}, r, "", time.Time{}, file)
	})
}

// stall is how long a node may take nothing of a file.
const stall = time.Minute

// patient lets an answer take as long as it likes, as long as it is read.
type patient struct {
	http.ResponseWriter
	control  *http.ResponseController
	extended time.Time
}

func (p *patient) Write(b []byte) (int, error) {
	if now := time.Now(); now.Sub(p.extended) > time.Second {
		p.extended = now
		_ = p.control.SetWriteDeadline(now.Add(stall))
	}
	return p.ResponseWriter.Write(b)
}
