package srcnettest

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
)

// grant is what a token is good for.
type grant struct {
	user, audience  string
	access, refresh string
}

// the audience of tokens for data management, and of those that a login gives.
const (
	dataAudience  = "data-management-api"
	loginAudience = "authn-api"
)

// pair makes tokens of a user for a service.
func (s *Server) pair(user, audience string) map[string]any {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.made++
	g := grant{user, audience, fmt.Sprintf("access-%d", s.made), fmt.Sprintf("refresh-%d", s.made)}
	s.grants[g.access], s.grants[g.refresh] = g, g
	return map[string]any{"access_token": g.access, "refresh_token": g.refresh, "token_type": "Bearer", "expires_in": 3600}
}

// Enter logs a user in at once, and returns an access token for the authentication service.
func (s *Server) Enter(user string) string {
	return s.pair(user, loginAudience)["access_token"].(string)
}

// account is whose a token is, where it is for Rucio or a storage element.
func (s *Server) account(token, element string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if g := s.grants[token]; g.access == token && g.audience == cmp.Or(element, "rucio") {
		return g.user
	}
	return ""
}

// guard wants a token for data management.
func (s *Server) guard(handle func(http.ResponseWriter, *http.Request) error) func(http.ResponseWriter, *http.Request) error {
	return func(w http.ResponseWriter, r *http.Request) error {
		token, _ := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
		s.mu.Lock()
		g := s.grants[token]
		s.mu.Unlock()
		switch {
		case token == "":
			return &failure{http.StatusForbidden, "Not authenticated"}
		case s.Accepts != nil && s.Accepts(token):
		case g.access != token:
			return &failure{http.StatusUnauthorized, "The token is not valid."}
		case g.audience != dataAudience:
			return &failure{http.StatusUnauthorized, "The token's audience is " + g.audience + ", and should be " + dataAudience}
		}
		return handle(w, r)
	}
}

func (s *Server) device(w http.ResponseWriter, _ *http.Request) error {
	s.mu.Lock()
	s.made++
	code := fmt.Sprintf("device-%d", s.made)
	s.asked[code] = 0
	s.mu.Unlock()
	return answer(w, http.StatusOK, map[string]any{
		"device_code": code, "user_code": "STAR-LING", "verification_uri": "https://iam.example.org/device", "expires_in": 600, "interval": 5,
	})
}

// token gives those of a login at the third question: people need time.
func (s *Server) token(w http.ResponseWriter, r *http.Request) error {
	s.mu.Lock()
	code := r.URL.Query().Get("device_code")
	asked, known := s.asked[code]
	s.asked[code] = asked + 1
	if known && asked == 2 {
		delete(s.asked, code)
	}
	s.mu.Unlock()
	if !known || asked < 2 {
		kind := map[bool]string{true: "authorization_pending", false: "expired_token"}[known]
		return &failure{http.StatusBadRequest, `Error getting token, response: {"error":"` + kind + `","error_description":""}`}
	}
	return answer(w, http.StatusOK, map[string]any{"token": s.pair(s.User, loginAudience)})
}

func (s *Server) exchange(w http.ResponseWriter, r *http.Request) error {
	g, err := s.granted(cmp.Or(r.URL.Query().Get("access_token"), r.URL.Query().Get("refresh_token")))
	if err != nil {
		return err
	}
	return answer(w, http.StatusOK, s.pair(g.user, r.PathValue("service")))
}

// refresh gives another pair, and voids the old one.
func (s *Server) refresh(w http.ResponseWriter, r *http.Request) error {
	token := r.URL.Query().Get("refresh_token")
	g, err := s.granted(token)
	if err != nil || g.refresh != token {
		return &failure{http.StatusUnauthorized, "The refresh token is not valid."}
	}
	s.mu.Lock()
	delete(s.grants, g.access)
	delete(s.grants, g.refresh)
	s.mu.Unlock()
	return answer(w, http.StatusOK, s.pair(g.user, g.audience))
}

func (s *Server) granted(token string) (grant, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	g, known := s.grants[token]
	if !known {
		return g, &failure{http.StatusUnauthorized, "The token is not valid."}
	}
	return g, nil
}
