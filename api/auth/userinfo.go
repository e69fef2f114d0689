package auth

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"errors"
	"slices"
	"strings"

	"starling/api/auth/oidc"
	"starling/federation/identity"
)

// withUserInfo adds the groups and the mail address that a token lacks from its issuer's UserInfo,
// if that answers. It does so only for the scope openid, and has an address only for the scope email.
func (v *Verifier) withUserInfo(ctx context.Context, token string, s identity.Subject) identity.Subject {
	// INDIGO IAM's tokens don't list their scopes.
	mayHave := func(scope string) bool { return len(s.Capabilities) == 0 || slices.Contains(s.Capabilities, scope) }
	needsGroups, needsEmail := len(s.Groups) == 0, s.Email.Address == "" && mayHave("email")
	of := v.issuers[s.Issuer]
	if of.UserInfo == nil || !mayHave("openid") || !needsGroups && !needsEmail {
		return s
	}
	body, err := of.UserInfo(ctx, s.Name, strings.Join(s.Capabilities, " "), token)
	if err != nil {
		s.GroupsUnknown = needsGroups && of.GroupsRequired && errors.Is(err, oidc.ErrUserInfoDown)
		return s
	}
	var said claims
	if json.Unmarshal(body, &said) != nil || said.Subject != s.Name { // another's, as OpenID Connect Core has it, 5.3.2
		return s
	}
	if needsEmail {
		s.Email = said.email()
	}
	if needsGroups {
		s.Groups, err = said.groups(of.Trusted)
		if err := cmp.Or(err, checkSubject(s)); err != nil {
			s.Groups, s.UnusableGroups = nil, err.Error()
		}
	}
	return s
}
