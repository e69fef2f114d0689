//go:build linux

package shim

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"

	"golang.org/x/sys/unix"
)

// coreLimit is how a job is held to its cores: by a cgroup, by CPU affinity, or not at all.
type coreLimit struct {
	cgroup string
	cpus   []int
}

// enterCores puts the calling thread under a job's core limit, and returns the function that takes
// it out again. A child that is forked meanwhile inherits the limit before it can start others.
func (s *server) enterCores(j *job) (leave func()) {
	if j.Cores <= 0 {
		return func() {}
	}
	if j.Cgroup != "" {
		dir, err := enterNewCgroup(j.Job)
		if err == nil {
			j.cores.cgroup = dir
			return func() { complain("leave a job's cgroup", moveThread(j.Cgroup)) }
		}
		complain("use CPU affinity instead of a cgroup", err)
	}
	var allowed unix.CPUSet
	if err := unix.SchedGetaffinity(0, &allowed); err != nil || j.Cores >= allowed.Count() {
		complain("read the CPU affinity", err)
		return func() {}
	}
	j.cores.cpus = s.cpus.take(&allowed, j.Cores)
	complain("set the CPU affinity", unix.SchedSetaffinity(0, cpuSet(j.cores.cpus)))
	return func() { complain("restore the CPU affinity", unix.SchedSetaffinity(0, &allowed)) }
}

// rejoinCores is enterCores for a job that has its limit already.
func (j *job) rejoinCores() (leave func()) {
	if j.cores.cgroup != "" {
		complain("enter a job's cgroup", moveThread(j.cores.cgroup))
		return func() { complain("leave a job's cgroup", moveThread(j.Cgroup)) }
	}
	var allowed unix.CPUSet
	if len(j.cores.cpus) == 0 || unix.SchedGetaffinity(0, &allowed) != nil {
		return func() {}
	}
	complain("set the CPU affinity", unix.SchedSetaffinity(0, cpuSet(j.cores.cpus)))
	return func() { complain("restore the CPU affinity", unix.SchedSetaffinity(0, &allowed)) }
}

// releaseCores undoes enterCores when a job's processes have ended.
func (s *server) releaseCores(j *job) {
	if j.cores.cgroup != "" {
		complain("remove a job's cgroup", os.Remove(j.cores.cgroup))
	}
	s.cpus.release(j.cores.cpus)
	j.cores = coreLimit{}
}

// repin moves back the threads that have left a job's CPUs. Any program may change its affinity,
// and MPI launchers do. Threads that are bound to some of the job's CPUs stay there.
func (s *server) repin(j *job) {
	if len(j.cores.cpus) == 0 {
		return
	}
	own := cpuSet(j.cores.cpus)
	s.visit(j, func(pid, _ int) {
		threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid)) // it may have ended
		for _, thread := range threads {
			var foreign unix.CPUSet
			id, err := strconv.Atoi(thread.Name())
			if err != nil || unix.SchedGetaffinity(id, &foreign) != nil {
				continue
			}
			for _, cpu := range j.cores.cpus {
				foreign.Clear(cpu)
			}
			if foreign.Count() > 0 {
				_ = unix.SchedSetaffinity(id, own)
			}
		}
	})
}

// cpuPool hands out the CPUs that the fewest jobs have. A site may offer more cores than it has,
// so jobs may have to share one.
type cpuPool struct {
	mu   sync.Mutex
	jobs map[int]int // by CPU
}

// take chooses n of the allowed CPUs, which are more than n.
func (p *cpuPool) take(allowed *unix.CPUSet, n int) []int {
	var cpus []int
	for cpu, count := 0, allowed.Count(); len(cpus) < count; cpu++ {
		if allowed.IsSet(cpu) {
			cpus = append(cpus, cpu)
		}
	}
	// Start anywhere, or all executors of a machine would choose its first CPUs.
	first := rand.IntN(len(cpus))
	cpus = slices.Concat(cpus[first:], cpus[:first])

	p.mu.Lock()
	defer p.mu.Unlock()
	if p.jobs == nil {
		p.jobs = map[int]int{}
	}
	slices.SortStableFunc(cpus, func(a, b int) int { return cmp.Compare(p.jobs[a], p.jobs[b]) })
	for _, cpu := range cpus[:n] {
		p.jobs[cpu]++
	}
	return cpus[:n]
}

func (p *cpuPool) release(cpus []int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, cpu := range cpus {
		p.jobs[cpu]--
	}
}

func cpuSet(cpus []int) *unix.CPUSet {
	var set unix.CPUSet
	for _, cpu := range cpus {
		set.Set(cpu)
	}
	return &set
}

// complain writes an error, if there is one, to the shim's log.
func complain(doing string, err error) {
	if err != nil {
		fmt.Fprintf(os.Stderr, "shim: %s: %v\n", doing, err)
	}
}
