package daemon

import (
	"context"
	"log/slog"
	"path/filepath"

	"starling/node/config"
	"starling/node/executor/gpu"
)

// gpusDir says which sessions have the machine's GPUs, below the data directory.
const gpusDir = "gpus"

// gpus are as many of the machine's as the configuration offers. Backends that have the same
// data directory share them.
func gpus(c config.Config, log *slog.Logger) *gpu.Pool {
	if c.Capacity.GPUs <= 0 {
		return nil
	}
	found, err := gpu.This().Find(context.Background())
	if err != nil {
		log.Warn("the machine's GPUs can't be found", "error", err)
		return nil
	}
	if int64(len(found)) < c.Capacity.GPUs {
		log.Warn("the machine has fewer NVIDIA GPUs than it offers", "found", len(found), "capacity.gpus", c.Capacity.GPUs)
	}
	dir, err := filepath.Abs(filepath.Join(c.Data, gpusDir))
	if err != nil {
		log.Warn("the machine's GPUs can't be shared out", "error", err)
		return nil
	}
	return gpu.NewPool(dir, found[:min(int64(len(found)), c.Capacity.GPUs)])
}
