package issuer

import (
	"crypto/subtle"
	"fmt"
	"net/http"
	"net/url"
)

// Client is a program that asks for tokens (RFC 6749 section 2).
type Client struct {
	ID string
	// Secret makes it a confidential one, which may exchange tokens, ask for one of its own
	// and look into others'. "": a public one, for its users alone.
	Secret string
	// Scopes are those that it is registered with; nil: all that the issuer has.
	Scopes []string
	// Rotates is a client of IAM with "Reuse refresh token" turned off.
	Rotates bool
}

func (c Client) allowed() []string {
	if c.Scopes == nil {
		return scopes
	}
	return c.Scopes
}

const (
	// PublicClient is the one of the command line.
	PublicClient = "starling"
	// AdminClient may have a token for any name: its secret is in the directory.
	AdminClient = "admin"
)

// newClients returns the clients by their names, with the administrator's.
func newClients(list []Client, admin string) (map[string]Client, error) {
	if len(list) == 0 {
		list = []Client{{ID: PublicClient}}
	}
	known := map[string]Client{AdminClient: {ID: AdminClient, Secret: admin}}
	for _, c := range list {
		if err := checkName("client", c.ID); err != nil {
			return nil, err
		}
		if _, twice := known[c.ID]; twice {
			return nil, fmt.Errorf("there are two clients %s", c.ID)
		}
		known[c.ID] = c
	}
	return known, nil
}

// errClient says the same of a client that isn't there and of a wrong secret.
var errClient = refuse(http.StatusUnauthorized, "invalid_client", "there is no such client, or that is not its secret")

// authenticate finds who asks, by HTTP Basic or in the form (RFC 6749 section 2.3.1).
func (s *Server) authenticate(r *http.Request) (Client, error) {
	id, secret := r.PostForm.Get("client_id"), r.PostForm.Get("client_secret")
	user, password, basic := r.BasicAuth()
	if basic {
		id, _ = url.QueryUnescape(user) // what can't be read is nobody's name
		secret, _ = url.QueryUnescape(password)
	}
	c, known := s.clients[id]
	if !known || subtle.ConstantTimeCompare([]byte(secret), []byte(c.Secret)) != 1 {
		switch {
		case s.Imitate == Keycloak:
			return Client{}, errKeycloakClient
		case s.Imitate == IAM && basic:
			return Client{}, errIAMClient
		}
		return Client{}, errClient
	}
	return c, nil
}

// form reads the form and finds the client, then hands over.
func (s *Server) form(next func(w http.ResponseWriter, c Client, form url.Values) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := r.ParseForm(); err != nil {
			s.fail(w, r, invalid("invalid_request", "the form can't be read, or has more than %d bytes", maxBody))
			return
		}
		c, err := s.authenticate(r)
		if err == nil {
			err = next(w, c, r.PostForm)
		}
		if err != nil {
			s.fail(w, r, err)
		}
	}
}
