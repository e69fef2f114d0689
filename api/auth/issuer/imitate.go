package issuer

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/golang-jwt/jwt/v5"
)

// Product is an issuer whose habits a Server can imitate, where they matter to a node.
type Product string

const (
	// IAM is INDIGO IAM 1.12 as it is shipped: its own profile of tokens, and the policy that allows all exchanges.
	IAM Product = "iam"
	// Keycloak is Keycloak 26 with the realm of deploy/keycloak, but logins may have offline_access, and have the
	// audience that they ask for.
	Keycloak Product = "keycloak"
)

func (p Product) validate() error {
	if p != "" && p != IAM && p != Keycloak {
		return fmt.Errorf("can't imitate %.40q: want %s or %s", p, IAM, Keycloak)
	}
	return nil
}

// An Actor is a client that has exchanged a token, and the one that did before (RFC 8693 section 4.1).
type Actor struct {
	Client string `json:"sub"`
	Before *Actor `json:"act,omitempty"`
}

// grantClaim holds what IAM looks up in its database. No node reads it.
const grantClaim = "starling.grant"

// rewrite makes the claims of an access token the product's.
func (p Product) rewrite(claims jwt.MapClaims, grant Grant) {
	switch p {
	case IAM:
		for _, name := range []string{"scope", "groups", "wlcg.groups", "wlcg.ver", "nbf"} {
			delete(claims, name)
		}
		claims[grantClaim] = grant
		if grant.Actor != nil {
			claims["act"] = grant.Actor
		}
	case Keycloak:
		delete(claims, "client_id")
		delete(claims, "nbf")
		claims["azp"], claims["typ"] = grant.Client, "Bearer"
	}
}

// withDefaults adds the scopes that the product gives unasked.
func (p Product) withDefaults(scope []string) []string {
	if p != Keycloak {
		return scope
	}
	return words(strings.Join(scope, " ") + " profile email")
}

// userInfo answers GET /userinfo as IAM does: it needs the scope openid, and tells the groups for the scope profile.
func (s *Server) userInfo(w http.ResponseWriter, r *http.Request) {
	shown, err := s.genuine(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "))
	if err != nil {
		s.fail(w, r, errIAMToken)
		return
	}
	grant := shown.grant()
	if !slices.Contains(grant.Scope, scopeOpenID) {
		s.fail(w, r, refuse(http.StatusForbidden, "insufficient_scope", "the token lacks the scope openid"))
		return
	}
	said := map[string]any{"sub": grant.User}
	if slices.Contains(grant.Scope, "profile") {
		said["groups"] = grant.Groups
	}
	write(w, http.StatusOK, said)
}

var errIAMToken = refuse(http.StatusUnauthorized, "invalid_token", "the access token is unknown or has expired")

// exchangeAsIAM gives any client a token for any audience and scope, with a whole new lifetime.
func (s *Server) exchangeAsIAM(c Client, form url.Values) (*tokenAnswer, error) {
	grant, err := asked(c, form)
	if err != nil {
		return nil, err
	}
	if len(grant.Scope) == 0 {
		return nil, invalid("invalid_request", "an exchange needs a scope")
	}
	shown, err := s.genuine(form.Get("subject_token"))
	if err != nil {
		return nil, errIAMToken
	}
	before := shown.grant()
	if before.Client == c.ID && slices.Contains(grant.Scope, scopeOffline) {
		return nil, refuse(http.StatusForbidden, "access_denied", "a client gets no refresh token for its own token")
	}
	grant.User, grant.Groups, grant.Actor = before.User, before.Groups, &Actor{c.ID, before.Actor}
	answer, err := s.begin(grant, s.Lifetime)
	if err != nil {
		return nil, err
	}
	answer.IssuedType = tokenJWT
	return answer, nil
}
