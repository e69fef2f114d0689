package sbatch

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"

	"starling/federation/text"
)

// resources books equal machines with room for all tasks.
func (j *job) resources() {
	j.countNodes()
	gpus := j.countTasksAndGPUs()
	j.spread()
	cores := j.cores(gpus)
	j.memory(cores, gpus)
}

// count reads a directive's positive number; it is 0 if the script doesn't have the directive.
func (j *job) count(name string) int64 {
	d, has := j.directives[name]
	if !has {
		return 0
	}
	n, err := strconv.ParseUint(d.Value, 10, 20)
	if err != nil || n == 0 {
		j.refuse(d, "write a whole number from 1 to a million")
	}
	return int64(n)
}

// first returns the first of these directives that the script has.
func (j *job) first(names ...string) (Directive, bool) {
	for _, name := range names {
		if d, has := j.directives[name]; has {
			return d, true
		}
	}
	return Directive{}, false
}

func (j *job) countTasksAndGPUs() (gpus int64) {
	d, has := j.first("gpus", "gpus-per-node", "gres", "gpus-per-task")
	if gres, hasGres := j.directives["gres"]; hasGres {
		if name, _, _ := strings.Cut(gres.Value, ":"); name != "gpu" && name != "none" || strings.Contains(gres.Value, ",") {
			j.refuse(gres, "only GPUs of one model can be booked; other generic resources aren't supported. For disk space use --storage")
		}
	}
	value := d.Value
	if d.Name == "gres" {
		has, value = has && value != "none", strings.TrimPrefix(strings.TrimPrefix(value, "gpu"), ":")
	}
	model, number := "", cmp.Or(value, "1")
	if _, err := strconv.Atoi(number); err != nil {
		model, number, _ = strings.Cut(value, ":")
	}
	n, err := strconv.ParseUint(cmp.Or(number, "1"), 10, 20)
	if has && err != nil {
		j.refuse(d, "write a number of GPUs, or one model and a number: a100:2")
	}
	if has {
		gpus = int64(n)
	}
	if d.Name == "gpus" { // of the whole job
		if gpus%j.nodes != 0 && j.wish.GPUs == "" {
			j.refuse(d, "the job's %d nodes must have the same number of GPUs; write --gpus-per-node", j.nodes)
		}
		gpus /= j.nodes
	}
	total := j.count("ntasks")
	j.tasks = cmp.Or((total+j.nodes-1)/j.nodes, j.count("ntasks-per-node"), j.count("ntasks-per-gpu")*largest(j.wish.GPUs, gpus))
	if d.Name == "gpus-per-task" {
		if j.tasks = cmp.Or(j.tasks, 1); j.count("ntasks-per-gpu") > 0 {
			j.refuse(d, "it can't be combined with --ntasks-per-gpu")
		}
		gpus *= j.tasks
	}
	if j.tasks > 0 {
		j.variables["SLURM_NTASKS"] = strconv.FormatInt(cmp.Or(total, j.tasks*j.nodes), 10)
		j.variables["SLURM_NPROCS"] = j.variables["SLURM_NTASKS"]
	}
	j.tasks = max(j.tasks, 1)
	j.variables["SLURM_TASKS_PER_NODE"] = strconv.FormatInt(j.tasks, 10)
	j.pass("ntasks-per-node", "SLURM_NTASKS_PER_NODE")
	j.pass("ntasks-per-gpu", "SLURM_NTASKS_PER_GPU")
	j.pass("gpus-per-task", "SLURM_GPUS_PER_TASK")
	if has && j.wish.GPUs == "" {
		if largest(model, 0) > gpus { // --gpus would read 3090:2 as a range
			j.set("--gpu-model", &j.wish.GPUModel, model, d)
		}
		if j.wish.GPUModel != "" {
			model = ""
		}
		j.set("--gpus", &j.wish.GPUs, strings.TrimPrefix(fmt.Sprintf("%s:%d", model, gpus), ":"), d)
		j.pass("gpus", "SLURM_GPUS")
		j.pass("gpus-per-node", "SLURM_GPUS_PER_NODE")
	}
	gpus = largest(j.wish.GPUs, gpus)
	j.launcher.gpus = gpus > 0
	return gpus
}

// largest is the upper end of a flag's N or MIN:MAX, or else the fallback.
func largest(flag string, fallback int64) int64 {
	flag = strings.TrimSuffix(flag, ":")
	n, err := strconv.ParseUint(flag[strings.LastIndex(flag, ":")+1:], 10, 20)
	if err != nil {
		return fallback
	}
	return int64(n)
}

// countNodes finds how many machines the job needs: the least that it accepts.
func (j *job) countNodes() {
	tasks, perNode := j.count("ntasks"), j.count("ntasks-per-node")
	j.nodes = 1
	d, has := j.directives["nodes"]
	if has {
		least, _, _ := strings.Cut(d.Value, "-")
		n, err := strconv.ParseUint(least, 10, 20)
		if err != nil || n == 0 {
			j.refuse(d, "write a number of nodes, or MIN-MAX")
			return
		}
		j.nodes = min(int64(n), cmp.Or(tasks, int64(n))) // Slurm gives no node without a task
	}
	if perNode > 0 && tasks > perNode*j.nodes {
		if has && largest(strings.ReplaceAll(d.Value, "-", ":"), 0)*perNode < tasks {
			j.refuse(d, "%d tasks need more nodes than requested, at %d tasks per node", tasks, perNode)
		}
		j.nodes, d = (tasks+perNode-1)/perNode, j.directives["ntasks-per-node"]
	}
	if j.nodes > 1 {
		j.set("--machines", &j.wish.Machines, strconv.FormatInt(j.nodes, 10), d)
	}
	j.nodes = max(1, largest(j.wish.Machines, 1))
	j.wish.Steps = j.wish.Machines != ""
	j.launcher.machines = j.wish.Steps
}

// spread sets the variables of a job on several nodes, and books a rank for each task.
func (j *job) spread() {
	if !j.wish.Steps {
		return
	}
	nodes := strconv.FormatInt(j.nodes, 10)
	j.variables["SLURM_JOB_NUM_NODES"], j.variables["SLURM_NNODES"] = nodes, nodes
	full := cmp.Or(j.count("ntasks")%j.nodes, j.nodes) // the other nodes have one task less
	j.variables["SLURM_TASKS_PER_NODE"] = repeated(j.tasks, full)
	if full < j.nodes {
		j.variables["SLURM_TASKS_PER_NODE"] += "," + repeated(j.tasks-1, j.nodes-full)
	}
	j.wish.Ranks = cmp.Or(j.wish.Ranks, strconv.FormatInt(j.tasks, 10))
}

// repeated writes a number for some nodes as Slurm does: 2(x3).
func repeated(n, nodes int64) string {
	return strings.TrimSuffix(fmt.Sprintf("%d(x%d)", n, nodes), "(x1)")
}

func (j *job) cores(gpus int64) int64 {
	perTask := j.count("cpus-per-task")
	cores := max(j.tasks*max(perTask, 1), j.count("cpus-per-gpu")*gpus, j.count("mincpus"))
	j.pass("cpus-per-gpu", "SLURM_CPUS_PER_GPU")
	if j.wish.Cores != "" {
		j.launcher.shareCores = true
		return largest(j.wish.Cores, cores)
	}
	if perTask > 0 {
		j.variables["SLURM_CPUS_PER_TASK"] = strconv.FormatInt(perTask, 10)
	}
	if d, has := j.first("cpus-per-task", "ntasks", "ntasks-per-node", "ntasks-per-gpu", "cpus-per-gpu", "mincpus"); has {
		j.set("--cores", &j.wish.Cores, strconv.FormatInt(cores, 10), d)
	}
	return cores
}

func (j *job) memory(cores, gpus int64) {
	if j.wish.Memory != "" {
		j.launcher.bookedMemory = true
		return
	}
	typed := j.isTyped("mem") || j.isTyped("mem-per-cpu") || j.isTyped("mem-per-gpu")
	for _, per := range []struct {
		name, variable string
		times          int64
	}{{"mem", "SLURM_MEM_PER_NODE", 1}, {"mem-per-cpu", "SLURM_MEM_PER_CPU", cores}, {"mem-per-gpu", "SLURM_MEM_PER_GPU", gpus}} {
		d, has := j.directives[per.name]
		if !has || typed && !j.isTyped(per.name) {
			continue
		}
		size, ok := Mebibytes(d.Value)
		switch {
		case j.wish.Memory != "":
			j.refuse(d, "only one of --mem, --mem-per-cpu and --mem-per-gpu may be given")
		case !ok || float64(size)*float64(per.times) > 1<<50:
			j.refuse(d, "write a size as 4000, 500M or 30G")
		case size == 0:
			j.refuse(d, "requesting all of a machine's memory isn't supported; give a size here, or with --memory")
		case per.times == 0:
			j.refuse(d, "the job has no GPUs; write --mem")
		}
		total := fmt.Sprintf("%dM", size*per.times)
		if size*per.times%1024 == 0 {
			total = strconv.FormatInt(size*per.times/1024, 10)
		}
		j.set("--memory", &j.wish.Memory, total, d)
		j.variables[per.variable] = strconv.FormatInt(size, 10)
	}
}

var size = text.Pattern(`^([0-9]{1,12}(?:\.[0-9]{1,6})?)(?:([kmgt])(?:i?b)?)?$`)

// Mebibytes reads a size of memory, rounded up. Slurm's units are binary however they are
// spelled: 30GB is 30 GiB.
func Mebibytes(value string) (int64, bool) {
	found := size().FindStringSubmatch(strings.ToLower(value))
	if found == nil {
		return 0, false
	}
	n, err := strconv.ParseFloat(found[1], 64)
	n *= map[string]float64{"k": 1. / 1024, "": 1, "m": 1, "g": 1 << 10, "t": 1 << 20}[found[2]]
	return int64(math.Ceil(n)), err == nil
}
