package docker

import (
	"context"
	"encoding/json/v2"
	"io"
	"time"

	containertypes "github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"starling/federation/backoff"
	"starling/node/executor/meter"
)

// The pause between two measurements is a tenth of the container's age, within these bounds.
const (
	minMeasurePause = 250 * time.Millisecond
	maxMeasurePause = 5 * time.Second
	// maxStatsBytes bounds the engine's answer, which grows with the machine's CPUs and disks.
	maxStatsBytes = 1 << 20
)

// measure asks the engine what the container uses, until ctx is done. The engine forgets that when a
// container ends, so its last moments are never measured.
func (w *watch) measure(ctx context.Context, m *meter.Meter) {
	for backoff.Sleep(ctx, min(max(time.Since(w.started)/10, minMeasurePause), maxMeasurePause)) {
		stats, err := w.stats(ctx)
		if err != nil {
			w.log.Debug("a container's usage can't be read", "error", err)
			continue
		}
		if memory := memoryOf(stats.MemoryStats); memory > 0 { // else it has ended
			m.Add(time.Since(w.started), time.Duration(stats.CPUStats.CPUUsage.TotalUsage), int64(memory))
		}
	}
}

// usageStats is the part of the engine's statistics that is read.
type usageStats struct {
	CPUStats    containertypes.CPUStats    `json:"cpu_stats"`
	MemoryStats containertypes.MemoryStats `json:"memory_stats"`
}

func (w *watch) stats(ctx context.Context) (stats usageStats, err error) {
	ctx, cancel := context.WithTimeout(ctx, engineTimeout)
	defer cancel()
	answer, err := w.engine.ContainerStats(ctx, w.name, client.ContainerStatsOptions{})
	if err != nil {
		return stats, err
	}
	defer answer.Body.Close()
	err = json.UnmarshalRead(io.LimitReader(answer.Body, maxStatsBytes), &stats)
	return stats, err
}

// memoryOf leaves out cached files, which fill whatever a container may have, and are dropped when it needs the room.
func memoryOf(m containertypes.MemoryStats) uint64 {
	if anonymous, v2 := m.Stats["anon"]; v2 {
		return anonymous + m.Stats["shmem"]
	}
	if anonymous, v1 := m.Stats["total_rss"]; v1 {
		return anonymous + m.Stats["total_shmem"]
	}
	return m.Usage // Podman has no details
}
