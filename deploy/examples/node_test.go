package examples

import (
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/auth"
	"starling/cmd/starling/daemon"
	"starling/deploy/test/launch"
	"starling/federation/identity"
	"starling/node/config"
)

// patience bounds a test that hangs; no claim is made by it.
const patience = 2 * time.Minute

// node is a development node in this process, with no executor built in.
type node struct {
	t       *testing.T
	config  config.Config
	running *daemon.Node
	// token is the file with the executor's token, said what the executor has printed.
	token string
	said  func() string
}

// newNode starts a node for a test.
func newNode(t *testing.T) *node {
	t.Helper()
	address, release, err := launch.Reserve()
	require.NoError(t, err)
	t.Cleanup(release)
	n := &node{t: t, config: config.Default(true)}
	n.config.Name, n.config.Data, n.config.Executors = "lt", t.TempDir(), nil
	n.config.HTTP, n.config.URL = address, "http://"+address
	n.start()
	t.Cleanup(n.stop)
	return n
}

func (n *node) start() {
	n.t.Helper()
	running, err := daemon.Open(n.t.Context(), daemon.Options{Config: n.config, Version: "test", Log: slog.New(slog.DiscardHandler)})
	require.NoError(n.t, err)
	n.running = running
}

func (n *node) stop() { assert.NoError(n.t, n.running.Close()) }

// startTelescope starts the executor, and returns what kills it.
func (n *node) startTelescope() (kill func()) {
	n.t.Helper()
	issuer, err := auth.LoadIssuer(n.config.Data)
	require.NoError(n.t, err)
	token, err := issuer.Issue(auth.Grant{User: "robot", Roles: []identity.Role{identity.RoleExecutor}}, time.Now(), time.Hour)
	require.NoError(n.t, err)
	n.token = filepath.Join(n.t.TempDir(), "token")
	require.NoError(n.t, os.WriteFile(n.token, []byte(token+"\n"), 0o600))
	telescope := &launch.Process{
		Program: "python3", Arguments: []string{"executor.py", n.config.URL, n.token},
		Log: filepath.Join(n.t.TempDir(), "telescope.log"),
	}
	require.NoError(n.t, telescope.Start())
	n.said = telescope.Said
	n.t.Cleanup(func() {
		telescope.Kill()
		if n.t.Failed() {
			n.t.Logf("the telescope's log:\n%s", telescope.Said())
		}
	})
	n.eventually("the telescope has registered", func() bool {
		var list struct{ Executors []struct{ Name string } }
		n.get("/executors", &list)
		return len(list.Executors) == 1 && list.Executors[0].Name == "telescope"
	})
	return telescope.Kill
}

// ask sends a request; what is answered must be good.
func (n *node) ask(method, path, mediaType, body string, into any) {
	n.t.Helper()
	ctx, cancel := context.WithTimeout(n.t.Context(), patience)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, n.config.URL+path, strings.NewReader(body))
	require.NoError(n.t, err)
	r.Header.Set("Content-Type", mediaType)
	r.Header.Set("Accept", "application/json")
	transport := &http.Transport{DisableKeepAlives: true}
	answer, err := transport.RoundTrip(r) // a 303 has the document with it
	require.NoError(n.t, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	require.NoError(n.t, err)
	require.Less(n.t, answer.StatusCode, 400, "%s %s: %s", method, path, text)
	require.NoError(n.t, json.Unmarshal(text, into), "%s", text)
}

func (n *node) get(path string, into any) {
	n.t.Helper()
	n.ask("GET", path, "", "", into)
}

// accept asks for what a request in YAML says, and accepts the best offer.
func (n *node) accept(request string) (session string) {
	n.t.Helper()
	var set struct {
		Offers []struct{ Meta struct{ UUID string } }
	}
	n.ask("POST", "/requests", "application/yaml", request, &set)
	require.NotEmpty(n.t, set.Offers)
	session = set.Offers[0].Meta.UUID
	n.update(session, "ACCEPTED")
	return session
}

// update asks for a phase of a session.
func (n *node) update(session, phase string) {
	n.t.Helper()
	var answer any
	n.ask("POST", "/sessions/"+session, "application/json", `{"kind": "uri:enum-value-update", "path": "/phase", "value": "`+phase+`"}`, &answer)
}

// history is what a history entry says.
type history struct {
	HistoryRef, Phase, ExecutorName string
	Attempt                         int
	Exposures                       []struct {
		ID    string
		Files []struct{ Name, SHA256 string }
	}
	Resources []struct{ Name string }
	Failure   struct{ Message string }
}

func (h history) used() (names []string) {
	for _, r := range h.Resources {
		names = append(names, r.Name)
	}
	return names
}

// attempt waits until the last attempt at a session is as wanted.
func (n *node) attempt(session string, wanted func(history) bool) (h history) {
	n.t.Helper()
	n.eventually("the attempt is as wanted", func() bool {
		var list struct{ History []history }
		n.get("/history?session="+session, &list)
		if len(list.History) == 0 {
			return false
		}
		h = history{}
		n.get("/history/"+list.History[0].HistoryRef, &h)
		return wanted(h)
	})
	return h
}

// ending waits for the end of the only attempt at a session.
func (n *node) ending(session string) history {
	n.t.Helper()
	return n.attempt(session, func(h history) bool {
		return h.Phase == "COMPLETED" || h.Phase == "ABANDONED" || h.Phase == "FAILED"
	})
}

func (n *node) eventually(what string, condition func() bool) {
	n.t.Helper()
	for until := time.Now().Add(patience); time.Now().Before(until); time.Sleep(20 * time.Millisecond) {
		if condition() {
			return
		}
	}
	n.t.Fatalf("waited in vain until %s", what)
}
