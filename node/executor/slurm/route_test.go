//go:build linux

package slurm

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/despatch"
	"starling/node/executor/batch"
	"starling/node/executor/work"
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

func TestAJobGetsAGPUModelThatCanRunIt(t *testing.T) {
	with := func(gpus int64, model, partition string) machine {
		size := despatch.Capacity{Cores: 1, GPUs: gpus}
		return machine{partitions: []string{partition}, models: []string{model}, size: size, maxCores: 1, cpusPerCore: 1}
	}
	c := &cluster{
		partitions: []partition{{name: "long"}, {name: "short", maxTime: time.Hour}},
		machines:   []machine{with(2, "a100", "short"), with(4, "v100", "long")},
		away:       []machine{with(8, "h100", "long")},
	}
	s := &System{Options: Options{GPUs: "--gres=gpu:{gpus}"}}
	for _, want := range []struct {
		gpus            int64
		walltime        time.Duration
		gres, partition string
	}{
		{1, time.Minute, "a100:1", "short"},
		{4, time.Minute, "v100:4", "long"},
		{1, 2 * time.Hour, "v100:1", "long"},
		{8, time.Minute, "h100:8", "long"},
	} {
		d := &despatch.Despatch{Attributes: map[string][]string{gpuModel: {"a100", "h100", "v100"}}}
		d.Resources.GPUs = want.gpus
		job := &batch.Job{Attempt: &work.Attempt{Despatch: d}, Walltime: want.walltime}
		partitions, limit, _ := c.route(despatch.Queue{}, demandOf(job))
		assert.Equal(t, []string{want.partition}, partitions)
		assert.Contains(t, s.options(c, job, limit), "--gres=gpu:"+want.gres)
	}
}
