package issuer

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

// MaxLifetime bounds how long a token may live. A key that signs no more is published for
// so long.
const MaxLifetime = 90 * 24 * time.Hour

// The types that stand in a token's header, so that none is taken for the other (RFC 9068
// section 2.1).
const (
	typeAccess = "at+jwt"
	typeID     = "JWT"
)

// Issue signs an access token that is good from now on for the lifetime.
func (d *Directory) Issue(grant Grant, lifetime time.Duration) (string, error) {
	s, err := d.read()
	if err != nil {
		return "", err
	}
	return s.access(grant, d.now(), lifetime, "")
}

// access makes an access token that says all of its grant, or what a product's would say.
func (s *state) access(grant Grant, now time.Time, lifetime time.Duration, as Product) (string, error) {
	claims, err := s.claims(grant, now, lifetime)
	if err != nil {
		return "", err
	}
	claims["nbf"] = now.Unix()
	claims["client_id"] = grant.Client
	if len(grant.Scope) > 0 {
		claims["scope"] = strings.Join(grant.Scope, " ")
	}
	switch len(grant.Audience) {
	case 0:
	case 1: // a text, then (RFC 7519 section 4.1.3)
		claims["aud"] = grant.Audience[0]
	default:
		claims["aud"] = grant.Audience
	}
	if s.Profile == ProfileWLCG {
		claims["wlcg.ver"] = "1.0"
	}
	as.rewrite(claims, grant)
	return s.signing(now).sign(typeAccess, claims)
}

// id makes an ID token, which is for the client (OpenID Connect Core section 2).
func (s *state) id(grant Grant, now time.Time, lifetime time.Duration) (string, error) {
	claims, err := s.claims(grant, now, lifetime)
	if err != nil {
		return "", err
	}
	claims["aud"] = grant.Client
	claims["preferred_username"] = cmp.Or(grant.Name, grant.User)
	return s.signing(now).sign(typeID, claims)
}

// claims are those of every token.
func (s *state) claims(grant Grant, now time.Time, lifetime time.Duration) (jwt.MapClaims, error) {
	if err := grant.validate(); err != nil {
		return nil, fmt.Errorf("issue a token: %w", err)
	}
	if lifetime < time.Second || lifetime > MaxLifetime {
		return nil, fmt.Errorf("issue a token: lifetime %s is not between a second and %s", lifetime, MaxLifetime)
	}
	claims := jwt.MapClaims{
		"iss": s.URL, "sub": grant.User, "jti": rand.Text(), "iat": now.Unix(), "exp": now.Add(lifetime).Unix(),
	}
	if grant.Name != "" {
		claims["preferred_username"] = grant.Name
	}
	if len(grant.Groups) > 0 {
		name, slash := "groups", ""
		if s.Profile == ProfileWLCG {
			name, slash = "wlcg.groups", "/"
		}
		groups := make([]string, len(grant.Groups))
		for i, group := range grant.Groups {
			groups[i] = slash + strings.Trim(group, "/")
		}
		claims[name] = groups
	}
	return claims, nil
}

// issued is what the issuer reads of an access token of its own.
type issued struct {
	jwt.RegisteredClaims
	Name       string   `json:"preferred_username"`
	Client     string   `json:"client_id"`
	Scope      string   `json:"scope"`
	Groups     []string `json:"groups"`
	WLCGGroups []string `json:"wlcg.groups"`
	Party      string   `json:"azp"`
	Grant      *Grant   `json:"starling.grant"` // grantClaim
}

// grant is what the token was made of.
func (i *issued) grant() Grant {
	if i.Grant != nil {
		return *i.Grant
	}
	return Grant{
		User: i.Subject, Name: i.Name, Groups: append(i.Groups, i.WLCGGroups...), Audience: i.Audience, Scope: words(i.Scope), Client: cmp.Or(i.Client, i.Party),
	}
}

// verify returns what an access token of this issuer says.
func (s *state) verify(token string, now func() time.Time) (*issued, error) {
	claims := new(issued)
	parser := jwt.NewParser(jwt.WithIssuer(s.URL), jwt.WithExpirationRequired(), jwt.WithTimeFunc(now))
	_, err := parser.ParseWithClaims(token, claims, func(t *jwt.Token) (any, error) {
		for _, k := range s.published(now()) {
			if k.ID == t.Header["kid"] && string(k.Algorithm) == t.Method.Alg() && t.Header["typ"] == typeAccess {
				return k.private.Public(), nil
			}
		}
		return nil, errors.New("it isn't signed by this issuer as an access token")
	})
	return claims, err
}
