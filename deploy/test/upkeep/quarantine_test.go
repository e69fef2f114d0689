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

func TestPromise31TheLastReleaseObeysAQuarantine(t *testing.T) {
	t.Parallel()
	f := beginMixed(t, lastRelease, "sessions: {takeover: 10s}\n")
	a, b := f.Nodes[0], f.Nodes[1]
	f.install(a, f.program)
	first := f.submit(b, "--site", "b", "--start", "now+1h", "--", "true")
	job := f.submit(a, "--after-any", first, "--array", "1-2", "--", "true")
	f.strikeOut(a, job)
	f.await("quarantined", b, "explain", job)
	f.await("", b, "cancel", first)

	require.NoError(t, a.Stop(patience))
	f.await("it is quarantined", b, "explain", job) // the record's note on why no site takes it over
	f.install(a, f.released)
	assert.Contains(t, f.await("", a, "jobs", job, "-o", "json"), `"reason": "held"`)

	f.install(a, f.program)
	f.await("", a, "release", job)
	f.await("COMPLETED", a, "wait", job)
}
