package program

import (
	"bytes"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
	"starling/federation/tracing/otlp/otlptest"
)

// remote is an executor in a process of its own, which shares no directory with
// its node.
type remote struct {
	*launch.Process
	n    *Node
	data string
}

// remote makes an executor that reaches the node by a URL. The lease is so long that no
// machine is slow enough to lose it.
func (n *Node) remote(url string, flags ...string) *remote {
	n.t.Helper()
	data := filepath.Join(n.t.TempDir(), "remote")
	usual := []string{"executor", "--node", url, "--backend", "process", "--name", "remote", "--data", data, "--capacity", capacity, "--lease", "30m"}
	r := &remote{n: n, data: data, Process: &launch.Process{
		Program: binary, Arguments: append(usual, flags...), Log: data + ".log", Env: []string{"STARLING_TOKEN=" + n.token("robot", "executor")},
	}}
	n.t.Cleanup(r.autopsy)
	return r
}

// start starts the executor and waits until the node has taken it.
func (r *remote) start() {
	r.n.t.Helper()
	registered := func() int { return strings.Count(r.Said(), "msg=registered ") }
	before := registered()
	require.NoError(r.n.t, r.Start())
	eventually(r.n.t, "the executor to be registered", func() bool { return registered() > before || !r.Alive() })
	require.True(r.n.t, r.Alive(), "the executor has ended; it said:\n%s", r.Said())
}

// autopsy ends the executor, and holds for every test: it stops when it is told
// to, and has logged no panic.
func (r *remote) autopsy() {
	t := r.n.t
	if r.Alive() {
		assert.NoError(t, r.Stop(patience))
	}
	for _, bad := range []string{"panic", "fatal error"} {
		assert.NotContains(t, r.Said(), bad)
	}
	for _, p := range processesOf(r.data) {
		if !strings.Contains(p.command, "shim") {
			t.Errorf("left running: %d %s", p.pid, p.command)
		}
		kill(t, p.pid)
	}
	if t.Failed() {
		t.Logf("the executor's log:\n%s", last(r.Said(), 200))
	}
}

// printed is what a session has printed so far.
func (n *Node) printed(id string) string {
	n.t.Helper()
	a := n.do("GET", "/sessions/"+id+"/stdout", nil)
	require.Equal(n.t, http.StatusOK, a.Status, "%s", a.Body)
	return string(a.Body)
}

// talking is a gate's program that prints a line first.
func (g *gate) talking() []string {
	program := g.program()
	program[2] = "echo hello; mkdir -p 'a b'; echo 1 > 'a b/c.txt'; " + program[2]
	return program
}

// Promises 2 and 3: a session on another machine outlives kill -9 of its executor and of
// its node, SIGTERM of the executor, and a line that is cut while it ends; no report is
// lost, and none doubled. What it prints is read at the node while it runs, and so is
// what it has written, after the end.
func TestPromise3RemoteWorkIsRecordedOnceWhoeverIsKilled(t *testing.T) {
	t.Parallel()
	n, g := start(t, "--executors", ""), newGate(t)
	l := newLine(t, n.Address)
	r := n.remote("http://" + l.address())
	r.start()
	id := n.accept(work{command: g.talking()})
	g.began(1)
	n.await(id, "RUNNING")
	eventually(t, "its output to arrive", func() bool { return n.printed(id) == "hello\n" })
	r.Kill()
	assert.Equal(t, 1, g.waiting(), "the program goes on")
	r.start()
	n.Restart()
	require.NoError(t, r.Stop(patience))
	assert.Equal(t, 1, g.waiting(), "the program goes on")
	r.start()
	l.cut()
	g.Open()
	eventually(t, "the program to end", func() bool { return g.waiting() == 0 })
	eventually(t, "the executor to notice", func() bool { return l.refused() >= 3 })
	l.mend()
	a := n.ranOnce(id, "COMPLETED")
	assert.Equal(t, 1, a.Attempt)
	assert.Equal(t, 1, g.count("began"), "how often the program began")
	assert.Equal(t, 1, g.count("ended"), "how often the program ended")
	assert.Equal(t, "hello\n", n.printed(id))
	assert.Equal(t, "done\n", n.file(id, "result.txt"))
	assert.Equal(t, "1\n", n.file(id, "a%20b/c.txt"))
}

// Promise 7, from afar. An executor that finishes takes no more, and ends when its work is
// done; before that it has sent its part of the trace by itself.
func TestPromise7ARemoteExecutorStopsWhatIsCancelledAndFinishesTheRest(t *testing.T) {
	t.Parallel()
	collector := otlptest.NewCollector(t)
	n := start(t, "--executors", "", "--set", "tracing.endpoint="+collector.URL)
	r := n.remote(n.URL, "--finish")
	r.Env = append(r.Env, "STARLING_TRACING_ENDPOINT="+collector.URL, "STARLING_SESSIONS_GRACE=1s")
	r.start()
	word := fmt.Sprintf("starling-test-remote-%d", time.Now().UnixNano())
	id := n.accept(work{command: stubborn(word)})
	isUp(t, word)
	n.await(id, "RUNNING")
	require.Equal(t, 200, n.setPhase(id, "CANCELLED").Status)
	assert.Less(t, gone(t, word), 3*time.Second)
	assert.Equal(t, "ABANDONED", n.ranOnce(id, "CANCELLED").Phase)
	assert.Equal(t, "up\n", n.file(id, "up.txt"), "what it had written is kept")

	g := newGate(t)
	id = n.accept(work{command: g.program()})
	g.began(1)
	stopped := make(chan error)
	go func() { stopped <- r.Stop(patience) }()
	eventually(t, "the executor to have heard", func() bool { return strings.Contains(r.Said(), "no more work is taken") })
	eventually(t, "the node to offer nothing any more", func() bool {
		return bytes.Contains(n.do("POST", "/requests", work{command: g.program()}.request()).Body, []byte(`"NO"`))
	})
	g.Open()
	require.NoError(t, <-stopped)
	n.await(id, "COMPLETED")
	assert.Equal(t, 1, g.count("began"))
	attempts := slices.DeleteFunc(collector.Spans(), func(s otlptest.Span) bool {
		return s.Name != "attempt" || s.Service+" "+s.Instance != "starling-executor remote"
	})
	assert.Len(t, attempts, 2)
	r.start()
	n.await(n.accept(work{command: g.program()}), "COMPLETED")
}

// Mistakes are told before anything begins.
func TestAnExecutorThatCannotBeginSaysWhy(t *testing.T) {
	t.Parallel()
	data := filepath.Join(t.TempDir(), "x")
	for want, flags := range map[string][]string{
		"is not a backend":        {"--backend", "podman"},
		"can read a command line": {"--backend", "process", "--token", "secret"},
		"must be 1s or more":      {"--backend", "process", "--lease", "1ms"},
	} {
		out, err := exec.Command(binary, append([]string{"executor", "--node", "http://127.0.0.1:1", "--data", data}, flags...)...).CombinedOutput()
		assert.Error(t, err, want)
		assert.Contains(t, string(out), want)
		assert.NotContains(t, string(out), "secret")
	}
}
