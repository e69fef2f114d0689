package auth

import (
	"context"
	"fmt"
	"slices"

	"github.com/golang-jwt/jwt/v5"

	"starling/federation/identity"
)

// isForPeer reports whether a token says that it is from a login at another node. One that a node has got by exchange isn't.
func (b Bearer) isForPeer(text string) (token, bool) {
	if b.Peers == nil || len(text) > maxToken {
		return token{}, false
	}
	t, err := read(text)
	if err != nil || t.claims.exchanged(b.Verifier.issuers[t.claims.Issuer].Trusted) {
		return t, false
	}
	return t, slices.ContainsFunc(b.Peers(), func(url string) bool { return slices.Contains(t.claims.Audience, url) })
}

// peersUser is the bearer of such a token. That node has the token too, so it gives no role that a peer's word doesn't.
func (b Bearer) peersUser(ctx context.Context, text string, t token) (identity.Caller, error) {
	subject, err := b.Verifier.check(ctx, t, func(of issuer) *jwt.Validator { return of.unaddressed })
	if err != nil {
		return identity.Caller{}, err
	}
	caller, err := b.Mapping.Caller(b.Verifier.withUserInfo(ctx, text, subject))
	if err != nil {
		return identity.Caller{}, err
	}
	if !caller.Has(identity.RoleUser) {
		return identity.Caller{}, fmt.Errorf("%w: it is for another node, and you are no user here", ErrBadToken)
	}
	caller.Demote()
	caller.Token = identity.NewSecret(text)
	return caller, nil
}
