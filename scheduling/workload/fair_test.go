package workload

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// One user submits 40 jobs of an hour to four processors, and another a single one ten minutes later.
func TestFairShareLetsALightUserPassAFlood(t *testing.T) {
	log := "; MaxProcs: 4\n"
	for i := range 40 {
		log += fmt.Sprintf("%d 0 -1 3600 1 -1 -1 1 3600 -1 1 heavy\n", i+1)
	}
	log += "41 600 -1 3600 1 -1 -1 1 3600 -1 1 light\n"
	trace, err := Read(strings.NewReader(log))
	require.NoError(t, err)
	for policy, wait := range map[Policy]float64{Fair: 3600 - 600, Conservative: 10*3600 - 600} {
		got, err := Replay(trace, Options{Policy: policy, CPUs: Requested})
		require.NoError(t, err)
		assert.Equal(t, Group{Users: 1, Jobs: 1, MeanWait: wait, MaxWait: wait, MeanBoundedSlowdown: (wait + 3600) / 3600}, got.Light, policy)
		assert.Equal(t, 11*3600.0, got.Makespan, "%s leaves no processor idle", policy)
	}
}
