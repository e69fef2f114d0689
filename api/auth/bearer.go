package auth

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"starling/federation/identity"
)

// ErrNoToken says that a request carries no token, where one is needed.
var ErrNoToken = errors.New("a bearer token is needed: Authorization: Bearer …")

// DevUser is whom a development node takes for the sender of a request without
// a token.
const DevUser = "dev"

// Bearer finds the sender of a request by its Authorization header.
type Bearer struct {
	Verifier *Verifier
	Mapping  *Mapping
	// Dev takes an absent token for user dev with every role. A token that is
	// there must be good, in development too.
	Dev bool
	// Unaddressed reports whether a token will do for a request that is for nobody in particular;
	// nil: for none. Monitoring systems can't always have theirs made out to a node.
	Unaddressed func(*http.Request) bool
	// Engine says on whose behalf the engine of a workflow asks; is false for tokens of
	// another kind. nil: there are no engines.
	Engine func(token string) (caller identity.Caller, is bool, err error)
	// Peers, if not nil, lists the URLs of the nodes whose users may fail over to this one.
	Peers func() []string
	// DistrustReexchanged gives no role but user for a token that may have been exchanged more than once.
	DistrustReexchanged bool
}

// Authenticate returns who sent the request. The error is ErrNoToken, ErrNoRole, a Blocked or a Withheld,
// or wraps ErrBadToken or ErrUnavailable.
func (b Bearer) Authenticate(r *http.Request) (identity.Caller, error) {
	headers := r.Header["Authorization"]
	if len(headers) == 0 {
		if !b.Dev {
			return identity.Caller{}, ErrNoToken
		}
		return b.Mapping.Caller(b.Mapping.developer(b.Verifier.now()))
	}
	if len(headers) > 1 {
		return identity.Caller{}, fmt.Errorf("%w: there is more than one Authorization header", ErrBadToken)
	}
	token, is := TokenIn(headers[0])
	if !is {
		return identity.Caller{}, fmt.Errorf("%w: the Authorization header is not of the form Bearer TOKEN, nor Basic with a token as the password", ErrBadToken)
	}
	if b.Engine != nil {
		if caller, is, err := b.Engine(token); is {
			return caller, err
		}
	}
	verify := b.Verifier.Verify
	if b.Unaddressed != nil && b.Unaddressed(r) {
		verify = b.Verifier.VerifyUnaddressed
	}
	subject, err := verify(r.Context(), token)
	if err != nil {
		if t, is := b.isForPeer(token); is {
			return b.peersUser(r.Context(), token, t)
		}
		return identity.Caller{}, err
	}
	caller, err := b.Mapping.Caller(subject)
	if err != nil {
		return identity.Caller{}, err
	}
	caller.Token = identity.NewSecret(token)
	if b.DistrustReexchanged && len(privileges(caller)) > 0 {
		if t, _ := read(token); t.claims.reexchanged(b.Verifier.issuers[subject.Issuer].Trusted) { // it was read before
			return b.Mapping.userOnly(caller, "your token may have been exchanged more than once (auth.reexchangedRoles)")
		}
	}
	return caller, nil
}

// TokenIn finds the token in an Authorization header. Clients that know user names and passwords only
// give it as the password, with any name (RFC 7617); a password that is no JWT is somebody else's.
func TokenIn(header string) (token string, is bool) {
	scheme, credentials, _ := strings.Cut(strings.TrimSpace(header), " ")
	credentials = strings.TrimSpace(credentials)
	switch {
	case strings.EqualFold(scheme, "Bearer"):
		return credentials, true
	case strings.EqualFold(scheme, "Basic"):
		plain, err := base64.StdEncoding.DecodeString(credentials)
		_, password, _ := strings.Cut(string(plain), ":")
		return password, err == nil && strings.HasPrefix(password, "ey") && strings.Count(password, ".") == 2
	}
	return "", false
}

// MayHoldToken reports whether an Authorization header may hold a token of ours, also where TokenIn
// finds none: people give it as the name, too. Nobody else may see such a header.
func MayHoldToken(header string) bool {
	words := strings.Fields(header)
	switch {
	case len(words) == 0:
		return false
	case strings.EqualFold(words[0], "Bearer"):
		return true
	case !strings.EqualFold(words[0], "Basic"):
		return false
	}
	plain, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(strings.Join(words[1:], ""), "="))
	return err != nil || slices.ContainsFunc(strings.Split(string(plain), ":"), func(part string) bool {
		return strings.HasPrefix(strings.TrimSpace(part), "ey") && strings.Count(part, ".") == 2
	})
}
