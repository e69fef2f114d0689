package upkeep

import (
	"encoding/json"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
	"starling/federation/identity"
	"starling/node/strikes"
	"starling/scheduling"
)

// strikeOut restarts a node of today's program with two strikes against a job.
func (f *mixed) strikeOut(m *launch.Member, job string) {
	var program struct{ Version string }
	require.NoError(f.t, json.Unmarshal([]byte(f.await("", m, "version", "-o", "json")), &program))
	require.NoError(f.t, m.Stop(patience))
	book, err := strikes.Open(filepath.Join(m.Data, strikes.FileName), program.Version)
	require.NoError(f.t, err)
	id, err := identity.ParseUUID(job)
	require.NoError(f.t, err)
	for range 2 {
		require.NoError(f.t, book.Add(strikes.Suspect{Job: id}, scheduling.InstantOf(time.Now())))
	}
	f.install(m, f.program)
}

// awaitSpare waits until the others can do without a node: all vote, and the record has all that the node has decided.
func (f *mixed) awaitSpare(m *launch.Member) {
	require.Eventually(f.t, func() bool {
		var log struct{ Outbox struct{ Depth int } }
		var known struct {
			Nodes []struct{ Member struct{ Role string } }
		}
		if m.Get(f.t.Context(), "/federation/log", &log) != nil || m.Get(f.t.Context(), "/federation/nodes", &known) != nil {
			return false
		}
		voters := 0
		for _, n := range known.Nodes {
			if n.Member.Role == "voter" || n.Member.Role == "leader" {
				voters++
			}
		}
		return log.Outbox.Depth == 0 && voters == len(f.Nodes)
	}, patience, 100*time.Millisecond)
}

func TestPromise31TheLastReleaseObeysAQuarantine(t *testing.T) {
	t.Parallel()
	f := beginMixed(t, "sessions: {takeover: 10s}\n")
	a, b := f.Nodes[0], f.Nodes[1]
	f.install(a, f.program)
	first := f.submit(b, "--site", "b", "--start", "now+1h", "--", "true")
	job := f.submit(a, "--after-any", first, "--array", "1-2", "--", "true")
	f.awaitSpare(a)
	f.strikeOut(a, job)
	f.await("quarantined", b, "explain", job)
	f.await("", b, "cancel", first)

	f.awaitSpare(a)
	require.NoError(t, a.Stop(patience))
	f.await("it is quarantined", b, "explain", job) // the record's note on why no site takes it over
	f.install(a, f.released)
	assert.Contains(t, f.await("", a, "jobs", job, "-o", "json"), `"reason": "held"`)

	f.install(a, f.program)
	require.Contains(t, f.await("", a, "release", job), "is released")
	f.await("phase COMPLETED", a, "jobs", job)
}
