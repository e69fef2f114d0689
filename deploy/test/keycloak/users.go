package keycloak

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"html"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// AddUser adds a member of groups, such as proposals/P-7.
func (s *Server) AddUser(t *testing.T, name string, groups ...string) {
	s.adding.Lock()
	defer s.adding.Unlock()
	for _, group := range groups {
		s.addGroup(t, group)
	}
	s.Admin(t, http.MethodPost, "/users", Members{
		"username": name, "enabled": true, "groups": groups, "credentials": []Members{{"type": "password", "value": Password}},
		"firstName": name, "lastName": "Astronomer", "email": rand.Text() + "@example.org", "emailVerified": true,
	}, nil)
}

func (s *Server) addGroup(t *testing.T, path string) {
	siblings := "/groups"
	for name := range strings.SplitSeq(path, "/") {
		var found []struct{ ID string }
		s.Admin(t, http.MethodGet, siblings+"?exact=true&search="+name, nil, &found)
		if len(found) == 0 {
			s.Admin(t, http.MethodPost, siblings, Members{"name": name}, nil)
			s.Admin(t, http.MethodGet, siblings+"?exact=true&search="+name, nil, &found)
		}
		siblings = "/groups/" + found[0].ID + "/children"
	}
}

// Confirm has a user enter the code of a device flow in a new browser, log in and consent.
func (s *Server) Confirm(t *testing.T, code, user string) {
	browser := *s.HTTP
	browser.Jar, _ = cookiejar.New(nil) // which never fails
	page, err := browser.Get(s.Issuer + "/device?user_code=" + code)
	for _, form := range []url.Values{{"username": {user}, "password": {Password}}, {"accept": {"Yes"}}} {
		text := read(t, page, err)
		action := regexp.MustCompile(`<form[^>]* action="([^"]+)"`).FindSubmatch(text)
		require.NotNil(t, action, "no form in %s", text)
		page, err = browser.PostForm(s.url+strings.TrimPrefix(html.UnescapeString(string(action[1])), s.url), form)
	}
	require.Contains(t, string(read(t, page, err)), "Device Login Successful")
}

// LogIn returns the access token of a new login.
func (s *Server) LogIn(t *testing.T, user string, scope ...string) string {
	verifier := rand.Text() + rand.Text()
	challenge := sha256.Sum256([]byte(verifier))
	device := s.post(t, s.Issuer+"/protocol/openid-connect/auth/device", url.Values{
		"client_id": {"starling"}, "scope": {strings.Join(append(scope, "openid"), " ")},
		"code_challenge": {base64.RawURLEncoding.EncodeToString(challenge[:])}, "code_challenge_method": {"S256"},
	})
	s.Confirm(t, device["user_code"].(string), user)
	return s.post(t, s.Issuer+"/protocol/openid-connect/token", url.Values{
		"grant_type": {"urn:ietf:params:oauth:grant-type:device_code"}, "client_id": {"starling"},
		"device_code": {device["device_code"].(string)}, "code_verifier": {verifier},
	})["access_token"].(string)
}
