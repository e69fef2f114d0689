package program

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/federation/certificate/certificatetest"
	"starling/federation/identity"
)

// Promise 8: the owner reaches her job through another node, over TLS, on an executor that has no open
// port. An operator doesn't, and the audit trail has both.
func TestPromise8AShellThroughAnotherNodeIsForTheOwnerAlone(t *testing.T) {
	t.Parallel()
	f, dir := &federation{t: t}, t.TempDir()
	f.add(dir, "--executors", "")
	f.add(dir)
	owner, asked := f.nodes[0], f.nodes[1]
	for _, n := range f.nodes {
		n.Private(certificatetest.Server(t, t.TempDir()))
		n.Start()
		n.login()
	}
	f.allVote()
	executor := owner.remote(owner.URL, "--ca", owner.Trust)
	executor.start()
	submitted := owner.starling("run", "--detach", "--site", "a", "--for", "10m", "--", "sleep", "600")
	require.Zero(t, submitted.status, submitted.err)
	id := strings.TrimSpace(submitted.out)
	owner.await(id, "RUNNING")

	input := strings.Repeat("\x00\xff\r\n", 500_000)
	got := asked.starlingIn(input, "shell", id, "--", "sh", "-c", "cat; echo $STARLING_SESSION >&2; exit 3")
	require.Equal(t, 3, got.status, got.err)
	assert.Equal(t, id+"\n", got.err)
	assert.True(t, got.out == input, "%d bytes came back", len(got.out))

	operator := *owner
	operator.bearer = owner.token("olga", identity.RoleUser, identity.RoleOperator)
	got = operator.starling("shell", id, "--", "true")
	assert.Equal(t, 125, got.status)
	assert.Contains(t, got.err, "only the owner")

	for user, decision := range map[accounting.OwnerID]accounting.Verdict{"alice": accounting.Allowed, "olga": accounting.Denied} {
		eventually(t, "the audit record of "+string(user), func() bool {
			var trail struct{ Audit []accounting.AuditEntry }
			require.NoError(t, json.Unmarshal(owner.do("GET", "/audit?action=shell&object=session:"+id, nil).Body, &trail))
			return slices.ContainsFunc(trail.Audit, func(e accounting.AuditEntry) bool { return e.User == user && e.Decision == decision })
		})
	}

	// The job outlives its executor, and the next one opens shells in it.
	require.NoError(t, executor.Stop(patience))
	executor.start()
	assert.Equal(t, "again\n", asked.starling("shell", id, "--", "echo", "again").out)
	require.Zero(t, owner.starling("cancel", id).status)
	eventually(t, "the job's end", func() bool {
		attempts := owner.history(id)
		return len(attempts) > 0 && attempts[0].Phase == "ABANDONED"
	})
}
