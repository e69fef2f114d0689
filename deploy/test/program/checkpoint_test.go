package program

import (
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// counter counts three further in each attempt, says where it is, and waits for the gate. When it is stopped it saves
// its count and exits with 0.
func (g *gate) counter() []string {
	host, port, _ := net.SplitHostPort(g.listener.Addr().String())
	return sh(`n=$(cat "$STARLING_CHECKPOINT/count" 2>/dev/null || echo 0)
		trap 'echo $n >"$STARLING_CHECKPOINT/count"; exit 0' TERM
		n=$((n + 3))
		exec 3<>/dev/tcp/%s/%s; echo "at $n" >&3; read -r go <&3; echo "counted to $n"`, host, port)
}

func TestAJobGoesOnFromItsCheckpointAfterAnUrgentJobAndADrain(t *testing.T) {
	t.Parallel()
	n, g := federate(t, 1).nodes[0], newGate(t)
	must := func(args ...string) string {
		t.Helper()
		got := n.starling(args...)
		require.Zero(t, got.status, "%v: %s", args, got.err)
		return got.out
	}
	reaches := func(count string) {
		t.Helper()
		eventually(t, "the job to count to "+count, func() bool { return g.count("at "+count) > 0 })
	}
	id := strings.TrimSpace(must(append([]string{"run", "--detach", "--priority", "low", "--cores", "8", "--for", "1h", "--"}, g.counter()...)...))
	reaches("3")

	assert.Equal(t, "urgent\n", must("run", "--priority", "urgent", "--cores", "8", "--", "echo", "urgent"))
	reaches("6")

	assert.Equal(t, 2, n.starling("drain", "--after", "10m").status)
	assert.Contains(t, must("drain", "--stop", "--after", "10m"), "these jobs are stopped and queued again if they still run at")
	assert.Contains(t, must("drain", "--stop", "--reason", "new disks"), id)
	n.await(id, "WAITING")
	n.Restart()
	r := n.remote(n.URL) // which sends and fetches over the network
	r.start()
	must("drain", "--executor", "process")
	must("resume")
	reaches("9")

	must("drain", "--stop", "--executor", "remote")
	must("resume", "--executor", "process")
	reaches("12")
	assert.Contains(t, must("explain", id), "stopped for a drain")

	g.Open()
	n.await(id, "COMPLETED")
	assert.Equal(t, "counted to 12\n", must("logs", id))
	assert.NotContains(t, must("files", id), "count")
	eventually(t, "the checkpoint to be removed", func() bool { return n.metric("starling_user_files_bytes") == 0 })
}
