package exchange

import (
	"encoding/base64"
	"encoding/json/v2"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"slices"
	"strings"
	"time"

	"starling/federation/identity"
)

// Bounds of an answer.
const (
	maxAnswer   = 64 << 10 // bytes
	maxToken    = 16 << 10 // bytes; no header takes more
	maxLifetime = 365 * 24 * time.Hour
	maxExpiry   = 1e11 // Unix seconds; a date that JSON can hold
	// unsaid is how long a token is taken to last that doesn't say it.
	unsaid = time.Minute
)

// The types of tokens in an exchange. INDIGO IAM calls its access tokens JWTs.
const (
	accessToken  = "urn:ietf:params:oauth:token-type:access_token"
	jwtToken     = "urn:ietf:params:oauth:token-type:jwt"
	refreshToken = "urn:ietf:params:oauth:token-type:refresh_token"
)

// answer is a token endpoint's, good (RFC 6749 section 5.1, RFC 8693 section
// 2.2.1) or bad (5.2).
type answer struct {
	AccessToken      string  `json:"access_token"`
	IssuedTokenType  string  `json:"issued_token_type"`
	TokenType        string  `json:"token_type"`
	ExpiresIn        *int64  `json:"expires_in"`
	Scope            *string `json:"scope"`
	RefreshToken     string  `json:"refresh_token"`
	RefreshExpiresIn int64   `json:"refresh_expires_in"` // Keycloak's; 0: it doesn't end with a session
	Error            string  `json:"error"`
	ErrorDescription string  `json:"error_description"`
}

// decode reads an answer's body.
func decode(header http.Header, body []byte) (answer, error) {
	var a answer
	if len(body) > maxAnswer {
		return a, fmt.Errorf("its answer is larger than %d KiB", maxAnswer>>10)
	}
	if media, _, err := mime.ParseMediaType(header.Get("Content-Type")); err != nil || media != "application/json" {
		return a, errors.New("its answer is not application/json")
	}
	if err := json.Unmarshal(body, &a); err != nil {
		return answer{}, errors.New("its answer is not the JSON of a token endpoint")
	}
	return a, nil
}

// token takes the token out of a good answer. Kind is the type that an exchange has requested; "" for other grants.
func (a answer) token(w Want, kind string, now time.Time) (Token, error) {
	switch {
	case !strings.EqualFold(a.TokenType, "Bearer"):
		return Token{}, fmt.Errorf("token_type is %q; want Bearer", clean(a.TokenType))
	case kind != "" && a.IssuedTokenType != kind && a.IssuedTokenType != accessToken && a.IssuedTokenType != jwtToken:
		return Token{}, fmt.Errorf("issued_token_type is %q; want %s", clean(a.IssuedTokenType), kind)
	case !bearer(a.AccessToken):
		return Token{}, errors.New("access_token is missing, or none that a header can carry")
	case a.RefreshToken != "" && !printable(a.RefreshToken):
		return Token{}, errors.New("refresh_token is none that can be sent again")
	case a.ExpiresIn != nil && *a.ExpiresIn <= 0:
		return Token{}, errors.New("it has expired already")
	}
	t := Token{Access: identity.NewSecret(a.AccessToken), Refresh: identity.NewSecret(a.RefreshToken), Scope: w.words()}
	if a.Scope != nil { // where it is left out it is as asked
		t.Scope = strings.Fields(*a.Scope)
	}
	said := claimsOf(a.AccessToken)
	if a.RefreshExpiresIn > 0 {
		t.RefreshExpires = now.Add(lifetimeOf(a.RefreshExpiresIn))
	} else {
		t.readEndOf(t.Refresh, now)
	}
	t.Expires = now.Add(unsaid)
	switch {
	case a.ExpiresIn != nil:
		t.Expires = now.Add(lifetimeOf(*a.ExpiresIn))
	case said.expires > 0:
		t.Expires = time.Unix(min(said.expires, now.Add(maxLifetime).Unix()), 0)
	}
	if !t.Expires.After(now) {
		return Token{}, errors.New("it has expired already")
	}
	return t, nil
}

// readEndOf takes the end of a refresh token from its exp, which is all that INDIGO IAM tells.
func (t *Token) readEndOf(refresh identity.Secret, now time.Time) {
	if end := time.Unix(claimsOf(refresh.Reveal()).expires, 0); end.After(now) {
		t.RefreshExpires, t.OutlastsLogin = end, true
	}
}

func lifetimeOf(seconds int64) time.Duration {
	return time.Duration(min(seconds, int64(maxLifetime/time.Second))) * time.Second
}

// identityScopes only tell who the user is. Keycloak adds them unasked.
var identityScopes = []string{"openid", "profile", "email"}

// holds refuses a token that is good for more than was wanted.
func (w Want) holds(t Token) error {
	said := claimsOf(t.Access.Reveal())
	allowed := slices.Concat(w.words(), identityScopes)
	for _, word := range slices.Concat(t.Scope, said.scope) {
		if len(w.Scope) > 0 && !slices.Contains(allowed, word) {
			return fmt.Errorf("its scope has %q, which was not asked for", clean(word))
		}
	}
	if !said.legible {
		return nil
	}
	if len(said.audience) == 0 {
		return errors.New("it names no audience, and would be good for anybody")
	}
	for _, one := range said.audience {
		if one != w.Audience && one != w.Resource {
			return fmt.Errorf("it is for %q too, and was asked for %q", clean(one), w.Audience+w.Resource)
		}
	}
	return nil
}

// claims are what a token says of itself, where it is a JWT. Nobody has verified
// them: they are looked at to find a token that is too good, and whoever is shown
// it verifies it.
type claims struct {
	legible   bool
	hasGroups bool
	audience  []string
	scope     []string
	expires   int64 // Unix seconds
}

func claimsOf(token string) claims {
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return claims{}
	}
	payload, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err != nil {
		return claims{}
	}
	var has struct {
		Aud          any     `json:"aud"`
		Scope        any     `json:"scope"`
		Exp          float64 `json:"exp"`
		Groups       any     `json:"groups"`
		WLCGGroups   any     `json:"wlcg.groups"`
		Entitlements any     `json:"eduperson_entitlement"`
	}
	if json.Unmarshal(payload, &has) != nil {
		return claims{}
	}
	c := claims{legible: true, audience: texts(has.Aud), expires: int64(min(max(has.Exp, 0), maxExpiry))}
	c.hasGroups = len(texts(has.Groups))+len(texts(has.WLCGGroups))+len(texts(has.Entitlements)) > 0
	for _, text := range texts(has.Scope) { // RFC 9068 wants one text; some issuers make a list
		c.scope = append(c.scope, strings.Fields(text)...)
	}
	return c
}

// texts reads a claim that is a text or a list of texts.
func texts(claim any) []string {
	switch claim := claim.(type) {
	case string:
		return []string{claim}
	case []any:
		var all []string
		for _, one := range claim {
			all = append(all, fmt.Sprint(one))
		}
		return all
	}
	return nil
}

// bearer reports whether a text is a token as RFC 6750 section 2.1 has it.
func bearer(token string) bool {
	plain := strings.TrimRight(token, "=")
	return plain != "" && len(token) <= maxToken && !strings.ContainsFunc(plain, func(r rune) bool {
		letter := r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9'
		return !letter && !strings.ContainsRune("-._~+/", r)
	})
}

// printable reports whether a text has only the characters that RFC 6749 appendix
// A.17 lets a refresh token have.
func printable(token string) bool {
	return len(token) <= maxToken && !strings.ContainsFunc(token, func(r rune) bool { return r < 0x20 || r > 0x7e })
}
