//go:build linux

package slurm

import (
	"slices"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/node/executor/batch"
)

// demand is what a job needs of a partition.
type demand struct {
	machines        int
	size            despatch.Capacity // on each machine
	attributes      map[string][]string
	walltime, grace time.Duration
	savesAtLimit    bool // so it needs its grace
}

func demandOf(job *batch.Job) demand {
	d := job.Despatch
	return demand{
		machines: d.Machines(), size: d.Resources, attributes: d.Attributes, walltime: job.Walltime, grace: job.Grace,
		savesAtLimit: d.Checkpoint != nil && d.Checkpoint.AtLimit,
	}
}

// suitable counts the machines of a partition that have the size and the model of GPU.
func (d demand) suitable(machines []machine, partition string) (n int) {
	models := d.attributes[gpuModel]
	for _, m := range machines {
		hasModel := d.size.GPUs == 0 || len(models) == 0 || slices.Contains(m.models, models[0])
		if hasModel && holds(m.total(), d.size) && slices.Contains(m.partitions, partition) {
			n++
		}
	}
	return n
}

// chooseModel leaves a demand one of its GPU models, since sbatch takes no alternatives. It is the first model whose
// machines can run the job, preferably machines in service.
func (c *cluster) chooseModel(to despatch.Queue, d demand) demand {
	if len(d.attributes[gpuModel]) < 2 {
		return d
	}
	admitting, _ := c.admitting(to, d.size, d.walltime)
	for _, machines := range [][]machine{c.machines, slices.Concat(c.machines, c.away)} {
		for _, model := range d.attributes[gpuModel] {
			one := d
			one.attributes = map[string][]string{gpuModel: {model}}
			if slices.ContainsFunc(admitting, func(p string) bool { return one.suitable(machines, p) >= max(1, d.machines) }) {
				return one
			}
		}
	}
	return d
}

// route chooses a job's partitions, and a time limit that all of them admit. If the job is beyond the limits of each
// partition that has its machines, route returns those partitions with a refusal.
func (c *cluster) route(to despatch.Queue, d demand) (partitions []string, limit time.Duration, refusal string) {
	d = c.chooseModel(to, d)
	var equipped []string
	for _, p := range c.partitionsOf(to) {
		if d.suitable(c.machines, p.name)+d.suitable(c.away, p.name) >= max(1, d.machines) {
			equipped = append(equipped, p.name)
		}
	}
	if len(equipped) > 0 { // else sbatch says what is missing
		to.Partition = strings.Join(equipped, ",")
	}
	limit = c.timeLimit(to, d.walltime, d.grace)
	partitions, refusal = c.admitting(to, d.size, d.walltime)
	if refusal != "" {
		return equipped, limit, refusal
	}
	if withGrace, _ := c.admitting(to, d.size, limit); d.savesAtLimit && len(withGrace) > 0 {
		return withGrace, limit, ""
	}
	for _, name := range partitions {
		to.Partition = name
		limit = min(limit, c.timeLimit(to, d.walltime, d.grace))
	}
	return partitions, limit, ""
}
