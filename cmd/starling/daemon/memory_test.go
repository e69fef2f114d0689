package daemon

import (
	"log/slog"
	"math"
	"runtime/debug"
	"testing"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/stretchr/testify/assert"
)

func TestMemoryIsLimitedBelowTheCgroupsLimit(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	limitWith := func(variable string, cgroup memlimit.Provider) int64 {
		t.Setenv("GOMEMLIMIT", variable)
		debug.SetMemoryLimit(math.MaxInt64)
		limitMemory(cgroup, slog.New(slog.DiscardHandler))
		return debug.SetMemoryLimit(-1)
	}
	assert.EqualValues(t, 8<<30, limitWith("", memlimit.Limit(10<<30)))
	assert.EqualValues(t, math.MaxInt64, limitWith("off", memlimit.Limit(10<<30)), "the operator's word stands")
	assert.EqualValues(t, math.MaxInt64, limitWith("", func() (uint64, error) { return 0, memlimit.ErrNoLimit }))
}
