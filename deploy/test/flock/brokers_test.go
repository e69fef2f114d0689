package flock

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/conformance"
	"starling/api/ivoa"
	"starling/node/config"
	"starling/node/foreign/foreigntest"
)

func secretFile(t *testing.T, secret string) string {
	file := filepath.Join(t.TempDir(), "secret")
	require.NoError(t, os.WriteFile(file, []byte(secret), 0o600))
	return file
}

// attemptsOf waits until the history has the end of a session, and returns its attempts.
func (n *node) attemptsOf(u user, id string) (attempts []struct{ Phase, Node, ExecutorName string }) {
	eventually(n.t, "the end on record", func() bool {
		var history struct {
			History []struct{ Phase, Node, ExecutorName string }
		}
		n.get(u, "/history?session="+id, &history)
		attempts = history.History
		return len(attempts) > 0 && (terminal(attempts[0].Phase) || attempts[0].Phase == "ABANDONED")
	})
	return attempts
}

// In real time: a node calls other brokers through real sockets.
func TestBrokersOfOtherMakes(t *testing.T) {
	t.Parallel()
	server := httptest.NewUnstartedServer(nil)
	reference := foreigntest.New("http://" + server.Listener.Addr().String())
	reference.Token, reference.Price, server.Config.Handler = "the-nodes-own", 2, reference
	reference.October = true
	server.Start()
	t.Cleanup(server.Close)
	issuer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if client, secret, _ := r.BasicAuth(); client != "a" || secret != "s3cret" || r.FormValue("grant_type") != "client_credentials" {
			http.Error(w, `{"error": "invalid_client"}`, http.StatusUnauthorized)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write([]byte(`{"access_token": "the-nodes-own", "token_type": "Bearer", "expires_in": 3600}`))
	}))
	t.Cleanup(issuer.Close)

	outsider := newLoopbackFlock(t, 1, func(_ int, c *config.Config) {
		c.Tariff.Rates = map[string]config.Rate{"core-seconds": {Price: "1", Energy: "1", Carbon: "1"}}
	}).nodes[0]
	customer := user{name: "starling"}
	f := newFlock(t, 2, func(i int, c *config.Config) {
		if i == 0 {
			c.Placement.Offers = 32
			c.Brokers = []config.Broker{
				{Name: "reference", URL: reference.URL, TokenURL: issuer.URL, ClientID: "a", SecretFile: secretFile(t, "s3cret")},
				{Name: "outsider", URL: outsider.config.URL, TokenFile: secretFile(t, outsider.token(customer))},
			}
		}
	})
	a, b := f.nodes[0], f.nodes[1]
	sessionsAtOutsider := func(phase string) []session {
		var list struct{ Sessions []session }
		outsider.get(customer, "/sessions?phase="+phase, &list)
		return list.Sessions
	}

	t.Run("a Starling that is no member runs a session, which another node accepts and watches", func(t *testing.T) {
		set := a.ask(alice, work{seconds: 0.1})
		require.NotEmpty(t, set.from("outsider"), set.said())
		assert.Contains(t, set.said(), "reference offers nothing: DockerContainer - image digest is required")
		s := b.accept(alice, set.from("outsider")[0].id())
		f.await(b, alice, s.id(), "COMPLETED")
		assert.NotContains(t, string(b.do(alice, "GET", "/sessions/"+s.id(), nil).body), outsider.config.HTTP)
		assert.Equal(t, http.StatusNotFound, b.do(bob, "GET", "/sessions/"+s.id(), nil).status)
		assert.Equal(t, []struct{ Phase, Node, ExecutorName string }{{"COMPLETED", "a", "broker:outsider"}}, b.attemptsOf(alice, s.id()))
		assert.Len(t, sessionsAtOutsider("COMPLETED"), 1)

		// A refused update is a problem document only for clients that ask for one.
		update := object{"kind": ivoa.KindEnumValueUpdate, "path": "phase", "value": "REJECTED"}
		for accept, member := range map[string]string{"*/*": `"phase":"COMPLETED"`, "application/json, application/problem+json": `"status":409`} {
			refused := b.do(alice, "POST", "/sessions/"+s.id(), update, "Accept", accept)
			assert.Equal(t, http.StatusConflict, refused.status)
			assert.Contains(t, string(refused.body), member)
		}
	})

	t.Run("it outlives a kill, and is cancelled there", func(t *testing.T) {
		s := a.accept(alice, a.ask(alice, work{seconds: 250}, "Starling-Site", "outsider").Offers[0].id())
		a.kill()
		a.up()
		f.acquainted()
		f.await(b, alice, s.id(), "RUNNING")
		eventually(t, "the cancel", func() bool { return b.update(alice, s.id(), "CANCELLED").status == http.StatusOK })
		eventually(t, "the cancel there", func() bool { return len(sessionsAtOutsider("CANCELLED")) == 1 })
		assert.Equal(t, []struct{ Phase, Node, ExecutorName string }{{"ABANDONED", "a", "broker:outsider"}}, b.attemptsOf(alice, s.id()))
	})

	t.Run("its carbon is what it quotes itself", func(t *testing.T) {
		carbon := func(n *node, u user, header ...string) float64 {
			var set ivoa.OfferSet
			_, err := ivoa.Decode(ivoa.JSON, n.do(u, "POST", "/requests", work{}.request(), header...).body, ivoa.DefaultLimits(), &set)
			require.NoError(t, err)
			require.NotEmpty(t, set.Offers)
			costs := set.Offers[0].Costs
			at := slices.IndexFunc(costs, func(c ivoa.CostItem) bool { return c.Cost().Type == ivoa.CostCarbon })
			require.NotEqual(t, -1, at)
			return *costs[at].(*ivoa.FloatCost).Max
		}
		assert.InEpsilon(t, carbon(outsider, customer), carbon(a, alice, "Starling-Site", "outsider"), 0.01)
	})

	t.Run("the nodes list them", func(t *testing.T) {
		listed := string(a.do(alice, "GET", "/federation/nodes", nil).body)
		assert.Contains(t, listed, `"name":"reference"`)
		assert.Contains(t, listed, `"broker":{"via":"a"`)
	})

	t.Run("the reference gets the node's token, and no user's", func(t *testing.T) {
		request := work{}.request()
		executable := request["executable"].(object)
		executable["image"].(object)["digest"], executable["labels"] = "sha256:"+strings.Repeat("a", 64), object{"run": "7"}
		request["data"] = list{object{"kind": "simple-data", "meta": object{"name": "table"}, "location": "https://data.example.org/table.vot"}}
		request["compute"].(object)["volumes"] = list{object{"kind": "simple-volume-mount", "resource": "table", "path": "/input", "mode": "READONLY"}}
		answer := a.do(alice, "POST", "/direct", request, "Starling-Site", "reference")
		require.Equal(t, http.StatusSeeOther, answer.status, "%s", answer.body)
		var s session
		answer.into(t, &s)
		eventually(t, "the acceptance", func() bool { return len(reference.Accepted()) == 1 })
		reference.SetPhase(reference.Accepted()[0], "COMPLETED", "42 rows\n")
		f.await(b, alice, s.id(), "COMPLETED")
		assert.Equal(t, "42 rows\n", string(b.do(alice, "GET", "/sessions/"+s.id()+"/stdout", nil).body))
		for _, call := range reference.Calls() {
			assert.Equal(t, "Bearer the-nodes-own", call.Header.Get("Authorization"))
			assert.NotContains(t, string(call.Body), "alice")
		}
	})

	t.Run("conform", func(t *testing.T) {
		var documents []conformance.Document
		for _, call := range reference.Calls() {
			op := call.Method + " " + call.Path
			if strings.HasPrefix(call.Path, "/sessions/") {
				op = call.Method + " /sessions/ca1c0915-0000-4000-8000-000000000001" // one run of the tool for all
			}
			if len(call.Body) > 0 {
				documents = append(documents, conformance.Document{Name: "the request of " + op, Op: op, Request: true, Strict: true, Body: call.Body})
			}
			if strings.HasPrefix(string(call.Answer), "{") {
				documents = append(documents, conformance.Document{Name: "the answer to " + op, Op: op, Status: call.Status, Location: call.Location, Strict: true, Body: call.Answer})
			}
		}
		conformance.New(t).Check(t, documents...)
	})
}
