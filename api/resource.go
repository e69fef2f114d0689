package api

import (
	"context"
	"net/http"
	"time"

	"starling/api/internal/web"
)

// Issuer is an OpenID Connect provider whose tokens the node takes.
type Issuer struct {
	URL string
	// ClientID and Scopes are with which users log in by it (starling login);
	// empty: they can't.
	ClientID string
	Scopes   []string
	// Endpoints are where browsers log in, get tokens, revoke them and log out; "" while the issuer hasn't said. Nil:
	// nobody asks it.
	Endpoints func(context.Context) (authorization, token, revocation, endSession string)
}

// resource is that document, with a member of ours.
type resource struct {
	Resource string   `json:"resource"`
	Name     string   `json:"resource_name,omitempty"`
	Issuers  []string `json:"authorization_servers,omitempty"`
	Methods  []string `json:"bearer_methods_supported"`
	Login    []login  `json:"starling_login,omitempty"`
}

// login is with which public client users log in by an issuer.
type login struct {
	Issuer   string   `json:"issuer"`
	ClientID string   `json:"client_id"`
	Scopes   []string `json:"scopes,omitempty"`
	// Not every issuer tells pages of other sites where its endpoints are, as the node's is.
	Authorization string `json:"authorization_endpoint,omitempty"`
	Token         string `json:"token_endpoint,omitempty"`
	Revocation    string `json:"revocation_endpoint,omitempty"`
	EndSession    string `json:"end_session_endpoint,omitempty"`
}

// endpointsPatience is how long an issuer has that hasn't answered yet.
const endpointsPatience = 2 * time.Second

// resource answers GET /.well-known/oauth-protected-resource.
func (s *Server) resource(v *web.Context) error {
	answer := resource{Resource: v.Base, Name: string(s.Node), Methods: []string{"header"}}
	for _, issuer := range s.shown.Load().issuers {
		answer.Issuers = append(answer.Issuers, issuer.URL)
		if issuer.ClientID == "" {
			continue
		}
		offer := login{Issuer: issuer.URL, ClientID: issuer.ClientID, Scopes: issuer.Scopes}
		if issuer.Endpoints != nil {
			ctx, cancel := context.WithTimeout(v.Request().Context(), endpointsPatience)
			offer.Authorization, offer.Token, offer.Revocation, offer.EndSession = issuer.Endpoints(ctx)
			cancel()
		}
		answer.Login = append(answer.Login, offer)
	}
	return v.AnswerJSON(http.StatusOK, answer)
}
