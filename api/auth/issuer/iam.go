package issuer

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

var (
	errIAMToken  = refuse(http.StatusUnauthorized, "invalid_token", "the access token is unknown or has expired")
	errIAMClient = refuse(http.StatusUnauthorized, "unauthorized", "Bad credentials")
)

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

// exchangeAsIAM gives a token for any audience, with a whole new lifetime. The old token need not have the scope, but its
// client must be registered with it.
func (s *Server) exchangeAsIAM(c Client, form url.Values) (*tokenAnswer, error) {
	grant := Grant{Client: c.ID, Scope: words(form.Get("scope")), Audience: audienceOf(form)}
	if len(grant.Scope) == 0 {
		return nil, invalid("invalid_request", "an exchange needs a scope")
	}
	if word := uncovered(c.allowed(), grant.Scope); word != "" {
		return nil, invalid("invalid_scope", "Scope '%.200s' not allowed for client '%s'", word, c.ID)
	}
	shown, err := s.genuine(form.Get("subject_token"))
	if err != nil {
		return nil, errIAMToken
	}
	before := shown.grant()
	if err := s.checkSignature(before.User); err != nil {
		return nil, err
	}
	if before.Client == c.ID && slices.Contains(grant.Scope, scopeOffline) {
		return nil, refuse(http.StatusForbidden, "access_denied", "a client gets no refresh token for its own token")
	}
	if word := uncovered(s.clients[before.Client].allowed(), grant.Scope); word != "" {
		return nil, invalid("invalid_scope", "scope not allowed by origin client configuration: %.200s", word)
	}
	grant.User, grant.Groups, grant.Actor = before.User, before.Groups, &Actor{c.ID, before.Actor}
	answer, err := s.begin(grant, s.Lifetime)
	if err != nil {
		return nil, err
	}
	answer.IssuedType = tokenJWT
	return answer, nil
}

// checkSignature refuses a user who has to sign the acceptable use policy.
func (s *Server) checkSignature(user string) error {
	if s.MustSign != nil && s.MustSign(user) {
		return invalid("invalid_grant", "User %s needs to sign AUP for this organization in order to proceed.", user)
	}
	return nil
}

// iamRefreshToken returns an unsigned JWT. Only its exp tells when it ends.
func (s *Server) iamRefreshToken(grant Grant) (string, error) {
	end := s.Now().Add(cmp.Or(s.SessionMax, familyLife)).Truncate(time.Second)
	id, err := s.store.begin(grant, end)
	if err != nil {
		return "", err
	}
	claims := jwt.RegisteredClaims{ID: id, ExpiresAt: jwt.NewNumericDate(end)}
	return jwt.NewWithClaims(jwt.SigningMethodNone, claims).SignedString(jwt.UnsafeAllowNoneSignatureType)
}

// storedToken returns the store's token within one of iamRefreshToken, and any other token as it is.
func storedToken(token string) string {
	var claims jwt.RegisteredClaims
	if _, _, err := jwt.NewParser().ParseUnverified(token, &claims); err != nil {
		return token
	}
	return claims.ID
}

// refreshAsIAM replaces the refresh token by one with a whole new lifetime, if the client rotates them. Otherwise its end stays.
func (s *Server) refreshAsIAM(c Client, form url.Values) (*tokenAnswer, error) {
	token := form.Get("refresh_token")
	grant, found := s.store.find(storedToken(token))
	if !found || grant.Client != c.ID {
		return nil, refuse(http.StatusUnauthorized, "invalid_token", "Refresh token for value %s was not found", token)
	}
	if err := s.checkSignature(grant.User); err != nil {
		return nil, err
	}
	if form.Has("resource") && !slices.Contains(grant.Audience, form.Get("resource")) {
		return nil, invalid("invalid_target", "The requested resource was not originally granted")
	}
	scope := words(form.Get("scope"))
	if uncovered(grant.Scope, scope) != "" {
		return nil, invalid("invalid_scope", "Up-scoping is not allowed.")
	}
	if c.Rotates {
		next, err := s.iamRefreshToken(grant)
		if err != nil {
			return nil, err
		}
		if err := s.store.end(storedToken(token), c.ID); err != nil {
			return nil, err
		}
		token = next
	}
	if len(scope) > 0 {
		grant.Scope = scope
	}
	return s.answer(grant, s.Lifetime, token)
}
