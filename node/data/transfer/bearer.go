package transfer

import (
	"context"
	"errors"
	"net/http"
	"net/netip"
	"time"

	"starling/federation/identity"
)

// Bearer is a token that a file's server wants to see.
type Bearer struct {
	Token   identity.Secret // zero: none
	Expires time.Time
}

// ErrExpired says that a token ended before its file was there. With another one
// a new attempt may fare better.
var ErrExpired = errors.New("the token for it, or the signature of its URL, has expired; it is fetched again with another")

// show puts the token into a request to the very origin of the location. Where
// that redirects to another, package outbound takes it out again.
func (b Bearer) show(r *http.Request) error {
	if b.Token.IsZero() {
		return nil
	}
	if r.URL.Scheme != "https" && !loopback(r.URL.Hostname()) {
		return Permanent(errors.New("its token isn't sent without encryption; the location must be https"))
	}
	r.Header.Set("Authorization", "Bearer "+b.Token.Reveal())
	return nil
}

// authorise puts the token into a request, a new one where it has expired.
func (t *fetch) authorise(ctx context.Context, r *http.Request) error {
	if t.mayRenew() {
		fresh, err := t.Renew(ctx)
		if err != nil {
			return err
		}
		t.Bearer = fresh
	}
	return t.Bearer.show(r)
}

func (t *fetch) mayRenew() bool {
	return t.Renew != nil && !t.Bearer.Token.IsZero() && !time.Now().Before(t.Bearer.Expires)
}

// refused says what an answer means that there is no access, 401 or 403.
func (b Bearer) refused(answered error) error {
	switch {
	case b.Token.IsZero():
		return Permanent(because(answered, "the node has no credentials for it, make it public or use a signed URL"))
	case !time.Now().Before(b.Expires):
		return Permanent(ErrExpired)
	}
	return Permanent(because(answered, "it refuses your token. If you have access to the file, the site's operator should check dataTokens"))
}

func loopback(host string) bool {
	address, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && address.IsLoopback()
}
