package upkeep

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPromise13JobsThatWaitOutlastARollback(t *testing.T) {
	t.Parallel()
	f := beginMixed(t, "")
	a := f.Nodes[0]
	f.install(a, f.program)
	limited := f.submit(a, "--site", "a", "--start", "now+1h", "--max-cost", "1", "--", "true")
	f.await("is changed", a, "change", limited, "--max-cost", "2")
	pausing := f.submit(a, "--site", "a", "--retries", "5", "--", "sh", "-c", "test $STARLING_ATTEMPT -gt 3")
	f.await("retry 2 of 5 follows", a, "jobs", pausing)
	growing := f.submit(a, "--site", "a", "--retry-with-more", "1", "--for", "30s", "--", "sh", "-c", "test $STARLING_ATTEMPT -gt 1 || sleep 900")
	f.await("RUNNING", a, "jobs", growing)
	f.await("", a, "drain")
	f.await("takes no new work", a, "explain", growing)

	f.install(a, f.released)
	f.await("", a, "hold", limited) // so that this release writes the job
	f.await("", a, "resume")
	f.await("phase COMPLETED", a, "jobs", pausing)
	f.await("phase COMPLETED", a, "jobs", growing)

	f.install(a, f.program)
	assert.Contains(t, f.await("", a, "jobs", limited), "limit 2 EUR")
}

func TestPromise29ARetryWithMoreMovesToAndFromTheLastRelease(t *testing.T) {
	t.Parallel()
	const growing = "test $STARLING_ATTEMPT -gt 2 && exec echo $STARLING_ATTEMPT attempts; sleep 900"
	f := beginMixed(t, oneCore)
	a, b, c := f.Nodes[0], f.Nodes[1], f.Nodes[2]
	f.install(a, f.program)
	f.await("", b, "drain")
	f.await("", c, "drain")
	job := f.submit(a, "--retry-with-more", "2", "--for", "10s", "--", "sh", "-c", growing)
	f.await("RUNNING", a, "jobs", job)
	f.await("", a, "drain")
	f.await("", b, "resume")
	f.await("assigned to b", b, "explain", job)
	f.await("RUNNING", b, "jobs", job)
	f.await("", b, "drain")
	f.await("", a, "resume")

	f.await("phase COMPLETED", a, "jobs", job)
	f.await(`"duration": "PT40S"`, a, "jobs", "-o", "json", job)
	f.await("3 attempts", a, "logs", job)
}
