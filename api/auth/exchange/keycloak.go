package exchange

import (
	"fmt"
	"net/http"
	"strings"
)

// keycloakAdvice is the cure for a refusal of Keycloak, whose codes are the same for many causes; "" for other refusals.
func (r *Refusal) keycloakAdvice() string {
	says := func(words string) bool { return strings.Contains(strings.ToLower(r.Detail), words) }
	const operator = "the site's operator should "
	switch {
	case says("invalid client credentials"):
		return adviceOnSecret
	case says("creating a new session is needed"):
		return "log in without the scope offline_access, and keep your other scopes, as in: starling login --scope openid,profile"
	case says("requested_token_type unsupported"):
		return fmt.Sprintf(operator+`set "Allow refresh token in Standard Token Exchange" of client %q to "Same session"`, r.Client)
	case says("standard token exchange is not enabled"):
		return fmt.Sprintf(operator+`turn on "Standard token exchange" for client %q`, r.Client)
	case says("requested audience not available"):
		return fmt.Sprintf(operator+"give client %q an audience mapper for %q", r.Client, r.Want.Audience)
	case says("audience") && r.Code == "invalid_client" && r.Status == http.StatusBadRequest:
		return fmt.Sprintf(operator+"have the issuer register a client whose id is %q", r.Want.Audience)
	case says("invalid scopes:"):
		return fmt.Sprintf(operator+"give client %q those client scopes, and write the scopes of dataTokens without {path}", r.Client)
	}
	return ""
}
