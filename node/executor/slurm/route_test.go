//go:build linux

package slurm

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/despatch"
)

func TestAJobGoesToEveryPartitionThatCanRunIt(t *testing.T) {
	gpu := despatch.Capacity{Cores: 1, GPUs: 1}
	in := func(partition, model string) machine {
		return machine{partitions: []string{partition}, models: []string{model}, size: gpu, maxCores: 1, cpusPerCore: 1}
	}
	c := &cluster{
		partitions: []partition{{name: "long", maxTime: 12 * time.Hour}, {name: "short", maxTime: 30 * time.Minute}},
		machines:   []machine{in("long", "t4"), in("short", "a100")},
		away:       []machine{in("short", "a100")},
	}
	a100, t4 := map[string][]string{gpuModel: {"a100"}}, map[string][]string{gpuModel: {"t4"}}
	const tooLong = "a job gets at most 30m in the partition short"
	for _, want := range []struct {
		demand
		partitions, minutes, refusal string
	}{
		{demand{walltime: 10 * time.Minute}, "long,short", "11", ""},
		{demand{walltime: 30 * time.Minute}, "long,short", "30", ""},
		{demand{walltime: 30 * time.Minute, savesAtLimit: true}, "long", "31", ""},
		{demand{walltime: time.Hour}, "long", "61", ""},
		{demand{walltime: 30 * time.Minute, machines: 2}, "short", "30", ""},
		{demand{walltime: 30 * time.Minute, size: gpu, attributes: a100}, "short", "30", ""},
		{demand{walltime: 30 * time.Minute, size: gpu, attributes: t4}, "long", "31", ""},
		{demand{walltime: time.Hour, size: gpu, attributes: a100}, "short", "61", tooLong},
	} {
		partitions, limit, refusal := c.route(despatch.Queue{}, want.demand)
		got := []string{strings.Join(partitions, ","), minutes(limit), refusal}
		assert.Equal(t, []string{want.partitions, want.minutes, want.refusal}, got, "%+v", want.demand)
	}
}
