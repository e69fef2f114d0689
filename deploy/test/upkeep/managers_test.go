//go:build long

package upkeep

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

func TestPromise13AProposalIsManagedBesideAnOlderRelease(t *testing.T) {
	t.Parallel()
	const released = "auth:\n  proposals: [{group: 'proposals/{proposal}'}]\n  payer: only\n"
	f := beginMixed(t, release06, released)
	a, b, c := f.Nodes[0], f.Nodes[1], f.Nodes[2]
	refused := func(why string, arguments ...string) {
		t.Helper()
		said, err := f.try(a, arguments...)
		assert.Error(t, err, said)
		assert.Contains(t, said, why)
	}
	table := filepath.Join(f.dir, "grants.csv")
	require.NoError(t, os.WriteFile(table, []byte("proposal,core-hours\nP-1,20\n"), 0o600))
	pia, ben := f.as("pia", "managers/P-1"), f.as("ben", "proposals/P-1")
	f.await("", a, "allocate", "proposal:P-1", "10", "core-hours", "--reason", "TAC", "--key", "first")
	refused("too old", "allocate", table, "--reason", "TAC")

	f.configure(released + "  managers: [{group: 'managers/{proposal}'}]\n")
	f.install(a, f.program)
	jobs := map[*launch.Member]string{}
	for _, m := range []*launch.Member{a, b} {
		jobs[m] = f.submit(a, ben, "--site", m.Name, "--for", "1h", "--", "sleep", "900")
		defer f.try(a, ben, "cancel", jobs[m])
		f.await("RUNNING", a, ben, "jobs", jobs[m])
	}
	refused("finalise", "allocate", table, "--reason", "TAC")
	refused("finalise", pia, "limit", "ben", "1", "core-hours")
	listed := f.await(jobs[a], a, pia, "jobs", "--proposal", "P-1", "-o", "json")
	assert.NotContains(t, listed, jobs[b])
	assert.NotContains(t, listed, "sleep")
	refused("", pia, "cancel", jobs[b])
	f.await("", a, pia, "cancel", jobs[a], "--reason", "loops")
	for _, m := range f.Nodes {
		f.await("proposal:P-1", m, "budgets", "-o", "csv")
	}

	f.await("", a, ben, "cancel", jobs[b])
	waiting := f.submit(a, ben, "--site", "b", "--start", "now+1h", "--for", "1h", "--", "true")
	f.install(b, f.program)
	f.install(c, f.program)
	f.await("", a, "nodes", "finalise")
	f.await("1 change made", b, "allocate", table, "--reason", "TAC")
	f.await("may use 2 core-hours", a, pia, "limit", "ben", "10%")
	f.await("", a, pia, "cancel", waiting, "--reason", "not needed")
	f.await("not needed", a, ben, "jobs", waiting)
	refused("ben", ben, "run", "--detach", "--site", "a", "--for", "3h", "--", "true")
}
