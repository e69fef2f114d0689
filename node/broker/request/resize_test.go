package request

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
	"starling/api/wire"
)

// Promise 12: a Slurm script reads the size that it has, as if it had been submitted with that.
func TestAChangeReachesTheVariablesOfASlurmScript(t *testing.T) {
	for name, c := range map[string]struct {
		change                 wire.Change
		cpus, perNode, perCore string
	}{
		"cores":    {wire.Change{Cores: ivoa.Exactly(8)}, "4", "4096", "512"},
		"memory":   {wire.Change{Memory: ivoa.Exactly(16)}, "2", "16384", "4096"},
		"duration": {wire.Change{Duration: "PT2H"}, "2", "4096", "1024"},
	} {
		variables := func(cpus, perNode, perCore string) map[string]string {
			return map[string]string{"SLURM_TASKS_PER_NODE": "2(x3)", "SLURM_CPUS_PER_TASK": cpus, "SLURM_MEM_PER_NODE": perNode, "SLURM_MEM_PER_CPU": perCore}
		}
		script, req := &ivoa.Process{Environment: variables("2", "4096", "1024")}, new(ivoa.ExecutionRequest)
		req.Executable, req.Compute = script, &ivoa.SimpleComputeResource{Cores: ivoa.Exactly(4), Memory: ivoa.Exactly(4)}
		resize(req, c.change)
		assert.Equal(t, variables(c.cpus, c.perNode, c.perCore), script.Environment, name)
	}
}
