package api

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/sessions"
	"starling/node/problem"
)

// builtIn is the caller that cmd gives the executors inside the node.
var builtIn = identity.Caller{User: "kth", Roles: []identity.Role{identity.RoleExecutor, identity.RoleBuiltIn}}

// The protocol's own client, over the way that needs no port.
func TestTheDespatchProtocolRunsInProcess(t *testing.T) {
	w := newWorld(t)
	ctx := context.Background()
	client := despatch.Client{Base: "http://local", HTTP: &http.Client{Transport: w.server.Local(builtIn)}}

	registered, err := client.Register(ctx, despatch.Registration{Name: "lt-1", Kinds: []string{"a"}})
	require.NoError(t, err)
	assert.Equal(t, workerID.String(), registered.UUID)
	assert.True(t, w.broker.caller.Has(identity.RoleBuiltIn))

	work, _, err := client.Despatch(ctx, registered.UUID, 1500*time.Millisecond)
	require.NoError(t, err)
	assert.EqualValues(t, 7, work.Fence)
	assert.Equal(t, testBase+on(""), work.Session.URL)
	assert.Equal(t, 1500*time.Millisecond, w.broker.wait)

	answer, err := client.Update(ctx, work.HistoryRef, despatch.Updates{Fence: 7, Updates: []despatch.Update{{Key: "k1", Type: despatch.Heartbeat, Time: noonUTC}}}, time.Second)
	require.NoError(t, err)
	assert.Equal(t, 1, answer.Accepted)
	assert.Equal(t, despatch.StopCancelled, answer.Stop.Reason)

	code := 0
	require.NoError(t, client.Complete(ctx, work.HistoryRef, despatch.Completion{Fence: 7, Key: "k9", Outcome: despatch.Completed, ExitCode: &code,
		Resources: []despatch.Resource{{Name: "total-time", Amount: "612.5", Unit: "s"}}}))
	assert.Equal(t, despatch.Decimal("612.5"), w.broker.done.Resources[0].Amount)

	w.broker.idle = true
	work, reasons, err := client.Despatch(ctx, registered.UUID, 0)
	require.NoError(t, err)
	assert.Nil(t, work)
	assert.Equal(t, despatch.Reasons{despatch.ReasonNotYet: 3, despatch.ReasonTooLarge: 1}, reasons)
}

// A file is sent in pieces, under the name that it is listed by, however odd.
func TestAFileIsSentToWhereItBelongs(t *testing.T) {
	w := newWorld(t)
	client := despatch.Client{Base: "http://local", HTTP: &http.Client{Transport: w.server.Local(builtIn)}}
	for _, name := range []string{"a", "out put/100%.fits", "ä?#&/b+c"} {
		piece := despatch.Piece{Name: name, Role: despatch.RoleOutput, Offset: 3, Bytes: 9, SHA256: strings.Repeat("0a", 32)}
		received, err := client.Send(context.Background(), attemptID.String(), 7, piece, strings.NewReader("text"), 4)
		require.NoError(t, err)
		assert.EqualValues(t, 7, received.Bytes)
		assert.Equal(t, piece, w.broker.piece)
		assert.EqualValues(t, 7, w.broker.fence)
		assert.Equal(t, "text", w.broker.sent)
	}
	path := "/history/" + attemptID.String() + "/files/"
	for _, bad := range []string{"", "../x", "a?fence=x", "a?fence=-1", "a?offset=1e3", "a?size=3", "a?role=%00"} {
		assert.Equal(t, http.StatusBadRequest, w.do(call{method: http.MethodPut, path: path + bad, body: "text"}).StatusCode, bad)
	}
}

// Newer executors may register what this node doesn't know; who has misspelt it is told.
func TestWhatACapacityHasThatIsUnknownIsNamed(t *testing.T) {
	w := newWorld(t)
	answer := w.post("/executors", `{"name":"lt-1","later":1,"capacity":{"core":2,"memory":4,"qubits":{"of":7}}}`)
	assert.Equal(t, http.StatusCreated, answer.StatusCode)
	assert.Equal(t, []any{
		`this node knows no "core" in a capacity, and ignores it; did you mean cores?`, `this node knows no "qubits" in a capacity, and ignores it`,
	}, object(t, answer)["messages"])
	assert.NotContains(t, object(t, w.post("/executors", `{"name":"lt-1","capacity":{"cores":2,"memory":4,"storage":1,"gpus":0}}`)), "messages")
}

func TestRegisteringIs201OnceThen200(t *testing.T) {
	w := newWorld(t)
	assert.Equal(t, http.StatusCreated, w.post("/executors", `{"name":"lt-1"}`).StatusCode)
	assert.Equal(t, http.StatusOK, w.post("/executors", `{"name":"lt-1"}`).StatusCode)
}

func TestRefusalsReachTheProtocolsClient(t *testing.T) {
	w := newWorld(t)
	w.broker.err = &problem.Problem{Code: problem.CodeConflict, Detail: "the fence is 8"}
	client := despatch.Client{Base: "http://local", HTTP: &http.Client{Transport: w.server.Local(builtIn)}}
	_, err := client.Update(context.Background(), attemptID.String(), despatch.Updates{}, 0)
	var problem *despatch.Problem
	require.ErrorAs(t, err, &problem)
	assert.Equal(t, http.StatusConflict, problem.Status)
	assert.True(t, problem.Refused())
	assert.Equal(t, "the fence is 8", problem.Detail)
}

func TestWaitsAreBounded(t *testing.T) {
	w := newWorld(t, func(o *Options) { o.Limits.Wait = 2 * time.Second })
	for wait, want := range map[string]time.Duration{"": 0, "0": 0, "1500ms": 1500 * time.Millisecond, "1": time.Second, "9h": 2 * time.Second} {
		w.post("/executors/"+workerID.String()+"/despatch?wait="+wait, "")
		assert.Equal(t, want, w.broker.wait, wait)
	}
}

// A poll that waits ends when its client leaves, and when the server stops.
func TestPollsEndWithTheirClientAndWithTheServer(t *testing.T) {
	w := newWorld(t)
	transport := w.server.Local(builtIn)
	poll := func(ctx context.Context) <-chan error {
		done := make(chan error, 1)
		w.change(func(f *fake) { f.waiting = make(chan struct{}) })
		waiting := w.broker.waiting
		go func() {
			_, _, err := (&despatch.Client{Base: "http://x", HTTP: &http.Client{Transport: transport}}).Despatch(ctx, workerID.String(), 30*time.Second)
			done <- err
		}()
		<-waiting
		return done
	}
	ctx, cancel := context.WithCancel(context.Background())
	left := poll(ctx)
	cancel()
	assert.ErrorIs(t, <-left, context.Canceled)

	stopped := poll(context.Background())
	w.server.EndStreams()
	var problem *despatch.Problem
	require.ErrorAs(t, <-stopped, &problem)
	assert.Equal(t, http.StatusServiceUnavailable, problem.Status)
	assert.False(t, problem.Refused(), "so the executor tries again")
}

// Also where it has sent a body that nobody asked for.
func TestAPollEndsWhenItsConnectionBreaks(t *testing.T) {
	w := newWorld(t)
	w.broker.waiting = make(chan struct{})
	waiting := w.broker.waiting
	server := w.serve()
	ctx, cancel := context.WithCancel(context.Background())
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, server.URL+"/executors/"+workerID.String()+"/despatch?wait=30s", strings.NewReader("{}"))
	require.NoError(t, err)
	r.Header.Set("Authorization", "Bearer alice")
	gone := make(chan error, 1)
	go func() {
		_, err := server.Client().Do(r)
		gone <- err
	}()
	<-waiting
	cancel()
	assert.ErrorIs(t, <-gone, context.Canceled)
	eventually(t, func() bool { return gauge(t, w) == 0 })
}

func TestALongPollOutlivesTheTimeouts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, func(o *Options) { o.Limits.Wait = time.Hour })
		release := make(chan struct{})
		w.server.Broker = &slowDespatch{fake: w.broker, release: release}
		time.AfterFunc(3*writeTimeout, func() { close(release) })
		resp := askLong(t, w.server, http.MethodPost, "/executors/"+workerID.String()+"/despatch?wait=1h")
		assert.Equal(t, http.StatusNoContent, resp.StatusCode)
	})
}

// slowDespatch answers when it is released.
type slowDespatch struct {
	*fake
	release chan struct{}
}

func (s *slowDespatch) Despatch(ctx context.Context, _ identity.Caller, _ identity.UUID, _ time.Duration) (*despatch.Despatch, despatch.Reasons, error) {
	select {
	case <-s.release:
		return nil, nil, nil
	case <-ctx.Done():
		return nil, nil, ctx.Err()
	}
}

func TestLocalRequestsReachTheWholeAPI(t *testing.T) {
	w := newWorld(t)
	client := &http.Client{Transport: w.server.Local(identity.Caller{User: "kth", Roles: []identity.Role{identity.RoleOperator}})}
	resp, err := client.Get("http://anything/metrics")
	require.NoError(t, err)
	assert.Equal(t, http.StatusOK, resp.StatusCode)
	resp.Body.Close()

	w.broker.throw = "a fault"
	resp, err = client.Get("http://anything/sessions")
	require.NoError(t, err)
	wantProblem(t, resp, http.StatusInternalServerError)
}

func TestSessionListsPassTheirFilters(t *testing.T) {
	w := newWorld(t)
	w.broker.next = "c2/+="
	list := object(t, w.get("/sessions?phase=running,WAITING&phase=FAILED&owner=bob&name=n&since=2026-11-22T13:00:00%2B01:00&until=2026-11-23T00:00:00Z&limit=5000&cursor=c1"))
	assert.Equal(t, sessions.SessionFilter{
		Phases: []ivoa.SessionPhase{ivoa.SessionRunning, ivoa.SessionWaiting, ivoa.SessionFailed},
		Owner:  "bob", Name: "n", Since: noonUTC, Until: noonUTC.Add(12 * time.Hour),
	}, w.broker.filter)
	assert.Equal(t, "c1", w.broker.cursor)
	assert.Equal(t, 1000, w.broker.limit)

	assert.NotContains(t, list, "messages")

	next := list["next"].(string)
	assert.Regexp(t, "^/sessions\\?", next)
	filter := w.broker.filter
	w.broker.next = ""
	last := object(t, w.get(next))
	assert.Equal(t, filter, w.broker.filter, "the next page has the same filters")
	assert.Equal(t, "c2/+=", w.broker.cursor)
	assert.NotContains(t, last, "next")

	w.broker.missing = []ivoa.Message{ivoa.NewMessage(noonUTC, ivoa.LevelWarn, "urn:x", "{site} is away", "site", "b")}
	missing := object(t, w.get("/sessions?here=true"))["messages"].([]any)
	assert.Equal(t, "b is away", missing[0].(map[string]any)["message"])
	assert.Equal(t, sessions.SessionFilter{Here: true}, w.broker.filter)
	resp := w.do(call{path: "/sessions", header: map[string]string{"Accept": "application/xml"}})
	text, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	assert.Contains(t, string(text), "b is away")
}

func TestRecordListsPassTheirFilters(t *testing.T) {
	w := newWorld(t)
	w.get("/history?phase=failed&user=bob&session=" + sessionID.String() + "&since=2026-11-22T12:00:00Z&limit=7")
	assert.Equal(t, accounting.HistoryFilter{
		User: "bob", Phase: accounting.Failed, Session: accounting.SessionID(sessionID.String()), Since: accounting.At(noonUTC),
	}, w.broker.history)
	assert.Equal(t, 7, w.broker.limit)
}

func TestStatementIsTheCallersOwnUnlessAnotherIsNamed(t *testing.T) {
	w := newWorld(t, func(o *Options) { o.Now = func() time.Time { return noonUTC } })
	w.get("/statements")
	assert.Equal(t, accounting.StatementFilter{Owner: accounting.User("alice")}, w.broker.owner, "the node chooses the period")
	w.get("/statements?owner=proposal:p1&period=2025A")
	assert.Equal(t, accounting.StatementFilter{Owner: accounting.Proposal("p1"), Period: "2025A"}, w.broker.owner)
	w.get("/statements?owner=bob")
	assert.Equal(t, accounting.User("bob"), w.broker.owner.Owner)
	w.broker.next = "c2"
	assert.Equal(t, "/statements?cursor=c2&owner=bob", object(t, w.get("/statements?owner=bob"))["next"])
}

func TestAPollSaysWhatIsHeldAndHearsWhatIsNot(t *testing.T) {
	w := newWorld(t)
	w.broker.idle, w.broker.unwanted = true, []string{attemptID.String(), "x"}
	path := "/executors/" + workerID.String() + "/despatch"
	resp := w.post(path+"?wait=20s", `{"holding": ["x"]}`)
	assert.Equal(t, http.StatusNoContent, resp.StatusCode)
	assert.Equal(t, attemptID.String()+", x", resp.Header.Get(despatch.UnwantedHeader))
	assert.Equal(t, []string{"x"}, w.broker.holding)
	assert.Equal(t, time.Second, w.broker.wait, "it is told soon")
	wantProblem(t, w.post(path, `{"holding": "x"}`), http.StatusBadRequest)
	w.broker.holding = nil
	for _, body := range []string{"", "null", "{}", "anything"} { // as it was never read before
		assert.Equal(t, http.StatusNoContent, w.post(path, body).StatusCode)
		assert.Nil(t, w.broker.holding)
	}
}

func TestABodyOfTheWrongTypeSaysWhatIsWanted(t *testing.T) {
	w := newWorld(t)
	updates := "/history/" + attemptID.String() + "/updates"
	for _, c := range []struct{ path, body, field, want string }{
		{"/executors", `{"kinds": "process"}`, "/kinds", "want a list: [...]"},
		{"/executors", `{"capacity": {"cores": "2"}}`, "/capacity/cores", "want a whole number, without quotes"},
		{"/executors", `{"capacity": 2}`, "/capacity", "want an object: {...}"},
		{"/executors", `{"name": 2}`, "/name", "want a text, in quotes"},
		{"/executors", `{"simulated": "no"}`, "/simulated", "want true or false"},
		{updates, `{"fence": "1"}`, "/fence", "want a whole number, without quotes"},
		{updates, `{"fence": 1, "updates": [{"time": "today"}]}`, "/updates/0/time", "want a time, as 2026-12-01T12:00:00Z is"},
	} {
		p := wantProblem(t, w.post(c.path, c.body), http.StatusBadRequest)
		assert.Equal(t, []any{c.field, c.want}, []any{p["field"], p["detail"]}, c.body)
	}
}
