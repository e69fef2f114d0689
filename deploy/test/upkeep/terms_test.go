package upkeep

import (
	"testing"

	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

// oneCore is a site whose only core costs 1 EUR a second.
const oneCore = `
capacity: {cores: 1, memory: 4}
tariff: {currency: EUR, rates: {core-seconds: {price: 1}}}
`

// requeueOnce saves a checkpoint when it is told to, and prints that and its memory in its next attempt.
const requeueOnce = `cat $STARLING_CHECKPOINT/state && exec echo $STARLING_MEMORY_GIB
	sleep 2; until [ -e ~/go ]; do sleep 0.2; done; echo saved >$STARLING_CHECKPOINT/state; exit 85`

// A job moves to a node of the last release and back, and that release rewrites it.
func TestPromise29AJobKeepsItsTermsThroughTheLastRelease(t *testing.T) {
	t.Parallel()
	f := beginMixed(t, oneCore)
	a, b, c := f.Nodes[0], f.Nodes[1], f.Nodes[2]
	program, released, try, await, submit, install := f.program, f.released, f.try, f.await, f.submit, f.install
	install(a, program)

	blockers := map[*launch.Member]string{}
	for _, m := range []*launch.Member{a, b} {
		blockers[m] = submit(m, "--site", m.Name, "--for", "1h", "--", "sleep", "900")
		defer try(m, "cancel", blockers[m])
		await("RUNNING", m, "jobs", blockers[m])
	}
	await("", b, "drain")
	await("", c, "drain")
	job := submit(a, "--requeue", "--for", "10m", "--max-cost", "600", "--", "sh", "-c", requeueOnce)
	defer try(a, "cancel", job)
	await("", b, "resume")
	await("", a, "drain")
	await("moved from a to b", b, "explain", job)

	await("", b, "change", job, "--for", "5m", "--memory", "2")
	await("", b, "cancel", blockers[b])
	await("", b, "shell", job, "--", "true")
	await("", b, "drain")
	await("", a, "resume")
	_, _ = try(b, "shell", job, "--", "sh", "-c", "touch ~/go") // the job may end before the shell has
	await("moved from b to a", a, "explain", job)

	hasItsTerms := func() {
		t.Helper()
		await(`"duration": "PT5M"`, a, "jobs", "-o", "json", job)
		said, err := try(a, "change", job, "--for", "599s")
		require.Error(t, err, "the first attempt has cost at least 2 EUR: %s", said)
		require.Regexp(t, `more than 5\d\d`, said)
	}
	hasItsTerms()

	install(a, released)
	await("", a, "hold", job) // it rewrites the job
	await("", a, "release", job)
	install(a, program)
	await("NAME", a, "executors")
	hasItsTerms()

	await("", a, "cancel", blockers[a])
	await("COMPLETED", a, "jobs", job)
	await("saved 2", a, "logs", job)
}
