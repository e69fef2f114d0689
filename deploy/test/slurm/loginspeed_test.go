//go:build long

package slurm

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/node/executor/slurm/slurmtest"
)

func TestPromise22TenGigabytesInTheCentresDirectoryDelayNoJob(t *testing.T) {
	slurmtest.WithLogins(t, func(t *testing.T) {
		s := startWithLogins(t)
		s.setUp(t)
		s.makeDirectory("project", slurmtest.Ada().UID, slurmtest.Ada().UID, 0o700)
		s.inProject(t, "mkdir obs; head -c 10G /dev/zero >obs/vis; sync obs/vis")
		kinds := []string{"", "--workdir project@jodrell:obs", "--data project@jodrell:obs/"}
		times := map[string][]time.Duration{}
		for round := range 9 * len(kinds) {
			flags, start := kinds[(round+round/len(kinds))%len(kinds)], time.Now() // none always follows the same
			s.runs(t, "alice", flags, "true")
			times[flags] = append(times[flags], time.Since(start))
		}
		median := func(flags string) time.Duration { return slices.Sorted(slices.Values(times[flags]))[4] }
		for _, flags := range kinds {
			t.Logf("%v (%v to %v): exec %s", median(flags), slices.Min(times[flags]), slices.Max(times[flags]), flags)
			assert.Less(t, median(flags), median("")+2*time.Second, "Slurm starts jobs once a second")
		}
	})
}
