package login

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/auth/issuer"
)

// A token that runs out must not cost an executor its work.
func TestAServiceRenewsItsTokensInTime(t *testing.T) {
	w := newWorld(t)
	given, down := 0, false
	w.intercept(func(to http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path != "/token" {
			return false
		}
		if down {
			to.WriteHeader(http.StatusBadGateway)
			return true
		}
		id, secret, _ := r.BasicAuth()
		assert.Equal(t, "lab-7:hidden", id+":"+secret)
		assert.Equal(t, "client_credentials compute https://broker.example.org", strings.Join([]string{r.PostFormValue("grant_type"), r.PostFormValue("scope"), r.PostFormValue("audience")}, " "))
		given++
		to.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(to, `{"access_token": "token-%d", "token_type": "Bearer", "expires_in": 3600}`, given)
		return true
	})
	text := fmt.Sprintf(`{"issuer": %q, "client_id": "lab-7", "client_secret": "hidden", "scope": "compute", "registration_client_uri": "x"}`, w.issuer.URL)
	require.True(t, IsService("\n"+text))
	s, err := ParseService(text)
	require.NoError(t, err)
	s.Audience = "https://broker.example.org"
	tokens := &ServiceTokens{Service: s, Caller: w.caller}
	token := func(want string) {
		t.Helper()
		got, err := tokens.Token(t.Context())
		require.NoError(t, err)
		assert.Equal(t, want, got)
	}
	token("token-1")
	w.advance(29 * time.Minute)
	token("token-1")
	w.advance(2 * time.Minute)
	token("token-2")
	down = true
	w.advance(50 * time.Minute)
	token("token-2")
	w.advance(11 * time.Minute)
	_, err = tokens.Token(t.Context())
	assert.ErrorContains(t, err, "get a token for client lab-7")
	down = false
	token("token-3")

	_, err = ParseService(`{"issuer": "https://iam.example.org", "client_secret": "hidden"}`)
	assert.EqualError(t, err, "client_id is missing; the required fields are issuer, client_id and client_secret")
	assert.False(t, IsService("eyJhbGciOi.x.y"))
}

// An issuer that hangs must not keep an executor from saying that it lives.
func TestNobodyWaitsForTheNextTokenWhileTheLastOneIsGood(t *testing.T) {
	w := newWorld(t)
	asked, answer, slow := make(chan struct{}), make(chan struct{}), false
	w.intercept(func(to http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path != "/token" {
			return false
		}
		if slow {
			close(asked)
			<-answer
		}
		to.Header().Set("Content-Type", "application/json")
		_, _ = to.Write([]byte(`{"access_token": "token", "token_type": "Bearer", "expires_in": 3600}`))
		return true
	})
	tokens := &ServiceTokens{Service: Service{Issuer: w.issuer.URL, Client: "lab-7", Secret: "hidden"}, Caller: w.caller}
	_, err := tokens.Token(t.Context())
	require.NoError(t, err)
	slow = true
	w.advance(31 * time.Minute)
	renewed := make(chan error)
	go func() {
		_, err := tokens.Token(t.Context())
		renewed <- err
	}()
	<-asked
	got, err := tokens.Token(t.Context())
	require.NoError(t, err)
	assert.Equal(t, "token", got)
	close(answer)
	assert.NoError(t, <-renewed)
}

// INDIGO IAM refuses a whole login for one scope that its client may not have.
func TestScopesForGroupsAreAskedForWhereTheyAreToBeHad(t *testing.T) {
	w := newWorld(t)
	found, err := w.caller.Discover(t.Context(), w.issuer.URL)
	require.NoError(t, err)
	var asked []string
	w.intercept(func(to http.ResponseWriter, r *http.Request) bool {
		scope := r.PostFormValue("scope")
		if asked = append(asked, scope); strings.Contains(scope, "groups") {
			to.Header().Set("Content-Type", "application/json")
			to.WriteHeader(http.StatusBadRequest)
			_, _ = to.Write([]byte(`{"error": "invalid_scope"}`))
			return true
		}
		return false
	})
	want := Want{Client: issuer.PublicClient, Scopes: []string{"openid"}, Optional: []string{"wlcg.groups", "eduperson_entitlement"}}
	found.Scopes = []string{"openid", "wlcg.groups"}
	_, err = found.Begin(t.Context(), want)
	require.NoError(t, err)
	assert.Equal(t, []string{"openid wlcg.groups", "openid"}, asked)
}
