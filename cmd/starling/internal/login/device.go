package login

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"starling/cmd/starling/internal/display"
	"starling/federation/identity"
	"starling/federation/outbound"
)

// Want is what a login is for.
type Want struct {
	Client string
	Scopes []string
	// Optional scopes are asked for where the issuer has them, and lets the client have them.
	Optional []string
	// Resource is the node that the token is to be for; "" leaves it to the issuer.
	Resource string
}

// Device is a login that waits for its user (RFC 8628 section 3.2).
type Device struct {
	Code      identity.Secret // the program's
	UserCode  string          // the one to be typed
	Page      string          // where
	WholePage string          // the same with the code in it, "" where there is none
	Expires   time.Time
	interval  time.Duration
	client    string
	verifier  identity.Secret // of PKCE
	resource  string          // that the token is to be for
}

// Token is what an issuer has given.
type Token struct {
	Access, Refresh identity.Secret
	Expires         time.Time // zero: it doesn't say
}

// Bounds of what an issuer may say of the times of a login.
const (
	usualInterval = 5 * time.Second // RFC 8628 section 3.2
	maxInterval   = time.Minute
	maxWait       = time.Hour
	maxCode       = 64 // characters of a user's code
	slower        = 5 * time.Second
)

// Errors of a login, to be shown.
var (
	ErrNoDevices = errors.New("the issuer doesn't support login with a device code; get a token another way, and pass it with --token-file")
	ErrDenied    = errors.New("the login was refused on the issuer's page")
	ErrTooLate   = errors.New("the code expired before it was confirmed; log in again")
)

// Begin asks for the codes of a login.
func (i *Issuer) Begin(ctx context.Context, want Want) (*Device, error) {
	if i.Device == "" {
		return nil, ErrNoDevices
	}
	plain := want
	for _, scope := range want.Optional {
		if slices.Contains(i.Scopes, scope) && !slices.Contains(want.Scopes, scope) {
			want.Scopes = append(slices.Clip(want.Scopes), scope)
		}
	}
	device, err := i.begin(ctx, want)
	if refusedWith(err, "invalid_scope") && len(want.Scopes) > len(plain.Scopes) {
		return i.begin(ctx, plain)
	}
	return device, err
}

func (i *Issuer) begin(ctx context.Context, want Want) (*Device, error) {
	// Keycloak wants PKCE (RFC 7636) in this flow, too, if the client requires it. Other issuers ignore it.
	verifier := rand.Text() + rand.Text() // at least 43 characters
	challenge := sha256.Sum256([]byte(verifier))
	form := url.Values{
		"client_id": {want.Client}, "code_challenge": {base64.RawURLEncoding.EncodeToString(challenge[:])}, "code_challenge_method": {"S256"},
	}
	if len(want.Scopes) > 0 {
		form.Set("scope", strings.Join(want.Scopes, " "))
	}
	forResource(form, want.Resource)
	var said struct {
		Device    string  `json:"device_code"`
		User      string  `json:"user_code"`
		Page      string  `json:"verification_uri"`
		WholePage string  `json:"verification_uri_complete"`
		ExpiresIn float64 `json:"expires_in"`
		Interval  float64 `json:"interval"`
	}
	if err := i.post(ctx, i.Device, form, &said); err != nil {
		return nil, err
	}
	if said.Device == "" || said.User == "" || len(said.User) > maxCode || display.Clean(said.User) != said.User {
		return nil, fmt.Errorf("the issuer %s returned no login code", i.URL)
	}
	d := &Device{
		Code: identity.NewSecret(said.Device), UserCode: said.User, Page: said.Page, client: want.Client, resource: want.Resource, verifier: identity.NewSecret(verifier),
		Expires: i.caller.Now().Add(bounded(said.ExpiresIn, maxWait, maxWait)), interval: bounded(said.Interval, usualInterval, maxInterval),
	}
	if err := Secure(said.Page); err != nil || display.Clean(said.Page) != said.Page {
		return nil, fmt.Errorf("the issuer %s did not return a usable login page: %w", i.URL, err)
	}
	if Secure(said.WholePage) == nil && display.Clean(said.WholePage) == said.WholePage {
		d.WholePage = said.WholePage
	}
	return d, nil
}

// forResource says for whom a token is to be: by the standard's name (RFC 8707), and by the one that
// INDIGO IAM reads.
func forResource(form url.Values, resource string) {
	if resource != "" {
		form.Set("resource", resource)
		form.Set("audience", resource)
	}
}

// bounded is a number of seconds that an issuer has said, if it makes sense.
func bounded(seconds float64, usual, most time.Duration) time.Duration {
	if !(seconds > 0) {
		return usual
	}
	return time.Duration(min(seconds, most.Seconds()) * float64(time.Second))
}

// Wait asks for the user's answer, as often as the issuer wants, until there is
// one. An issuer that doesn't answer for a while is asked again (RFC 8628
// section 3.5).
func (i *Issuer) Wait(ctx context.Context, d *Device) (Token, error) {
	interval := d.interval
	for {
		if err := i.caller.Sleep(ctx, interval); err != nil {
			return Token{}, err
		}
		if !i.caller.Now().Before(d.Expires) {
			return Token{}, ErrTooLate
		}
		form := url.Values{
			"grant_type":  {"urn:ietf:params:oauth:grant-type:device_code"},
			"device_code": {d.Code.Reveal()}, "client_id": {d.client}, "code_verifier": {d.verifier.Reveal()},
		}
		forResource(form, d.resource) // INDIGO IAM before 1.12 reads it here only
		token, err := i.grant(ctx, form)
		var lost *Unreachable
		var refused *Refused
		switch {
		case err == nil:
			return token, nil
		case refusedWith(err, "authorization_pending"):
		case refusedWith(err, "slow_down"):
			interval += slower
		case refusedWith(err, "access_denied"):
			return Token{}, ErrDenied
		case refusedWith(err, "expired_token"):
			return Token{}, ErrTooLate
		case errors.As(err, &lost), errors.As(err, &refused) && outbound.Temporary(refused.Status):
			interval = min(2*interval, maxInterval)
		default:
			return Token{}, err
		}
	}
}

// maxToken bounds a token that an issuer gives, in bytes: nodes read no larger
// one.
const maxToken = 16 << 10

// grant asks the token endpoint.
func (i *Issuer) grant(ctx context.Context, form url.Values) (Token, error) {
	return i.grantAs(ctx, form, nil)
}

func (i *Issuer) grantAs(ctx context.Context, form url.Values, as *url.Userinfo) (Token, error) {
	var said struct {
		Access    string  `json:"access_token"`
		Type      string  `json:"token_type"`
		ExpiresIn float64 `json:"expires_in"`
		Refresh   string  `json:"refresh_token"`
	}
	if err := i.postAs(ctx, i.Token, form, as, &said); err != nil {
		return Token{}, err
	}
	if !isToken(said.Access) || !strings.EqualFold(said.Type, "Bearer") || said.Refresh != "" && !isToken(said.Refresh) {
		return Token{}, fmt.Errorf("the issuer %s returned no bearer token", i.URL)
	}
	t := Token{Access: identity.NewSecret(said.Access), Refresh: identity.NewSecret(said.Refresh)}
	if said.ExpiresIn > 0 {
		t.Expires = i.caller.Now().Add(bounded(said.ExpiresIn, 0, maxLifetime))
	}
	return t, nil
}

// maxLifetime bounds how long a token is taken to be good.
const maxLifetime = 366 * 24 * time.Hour

// isToken reports whether a text can stand in a header (RFC 6750 section 2.1).
func isToken(text string) bool {
	return text != "" && len(text) <= maxToken && !strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' })
}
