package api

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"starling/api/auth"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/site"
	"starling/node/store"
)

// GET /tasks at a node that has a hundred thousand.
func BenchmarkPageOfTasks(b *testing.B) {
	issuer, err := auth.LoadIssuer(b.TempDir())
	require.NoError(b, err)
	tokens := map[string]string{}
	for name, grant := range map[string]auth.Grant{"user": {User: "alice"}, "operator": {User: "olive", Roles: []identity.Role{identity.RoleOperator}}} {
		tokens[name], err = issuer.Issue(grant, time.Now(), time.Hour)
		require.NoError(b, err)
	}
	var sessions *store.Store
	server, _ := benchServer(b, func(o *Options) {
		o.Authenticator = auth.Bearer{Verifier: auth.NewVerifier(time.Now, 0, issuer.Trusted()), Mapping: auth.NewMapping(auth.MappingOptions{Own: issuer.Name()})}
		o.Broker = BrokerOf(realBroker(b, b.TempDir(), func(o *site.Options) { sessions = o.Store }))
	})
	worker := despatch.Client{Base: "http://local", HTTP: &http.Client{Transport: server.Local(builtIn)}}
	_, err = worker.Register(b.Context(), despatch.Registration{
		Name: "simulator", Kinds: []string{ivoa.KindDockerContainer, ivoa.KindTask}, Capacity: despatch.Capacity{Cores: 8, Memory: 8, Storage: 8},
	})
	require.NoError(b, err)
	ask := func(who, method, path, body string) *httptest.ResponseRecorder {
		r := httptest.NewRequest(method, path, strings.NewReader(body))
		r.Header.Set("Authorization", "Bearer "+tokens[who])
		answer := httptest.NewRecorder()
		server.ServeHTTP(answer, r)
		require.Equal(b, http.StatusOK, answer.Code, answer.Body)
		return answer
	}
	ask("user", http.MethodPost, "/tasks", `{"name": "sort", "executors": [{"image": "alpine", "command": ["true"]}]}`)
	multiply(b, sessions, 100_000)
	for _, who := range []string{"user", "operator"} {
		for _, query := range []string{"", "view=BASIC", "view=FULL", "name_prefix=other"} {
			b.Run(who+"/"+query, func(b *testing.B) {
				for b.Loop() {
					ask(who, http.MethodGet, "/tasks?"+query, "")
				}
			})
		}
	}
}

// multiply copies the one session of a store, with its request.
func multiply(b *testing.B, sessions *store.Store, times int) {
	b.Helper()
	mint := identity.NewMint("kth", 0)
	require.NoError(b, sessions.Submit(func(tx *store.Tx) error {
		var one *store.Session
		if err := tx.LiveSessions(func(s *store.Session) error { one = s; return nil }); err != nil {
			return err
		}
		set, err := tx.OfferSet(one.OfferSet)
		if err != nil {
			return err
		}
		first := one.ID.Milliseconds() - int64(times)
		for i := range times {
			another, its := *one, *set
			another.ID, another.Phase, another.Attempt = mint.New(first+int64(i)), ivoa.SessionCompleted, store.Attempt{}
			another.OfferSet = another.ID
			its.ID = another.ID
			if err := errors.Join(tx.PutSession(&another), tx.PutOfferSet(&its)); err != nil {
				return err
			}
		}
		return nil
	}, nil).Wait())
}
