package node

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/auth/exchange"
	"starling/api/auth/issuer"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/consensus/consensustest"
	"starling/federation/identity"
	"starling/node/credentials"
	"starling/node/site"
)

// inProcess sends requests to a handler.
type inProcess struct{ http.Handler }

func (h inProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r.Clone(r.Context()))
	return w.Result(), nil
}

// imitating is a world like that of tokened, with `starling issuer`. It also returns alice with her login.
func imitating(t *testing.T, o issuer.Options) (*world, identity.Caller) {
	o.Dir, o.URL, o.Now = consensustest.Dir(t), iamURL, time.Now
	if o.Clients == nil {
		o.Clients = []issuer.Client{{ID: "node", Secret: "secret"}}
	}
	o.Clients = append(o.Clients, issuer.Client{ID: "storm"})
	server, err := issuer.New(o)
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, server.Close()) })
	keys, err := issuer.OpenDirectory(o.Dir, time.Now)
	require.NoError(t, err)
	token, err := keys.Issue(issuer.Grant{User: "alice", Groups: []string{"ska"}, Audience: []string{"node"}, Client: issuer.PublicClient}, time.Hour)
	require.NoError(t, err)
	keeper, err := credentials.Open(credentials.Options{
		Dir:     consensustest.Dir(t),
		Sources: []credentials.Source{{URL: stormURL, Issuer: iamURL, Audience: "storm", Scope: "storage.read:/"}},
		Issuers: map[string]credentials.Issuer{iamURL: exchange.New(exchange.Options{
			Issuer: iamURL, ClientID: "node", HTTP: &http.Client{Transport: inProcess{server}},
			Secret: func() (identity.Secret, error) { return identity.NewSecret("secret"), nil },
			Endpoint: func(context.Context) (exchange.Endpoint, error) {
				return exchange.Endpoint{URL: iamURL + "/token"}, nil
			},
		})},
	})
	require.NoError(t, err)
	w := newWorld(t, func(o *site.Options) { o.Credentials = keeper })
	w.lendTokens(append(slices.Clip(testKinds), despatch.KindDataToken))
	caller := withToken(alice)
	caller.Token = identity.NewSecret(token)
	return w, caller
}

func toldTo(s *ivoa.Session) string { return strings.Join(allSaid(s), "\n") }

func TestPromise21AJobIsToldOfTheEndOfIAMsRefreshToken(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, caller := imitating(t, issuer.Options{Imitate: issuer.IAM, SessionMax: time.Hour})
		end := ivoa.FormatInstant(time.Now().Add(time.Hour))
		assert.NotRegexp(t, "token|login", toldTo(w.accepted(caller, readingIn(10*time.Minute, "PT1M"))))
		late := w.accepted(caller, readingIn(2*time.Hour, "PT1H"))
		assert.Regexp(t, "may last longer than its tokens.*"+end, toldTo(late))
		assert.NotContains(t, toldTo(late), "login", "the token doesn't depend on it")
		long := reading(fitsURL)
		array("1-1000%1")(long)
		assert.Contains(t, toldTo(w.submitted(caller, long)), "may last longer than its tokens")
		for executions, outlasts := range map[int64]bool{2: false, 9: true} {
			series := readingIn(20*time.Minute, "PT9H")
			timed(monitor("PT10M", "PT1M", executions))(series)
			assert.Equal(t, outlasts, strings.Contains(toldTo(w.accepted(caller, series)), "may last longer"), executions)
		}
		time.Sleep(90 * time.Minute)
		assert.Equal(t, 1, strings.Count(toldTo(w.session(late)), "can't be renewed any more"))
	})
}

func TestPromise21AJobOutlastsIAMsRefreshTokenIfThatIsReplaced(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, caller := imitating(t, issuer.Options{Imitate: issuer.IAM, SessionMax: time.Hour, Clients: []issuer.Client{{ID: "node", Secret: "secret", Rotates: true}}})
		late := w.accepted(caller, readingIn(5*time.Hour, "PT1H"))
		time.Sleep(5 * time.Hour)
		assert.NotContains(t, toldTo(w.session(late)), "can't be renewed")
		assert.NotEmpty(t, w.takeWork().Sequence[0].Stage.Authorization)
	})
}

func TestPromise26AJobWaitsUntilItsUserHasSignedIAMsPolicy(t *testing.T) {
	inTime(t, func(t *testing.T) {
		var lapsed atomic.Bool
		w, caller := imitating(t, issuer.Options{Imitate: issuer.IAM, MustSign: func(string) bool { return lapsed.Load() }})
		s := w.accepted(caller, reading(fitsURL))
		lapsed.Store(true)
		_, err := w.update(caller, w.offer(caller, reading(fitsURL)), ivoa.SessionAccepted)
		assert.ErrorContains(t, err, "sign the usage policy at "+iamURL)

		d, _, err := w.Dispatch.Despatch(t.Context(), builtIn, w.executor, 20*time.Second)
		require.NoError(t, err)
		require.Nil(t, d)
		assert.Contains(t, toldTo(w.session(s)), "sign the usage policy at "+iamURL)
		require.Equal(t, ivoa.SessionWaiting, w.session(s).Phase)
		lapsed.Store(false)
		time.Sleep(time.Minute)
		assert.NotNil(t, w.takeWork().Sequence[0].Stage.Authorization)
	})
}

func forbidsStorage(_, scope string) bool { return strings.HasPrefix(scope, "storage.") }

func TestPromise21AJobIsRefusedIfIAMDropsItsScope(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, caller := imitating(t, issuer.Options{Imitate: issuer.IAM, Forbids: forbidsStorage})
		_, err := w.update(caller, w.offer(caller, reading(fitsURL)), ivoa.SessionAccepted)
		assert.ErrorContains(t, err, `doesn't grant you the scope "storage.read:/"`)
	})
}

// Storage may decide by groups, which Keycloak's tokens have.
func TestPromise13AJobIsOnlyWarnedIfATokenWithGroupsLacksItsScope(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w, caller := imitating(t, issuer.Options{Imitate: issuer.Keycloak, Forbids: forbidsStorage})
		assert.Contains(t, toldTo(w.accepted(caller, reading(fitsURL))), `doesn't grant you the scope "storage.read:/"`)
		assert.NotNil(t, w.takeWork().Sequence[0].Stage.Authorization)
	})
}
