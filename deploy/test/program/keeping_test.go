package program

import (
	"bufio"
	"context"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// SIGHUP is what `systemctl reload` sends.
func TestANodeTakesOverItsConfigurationWhileItRuns(t *testing.T) {
	t.Parallel()
	n := newNode(t, filepath.Join(t.TempDir(), "data"))
	file := n.Data + ".yaml"
	reload := func(text, says string) {
		t.Helper()
		before := len(n.Said())
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		require.NoError(t, syscall.Kill(n.Pid(), syscall.SIGHUP))
		eventually(t, "the node to say: "+says, func() bool { return strings.Contains(n.Said()[before:], says) })
	}
	n.Start()
	assert.Zero(t, n.starling("offers", "--", "true").status)

	const quota = "policy: {quotas: [{for: user, sessions: 0}]}\n"
	reload(prices+quota, "the configuration was read again, and is in use")
	assert.Equal(t, 1, n.starling("offers", "--", "true").status)

	reload(prices+"policy: {quota: []}\n", "the configuration can't be used; the old one still is")
	assert.Equal(t, 1, n.starling("offers", "--", "true").status, "nothing of a bad file counts")
	assert.Contains(t, string(n.do("GET", "/readyz", nil).Body), "policy.quota: unknown key; did you mean quotas?")

	assert.Equal(t, 1.0, n.metric(`starling_reload_failing{source="configuration"}`))
	reload(prices+"limits: {page: 7}\n", "some settings have changed that need a restart of the node")
	assert.Zero(t, n.starling("offers", "--", "true").status, "what can be taken over is")
	assert.Contains(t, string(n.do("GET", "/readyz", nil).Body), "need a restart of the node: limits.page")
}

// A node that somebody tries out ends with its terminal, and keeps no port.
func TestAnOperatorRaisesTheLogLevelAndSeesWhyJobsWait(t *testing.T) {
	t.Parallel()
	n := start(t)
	waits := func(id, part, cause string) int {
		return strings.Count(n.Said(), "session="+id+" part="+part+" cause="+cause)
	}
	setLevel := func(level string) {
		before := len(n.Said())
		require.NoError(t, os.WriteFile(n.Data+".yaml", []byte(prices+"log: {level: "+level+"}\n"), 0o600))
		require.NoError(t, syscall.Kill(n.Pid(), syscall.SIGHUP))
		eventually(t, "the reload", func() bool { return strings.Contains(n.Said()[before:], "the configuration was read again") })
	}
	later := n.submit("--start 2h", "true")
	follower := n.submit("--after "+later, "true")
	array := n.submit("--array 1-2 --after "+later, "true")
	n.must("hold", array)
	assert.NotContains(t, n.Said(), "level=DEBUG")

	for times := 1; times <= 2; times++ {
		setLevel("debug")
		eventually(t, "the causes", func() bool {
			return waits(later, "booking", "") == times && waits(follower, "dependencies", "dependency") == times && waits(array, "arrays", "held") == times
		})
		setLevel("info")
	}
	assert.NotContains(t, n.Said(), "need a restart")
	before := len(n.Said())
	n.must("jobs")
	assert.NotContains(t, n.Said()[before:], "route=/sessions ")
}

func TestAHangUpEndsANodeThatHasNoFilesToReadAgain(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	// What `nohup` has ignore hang-ups would have the node ignore them, too.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP)
	defer signal.Reset(syscall.SIGHUP)
	node := exec.CommandContext(ctx, binary, "serve", "--dev", "--name", "test", "--http", "127.0.0.1:0", "--data", t.TempDir(), "--executors", "")
	said, err := node.StderrPipe()
	require.NoError(t, err)
	require.NoError(t, node.Start())
	for lines := bufio.NewScanner(said); lines.Scan(); {
		if strings.Contains(lines.Text(), "the node is ready") {
			assert.NoError(t, node.Process.Signal(syscall.SIGHUP))
		}
	}
	require.Error(t, node.Wait())
	assert.Equal(t, syscall.SIGHUP, node.ProcessState.Sys().(syscall.WaitStatus).Signal())
}

func TestABackupOfANodeThatRunsIsPutBack(t *testing.T) {
	t.Parallel()
	n := start(t)
	id := n.accept(work{command: sh("mkdir output && echo kept > output/file")})
	n.await(id, "COMPLETED")
	copied := filepath.Join(t.TempDir(), "backup")
	made := n.starling("backup", "--data", n.Data, copied)
	require.Zero(t, made.status, made.err)
	assert.NotZero(t, n.starling("backup", "--data", n.Data, copied).status, "none takes another's place")
	later := n.accept(work{command: sh("true")})
	n.await(later, "COMPLETED")

	n.Kill()
	require.NoError(t, os.RemoveAll(n.Data))
	require.NoError(t, os.Rename(copied, n.Data))
	n.Start()
	assert.Equal(t, "COMPLETED", n.session(id).Phase)
	assert.Contains(t, n.starling("history", "--session", id).out, "COMPLETED")
	assert.Equal(t, 404, n.do("GET", "/sessions/"+later, nil).Status)

	n.Stop()
	again := n.starling("backup", "--data", n.Data, copied)
	assert.Zero(t, again.status, "one that is stopped can be copied, too: %s", again.err)
	n.Start()
}
