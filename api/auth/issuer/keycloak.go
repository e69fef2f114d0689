package issuer

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// Keycloak's codes don't tell its refusals apart, so nodes read their words.
var (
	errKeycloakClient  = refuse(http.StatusUnauthorized, "unauthorized_client", "Invalid client or Invalid client credentials")
	errKeycloakToken   = invalid("invalid_request", "Invalid token")
	errKeycloakSession = invalid("invalid_request", "Refresh token not valid as requested_token_type because creating a new session is needed")
)

// exchangeAsKeycloak knows audiences as clients only. It gives a refresh token if that is the requested type, and only
// for the token of a login that isn't offline.
func (s *Server) exchangeAsKeycloak(c Client, form url.Values) (*tokenAnswer, error) {
	shown, err := s.genuine(form.Get("subject_token"))
	if err != nil {
		return nil, errKeycloakToken
	}
	before := shown.grant()
	for _, audience := range form["audience"] {
		if _, known := s.clients[audience]; !known {
			return nil, invalid("invalid_client", "no client has the id of the audience")
		}
	}
	if before.Client != c.ID && !slices.Contains(before.Audience, c.ID) {
		return nil, refuse(http.StatusForbidden, "access_denied", "the token isn't for this client")
	}
	grant := Grant{User: before.User, Name: before.Name, Groups: before.Groups, Audience: form["audience"], Scope: words(form.Get("scope")), Client: c.ID}
	if err := checkNodeScopes(grant.Scope); err != nil {
		return nil, err
	}
	grant.Scope = s.permitted(grant)
	if len(grant.Audience) == 0 {
		grant.Audience = s.allAudiences()
	}
	kind, refresh := tokenAccess, ""
	if form.Get("requested_token_type") == tokenRefresh {
		if slices.Contains(before.Scope, scopeOffline) || s.clients[before.Client].Secret != "" {
			return nil, errKeycloakSession
		}
		kind, grant.LoginEnd = tokenRefresh, shown.IssuedAt.Add(cmp.Or(s.SessionMax, familyLife))
		if refresh, err = s.store.begin(grant, s.refreshEnd(grant)); err != nil {
			return nil, err
		}
	}
	answer, err := s.answer(grant, s.Lifetime, refresh)
	if err != nil {
		return nil, err
	}
	answer.IssuedType = kind
	return answer, nil
}

// checkNodeScopes refuses what isn't a client scope of a node's client. Those have fixed names, without paths of files.
func checkNodeScopes(scope []string) error {
	if slices.ContainsFunc(scope, func(word string) bool { return word == scopeOffline || !slices.Contains(scopes, word) }) {
		return invalid("invalid_scope", "Invalid scopes: %.200s", strings.Join(scope, " "))
	}
	return nil
}

// allAudiences are those of the mappers of a node's client. Only an exchange narrows them.
func (s *Server) allAudiences() []string { return slices.Sorted(maps.Keys(s.clients)) }

// refreshEnd is when a refresh token ends that is given now; zero if it isn't bound to a login's session.
func (s *Server) refreshEnd(grant Grant) time.Time {
	if idle := s.Now().Add(cmp.Or(s.SessionIdle, familyLife)); idle.Before(grant.LoginEnd) {
		return idle
	}
	return grant.LoginEnd
}
