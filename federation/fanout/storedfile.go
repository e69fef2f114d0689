package fanout

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/peer"
)

// LendPath is where nodes lend each other what users have in stores, as themselves: for a
// session that the borrower has.
const LendPath = "/peer/stored"

// StoredFile is what lies in a store of another node, and for which session it is wanted. A
// directory comes as a tar archive.
type StoredFile struct {
	Hold  string // of the session, in the record; "": for a copy, which the grant is for
	Grant string
	At    ivoa.Stored
	// Version is that of which the rest is wanted, from the byte From on.
	Version string
	From    int64
	// Trailer, if not nil, asks for the file's checksum after its content. Earlier releases ignore it.
	Trailer *Listed
}

// Listed is the size and the time that a file must still have.
type Listed struct {
	Bytes    int64
	Modified time.Time
}

// listedIn returns nil if a query asks for no trailer.
func listedIn(query url.Values) *Listed {
	bytes, noSize := strconv.ParseInt(query.Get("bytes"), 10, 64)
	modified, noTime := time.Parse(time.RFC3339Nano, query.Get("modified"))
	if noSize != nil || noTime != nil {
		return nil
	}
	return &Listed{bytes, modified}
}

// StoredVersion says which version of a file there is at present, and how many bytes it has.
func (p *Peers) StoredVersion(ctx context.Context, f StoredFile) (version string, bytes int64, err error) {
	answer, err := p.borrow(ctx, http.MethodHead, f)
	if err != nil {
		return "", 0, err
	}
	defer answer.Body.Close()
	version = strings.Trim(answer.Header.Get("ETag"), `"`)
	if answer.StatusCode != http.StatusOK || len(version) != 64 || answer.ContentLength < 0 {
		return "", 0, refusedLoan(answer, answer.Header.Get(reasonHeader))
	}
	return version, answer.ContentLength, nil
}

// StoredFile gets the rest of a file. The caller closes it.
func (p *Peers) StoredFile(ctx context.Context, f StoredFile) (io.ReadCloser, error) {
	answer, err := p.borrow(ctx, http.MethodGet, f)
	if err != nil {
		return nil, err
	}
	if answer.StatusCode == http.StatusPartialContent || answer.StatusCode == http.StatusOK && f.From == 0 {
		return answer.Body, nil
	}
	defer answer.Body.Close()
	return nil, refusedLoan(answer, answer.Header.Get(reasonHeader))
}

// reasonHeader has why a file isn't lent: who asks for its version gets no body. In a request, it has why a job is stopped.
const reasonHeader = "Starling-Reason"

// Final is a reason for not lending a file that would be the same at another try.
type Final string

// Error implements error.
func (f Final) Error() string { return string(f) }

// finalHeader marks such a refusal. Its status is 404 like that of any other, as older nodes expect.
const finalHeader = "Starling-Final"

// Temporary is a reason for not lending a file that is the lender's own and will pass, such as a full disk.
type Temporary string

// Error implements error.
func (t Temporary) Error() string { return string(t) }

// temporaryHeader marks such a refusal.
const temporaryHeader = "Starling-Temporary"

// refuseLoan tells another node why it doesn't get a file.
func refuseLoan(w http.ResponseWriter, err error) {
	if refuseGrant(w, err) {
		return
	}
	w.Header().Set(reasonHeader, url.PathEscape(err.Error()))
	if errors.As(err, new(Final)) {
		w.Header().Set(finalHeader, "true")
	} else if errors.As(err, new(Temporary)) {
		w.Header().Set(temporaryHeader, "true")
	}
	http.Error(w, err.Error(), http.StatusNotFound)
}

func refusedLoan(answer *http.Response, reason string) error {
	if refusesGrant(answer) {
		return ErrNoGrant
	}
	if reason, err := url.PathUnescape(reason); err == nil && reason != "" {
		if answer.Header.Get(finalHeader) != "" {
			return Final(plain(reason))
		}
		if answer.Header.Get(temporaryHeader) != "" {
			return Temporary("it answers: " + plain(reason))
		}
		return fmt.Errorf("it answers: %s", plain(reason))
	}
	return fmt.Errorf("it answers %s", answer.Status)
}

func (p *Peers) borrow(ctx context.Context, method string, f StoredFile) (*http.Response, error) {
	query := url.Values{"hold": {f.Hold}, "location": {f.At.Location().Unredacted()}}
	if f.Trailer != nil {
		query.Set("bytes", strconv.FormatInt(f.Trailer.Bytes, 10))
		query.Set("modified", f.Trailer.Modified.UTC().Format(time.RFC3339Nano))
	}
	r, err := http.NewRequestWithContext(peer.Lasting(ctx), method, "http://"+f.At.Node+LendPath+"?"+query.Encode(), http.NoBody)
	if err != nil {
		return nil, err
	}
	r.Header.Set(grantHeader, f.Grant)
	if f.Version != "" {
		r.Header.Set("If-Match", `"`+f.Version+`"`)
		r.Header.Set("Range", "bytes="+strconv.FormatInt(f.From, 10)+"-")
	}
	return p.requestFile(r)
}

// NoAnswer is the failure to reach the node that has a file, as opposed to its refusal.
type NoAnswer struct{ Cause error }

func (e NoAnswer) Error() string { return e.Cause.Error() }
func (e NoAnswer) Unwrap() error { return e.Cause }

func (p *Peers) requestFile(r *http.Request) (*http.Response, error) {
	answer, err := p.Transport.RoundTrip(r)
	if err != nil {
		return nil, NoAnswer{err}
	}
	return answer, nil
}

// StoreLender opens what another node may have of this one's stores, and says which version it
// is. The error is for users.
type StoreLender interface {
	LendStored(ctx context.Context, peer identity.NodeName, f StoredFile) (file io.ReadSeekCloser, version string, err error)
}

// LendingStored is the end of LendPath that has the stores, behind the line that says who asks.
func LendingStored(l StoreLender) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		sender := identity.NodeName(peer.PeerOf(r.Context()))
		if sender == "" || peer.Newcomer(r.Context()) {
			http.Error(w, "only nodes of this node's federation get files", http.StatusForbidden)
			return
		}
		query := r.URL.Query()
		at, stored := ivoa.ParseLocation(query.Get("location")).Stored()
		if !stored {
			http.Error(w, "this is no place in a store", http.StatusBadRequest)
			return
		}
		wanted := StoredFile{Hold: query.Get("hold"), Grant: r.Header.Get(grantHeader), At: at, Trailer: listedIn(query)}
		file, version, err := l.LendStored(r.Context(), sender, wanted)
		if err != nil {
			refuseLoan(w, err)
			return
		}
		defer file.Close()
		w.Header().Set("Content-Type", "application/octet-stream")
		w.Header().Set("ETag", `"`+version+`"`)
		http.ServeContent(&patient{w, http.NewResponseController(w), time.Time{}}, r, "", time.Time{}, file)
	})
}
