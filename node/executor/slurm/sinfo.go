//go:build linux

package slurm

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"starling/api/despatch"
)

// machineFormat is what sinfo tells of a machine. "|" follows each field, which isn't cut off then.
const machineFormat = "NodeList:|,StateLong:|,CPUsState:|,Memory:|,AllocMem:|,Gres:|,GresUsed:|,SocketCoreThread:|,MaxCPUsPerNode:|,Partition:|"

// machine is one of the cluster's. Its cores are those that users book.
type machine struct {
	name        string
	partitions  []string
	away        bool // it runs no new jobs
	size, taken despatch.Capacity
	maxCores    int64 // that our jobs may have of it together
	cpusPerCore int64 // how many of Slurm's CPUs one core is
	// coresPerPhysical is more than one where hardware threads count as cores.
	coresPerPhysical int64
	models           []string
}

// total is what our jobs may have of it.
func (m machine) total() despatch.Capacity {
	total := m.size
	total.Cores = min(total.Cores, m.maxCores)
	return total
}

// cores converts a number of Slurm's CPUs, rounding up.
func (m machine) cores(cpus int64) int64 { return (cpus + m.cpusPerCore - 1) / m.cpusPerCore }

// awayStates are those of machines that run no new jobs, as far as they begin so. Maintenance
// is none: its reservation says when it ends.
var awayStates = []string{"down", "drain", "fail", "error", "unknown", "power", "reboot", "future", "blocked", "no_respond", "inval"}

// parseMachines reads what sinfo tells of the machines of some partitions. With threads, each
// hardware thread counts as a core.
func parseMachines(text string, partitions []string, threads bool) (all []machine, err error) {
	index := map[string]int{}
	for line := range strings.Lines(text) {
		f := strings.Split(strings.TrimSpace(line), "|")
		if len(f) < 10 {
			return nil, fmt.Errorf("sinfo printed %.200q, which can't be parsed as a machine", line)
		}
		partition := strings.TrimSuffix(f[9], "*")
		if !slices.Contains(partitions, partition) {
			continue
		}
		m, err := parseMachine(f, threads)
		if err != nil {
			return nil, err
		}
		i, known := index[m.name]
		if !known {
			i, index[m.name], all = len(all), len(all), append(all, m)
		}
		all[i].partitions, all[i].maxCores = append(all[i].partitions, partition), max(all[i].maxCores, m.maxCores)
	}
	return all, nil
}

// physicalCores reads from the same text how many each machine of the cluster has.
func physicalCores(text string) map[string]int64 {
	all := map[string]int64{}
	for line := range strings.Lines(text) {
		if f := strings.Split(line, "|"); len(f) >= 10 {
			sockets, rest, _ := strings.Cut(f[7], ":")
			cores, _, _ := strings.Cut(rest, ":")
			all[f[0]] = number(sockets) * number(cores)
		}
	}
	return all
}

func parseMachine(f []string, threads bool) (machine, error) {
	state := f[1]
	m := machine{name: f[0], cpusPerCore: 1}
	m.away = strings.HasSuffix(state, "*") || slices.ContainsFunc(awayStates, func(s string) bool { return strings.HasPrefix(state, s) })
	cpus, layout := strings.Split(f[2], "/"), strings.Split(f[7], ":") // allocated, idle, other, all; sockets, cores, threads
	if len(cpus) != 4 || len(layout) != 3 {
		return m, fmt.Errorf("sinfo printed the invalid values %.200q and %.200q for a machine's processors", f[2], f[7])
	}
	// A site may have set CPUs to the number of cores, and then Slurm doesn't count threads either.
	if !threads && number(cpus[3]) > number(layout[0])*number(layout[1]) {
		m.cpusPerCore = max(1, number(layout[2]))
	}
	m.size = despatch.Capacity{Cores: number(cpus[3]) / m.cpusPerCore, Memory: number(f[3]) >> 10}
	m.coresPerPhysical = max(1, m.size.Cores/max(1, number(layout[0])*number(layout[1])))
	m.taken = despatch.Capacity{Cores: m.cores(number(cpus[0])), Memory: (number(f[4]) + 1023) >> 10, GPUs: countGPUs(f[6])}
	if m.maxCores = number(f[8]) / m.cpusPerCore; m.maxCores == 0 { // UNLIMITED
		m.maxCores = m.size.Cores
	}
	for _, g := range gpus(f[5]) {
		m.size.GPUs += g.count
		if g.model != "" {
			m.models = append(m.models, g.model)
		}
	}
	return m, nil
}

// number reads a number of Slurm's; 0 where there is none.
func number(text string) int64 {
	n, _ := strconv.ParseUint(text, 10, 31)
	if n == 1<<31-1 { // Slurm's INFINITE, printed as a number
		return 0
	}
	return int64(n)
}

// gres is an amount of GPUs.
type gres struct {
	model string
	count int64
}

// gpus reads the GPUs in what Slurm says of generic resources, such as
// gpu:a100:2(IDX:0-1),license:3 or gres:gpu:1. GPUs without a type may be gpu:(null):0(IDX:N/A).
func gpus(text string) (all []gres) {
	for _, item := range splitOutside(strings.ReplaceAll(text, ":(null)", ""), '(', ')') {
		item, _, _ = strings.Cut(strings.TrimPrefix(strings.TrimPrefix(item, "gres/"), "gres:"), "(")
		parts := strings.Split(strings.ReplaceAll(item, "=", ":"), ":")
		if parts[0] != "gpu" {
			continue
		}
		g := gres{count: 1}
		if n, err := strconv.ParseUint(parts[len(parts)-1], 10, 31); err == nil && len(parts) > 1 {
			g.count, parts = int64(n), parts[:len(parts)-1]
		}
		if len(parts) > 1 {
			g.model = parts[1]
		}
		all = append(all, g)
	}
	return all
}

func countGPUs(text string) (n int64) {
	for _, g := range gpus(text) {
		n += g.count
	}
	return n
}

func add(a, b despatch.Capacity) despatch.Capacity {
	return despatch.Capacity{Cores: a.Cores + b.Cores, Memory: a.Memory + b.Memory, Storage: a.Storage + b.Storage, GPUs: a.GPUs + b.GPUs}
}

func minus(c despatch.Capacity) despatch.Capacity {
	return despatch.Capacity{Cores: -c.Cores, Memory: -c.Memory, Storage: -c.Storage, GPUs: -c.GPUs}
}

// within is a capacity between nothing and the most that there can be.
func within(c, most despatch.Capacity) despatch.Capacity {
	return despatch.Capacity{
		Cores: max(0, min(c.Cores, most.Cores)), Memory: max(0, min(c.Memory, most.Memory)),
		Storage: max(0, min(c.Storage, most.Storage)), GPUs: max(0, min(c.GPUs, most.GPUs)),
	}
}

// holds reports whether there is room for a job. Storage is no machine's.
func holds(room, job despatch.Capacity) bool {
	return job.Cores <= room.Cores && job.Memory <= room.Memory && job.GPUs <= room.GPUs
}
