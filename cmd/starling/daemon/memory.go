package daemon

import (
	"errors"
	"log/slog"
	"math"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// heapShare is how much of its cgroup's memory a node gives to Go. The rest is for the stores' pages and the kernel's buffers.
const heapShare = 0.8

// limitMemory has Go collect garbage sooner when the node nears its cgroup's limit, unless GOMEMLIMIT says otherwise.
func limitMemory(cgroup memlimit.Provider, log *slog.Logger) {
	limit, err := memlimit.Set(memlimit.WithProvider(cgroup), memlimit.WithRatio(heapShare))
	switch {
	case errors.Is(err, memlimit.ErrNoCgroup), errors.Is(err, memlimit.ErrCgroupsNotSupported):
	case err != nil:
		log.Warn("the node can't read its cgroup's memory limit: set GOMEMLIMIT if it has one", "error", err)
	case limit < math.MaxInt64:
		log.Info("the node limits its memory", "bytes", limit)
	}
}
