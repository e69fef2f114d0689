//go:build real

package machines

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// The suspension outlasts the minute after which a silent machine counts as lost, which is too long for CI.
func TestRealSlurmSuspendsAJobOnSeveralMachines(t *testing.T) {
	s := onSlurm(t)
	id := s.must(t, "", `run --detach --no-restart --machines 2 -- sh -c 'echo ready; for i in $(seq 9); do sleep 1; echo $i; done'`)
	await(t, "both programs run", func() bool { return strings.Count(s.must(t, "", "logs "+id), "ready") == 2 })
	job := s.cluster.Run("squeue", "-h", "-o", "%i")
	s.cluster.Run("scontrol", "suspend", job)
	time.Sleep(70 * time.Second)
	s.cluster.Run("scontrol", "resume", job)
	s.must(t, "", "wait "+id)
	assert.Equal(t, 2, strings.Count(s.must(t, "", "logs "+id), "9"))
}
