//go:build linux

package shim

import (
	"fmt"
	"runtime"
	"strconv"
	"time"

	"starling/api/despatch"
	"starling/node/executor/meter"
	"starling/node/executor/shim/procs"
)

const (
	// The pause between two measurements is a tenth of the job's age, within these bounds. It is at
	// least measureShare times the CPU time of a measurement.
	minMeasurePause = 100 * time.Millisecond
	maxMeasurePause = time.Second
	measureShare    = 200
	// negligible is how much memory may be counted twice, to spare the expensive sum.
	negligible = 16 << 20
	// clockTick is the unit of times in /proc: USER_HZ is 100 on all of Linux's architectures.
	clockTick = 10 * time.Millisecond
)

// gauge measures what a job uses. It reads /proc, with or without a cgroup: those of jobs have no memory controller.
// It is apart from enforce, whose checks must not become rarer because measurements are expensive.
type gauge struct {
	meter  *meter.Meter
	tmpfs  tmpfsUsage
	mapped uint64 // the most that one process had of files on disk
}

// measure measures a job until done is closed.
func (s *server) measure(j *job, done <-chan struct{}) *gauge {
	disk := meter.LocalDisk
	if s.foreground {
		disk = meter.SharedDisk
	}
	g := &gauge{meter: meter.New(j.Dir, disk, nil)}
	defer g.tmpfs.close()
	for pause := minMeasurePause; ; {
		select {
		case <-done:
			return g
		case <-time.After(pause):
		}
		cost := g.sample(s, j)
		pause = max(min(max(time.Since(j.began)/10, minMeasurePause), maxMeasurePause), measureShare*cost)
	}
}

// sample takes one measurement, and returns the CPU time that this took.
func (g *gauge) sample(s *server, j *job) (cost time.Duration) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	began := threadTime()
	cpu := time.Duration(j.reaped.Load() + j.shellCPU.Load())
	var pids []int
	s.visit(j, func(pid, depth int) { // parents come first, so a child that ends meanwhile doesn't count twice
		if depth >= j.Depth {
			g.tmpfs.open(pid, j.Tmpfs)
		}
		pids, cpu = append(pids, pid), cpu+cpuTime(pid)
	})
	if memory := g.memory(pids); memory > 0 { // else the job has just ended
		g.meter.Add(j.runTime(), cpu, int64(memory))
	}
	return threadTime() - began
}

// memory is what counts against the job's limit.
func (g *gauge) memory(pids []int) uint64 {
	var private, shared, largest uint64
	for _, pid := range pids {
		p, s := resident(pid)
		files, _, _ := readSizes(fmt.Sprintf("/proc/%d/status", pid), "RssFile:", "RssFile:")
		private, shared, largest, g.mapped = private+p, shared+s, max(largest, p+s), max(g.mapped, files)
	}
	if private+shared-largest > negligible { // forked workers share their parent's pages
		private, shared = 0, 0
		for _, pid := range pids {
			p, s := proportional(pid)
			private, shared = private+p, shared+s
		}
	}
	return private + max(shared, g.tmpfs.bytes())
}

// cpuTime is that of a process, and of the children that it has waited for.
func cpuTime(pid int) (sum time.Duration) {
	const utime, cstime = 11, 14 // with stime and cutime between them
	if fields := procs.Stat(pid); len(fields) > cstime {
		for _, field := range fields[utime : cstime+1] {
			ticks, _ := strconv.ParseInt(field, 10, 64)
			sum += time.Duration(ticks) * clockTick
		}
	}
	return sum
}

// total completes the measurements of a job that has ended with the kernel's own counts.
func (g *gauge) total(exit *Exit, age time.Duration) *despatch.Usage {
	usage := despatch.Usage{CPUSeconds: new(meter.Seconds(exit.cpu()))}
	if sampled := g.meter.Usage(); sampled != nil {
		usage = *sampled
		usage.CPUSeconds = new(max(*sampled.CPUSeconds, meter.Seconds(exit.cpu())))
	}
	usage.Seconds = max(usage.Seconds, meter.Seconds(age)) // the program may have ended during the last sample
	// The kernel knows a peak between two samples, too. But it counts mapped files, and starts
	// a child at the size of its parent: a peak that isn't clearly above the shim's may be the shim's.
	own, _, _ := readSizes("/proc/self/status", "VmHWM:", "VmHWM:")
	if own > 0 && exit.MaxRSS > int64(own)+negligible {
		usage.PeakMemoryBytes = max(usage.PeakMemoryBytes, exit.MaxRSS-int64(g.mapped))
	}
	return &usage
}

// cpu is the CPU time of the processes that the shim has waited for.
func (e *Exit) cpu() time.Duration { return seconds(e.UserSeconds + e.SystemSeconds) }
