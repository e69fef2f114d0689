package sessions

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

// usage compares what a job, or the runs of an array, really used with what each had booked.
type usage struct {
	ran, measured int     // how many have started, and how many of them have a measurement
	seconds       float64 // measured, in all
	cores, memory []int64 // the sizes that were booked; memory in GiB
	machines      int64

	peakBytes               int64   // of the largest; 0: not measured
	cpuSeconds, coreSeconds float64 // used and booked, where CPU time was measured
	busiest                 float64 // the most cores that one of them kept busy, on average

	running     bool // some have not ended
	brief       bool // all of them were too short for a measurement
	interactive bool
}

// minMeasured is how long a program must run until every back end that measures has a sample.
const minMeasured = 3 * time.Second

func usageOf(jobs ...*ivoa.Session) usage {
	u := usage{brief: true}
	for _, job := range jobs {
		if compute, ok := job.Compute.(*ivoa.SimpleComputeResource); ok && (job.Usage != nil || !job.Started.IsZero()) {
			u.add(job, compute)
		}
	}
	return u
}

func (u *usage) add(job *ivoa.Session, compute *ivoa.SimpleComputeResource) {
	u.ran++
	u.running = u.running || !client.Terminal(job.Phase)
	u.interactive = u.interactive || isNotebook(job)
	m := job.Usage
	if m == nil {
		u.brief = u.brief && job.Ended.Sub(job.Started.Time) < minMeasured
		return
	}
	cores := bookedOf(compute.Cores)
	u.brief = u.brief && m.Seconds < minMeasured.Seconds()
	u.measured, u.seconds, u.machines = u.measured+1, u.seconds+m.Seconds, max(u.machines, int64(compute.Machines))
	u.cores, u.memory = append(u.cores, cores), append(u.memory, bookedOf(compute.Memory))
	if m.PeakMemoryBytes != nil {
		u.peakBytes = max(u.peakBytes, *m.PeakMemoryBytes)
	}
	if m.CPUSeconds != nil && m.Seconds > 0 {
		u.cpuSeconds, u.coreSeconds = u.cpuSeconds+*m.CPUSeconds, u.coreSeconds+float64(cores)*m.Seconds
		u.busiest = max(u.busiest, *m.CPUSeconds/m.Seconds)
	}
}

func bookedOf(r *ivoa.Range) int64 {
	if r == nil || r.Max == nil {
		return 0
	}
	return *r.Max
}

// text is "memory 159 MiB of 4 GiB, CPU 93 % of 2 cores", or says that nothing was measured; "" if nothing has run.
func (u usage) text() string {
	switch {
	case u.ran == 0:
		return ""
	case u.measured > 0:
		return u.memoryText() + ", " + u.cpuText() + u.scope()
	case u.running:
		return "no measurement yet"
	case u.brief:
		return "too short to measure"
	}
	return "not measured at this site"
}

func (u usage) memoryText() string {
	switch {
	case u.peakBytes == 0 && u.brief:
		return "too short to measure memory"
	case u.peakBytes == 0:
		return "memory not measured"
	case u.ran > 1:
		return fmt.Sprintf("memory up to %s of %s GiB", display.Size(u.peakBytes), sizes(u.memory))
	}
	return fmt.Sprintf("memory %s of %s GiB", display.Size(u.peakBytes), sizes(u.memory))
}

func (u usage) cpuText() string {
	if u.coreSeconds == 0 {
		return "CPU not measured"
	}
	cores := sizes(u.cores) + " cores"
	if slices.Max(u.cores) == 1 {
		cores = "1 core"
	}
	return "CPU " + display.Percent(u.cpuSeconds/u.coreSeconds) + " of " + cores
}

// scope says what the numbers leave out.
func (u usage) scope() (text string) {
	if u.running {
		text += " so far"
	}
	if u.machines > 1 {
		text += fmt.Sprintf(", on the first of %d machines", u.machines)
	}
	if u.measured < u.ran {
		text += fmt.Sprintf(" (%d of %d runs measured)", u.measured, u.ran)
	}
	return text
}

// sizes is "4", or "2–4" where runs have booked different ones.
func sizes(booked []int64) string {
	return rangeText(&ivoa.Range{Min: new(slices.Min(booked)), Max: new(slices.Max(booked))}, "")
}

const (
	// minAdvised is how long a job, or all runs of an array together, must have run for advice to be worth a line.
	minAdvised = 10 * time.Second
	// A booking is far too large if it is this many times what was used.
	farTooMuch = 3
	// memoryMargin leaves room for larger inputs, and for peaks between two samples.
	memoryMargin = 1.5
	// coreSlack keeps a program with one thread and a few helpers at one core.
	coreSlack = 0.1
)

// advice names the flags for a job that has completed with far less than it booked; "" if there is none. It never goes
// below 1 core and 1 GiB, which are the defaults. A notebook idles by nature, and of several machines only one is measured.
func (u usage) advice(phase ivoa.SessionPhase) string {
	if phase != ivoa.SessionCompleted || u.seconds < minAdvised.Seconds() || u.machines > 1 || u.interactive {
		return ""
	}
	var flags []string
	suggest := func(flag string, used, enough float64, booked []int64) {
		enough, has := max(1, math.Ceil(enough)), float64(slices.Max(booked))
		if used*farTooMuch <= has && enough < has {
			flags = append(flags, flag+" "+strconv.Itoa(int(enough)))
		}
	}
	if u.coreSeconds > 0 {
		suggest("--cores", u.busiest, u.busiest-coreSlack, u.cores)
	}
	if gib := float64(u.peakBytes) / (1 << 30); gib > 0 {
		suggest("--memory", gib, gib*memoryMargin, u.memory)
	}
	if len(flags) == 0 {
		return ""
	}
	return "far more was booked than used; next time try " + strings.Join(flags, " ")
}

// tellUsage prints the usage of jobs, with advice if their whole has completed.
func tellUsage(a *cli.App, phase ivoa.SessionPhase, jobs ...*ivoa.Session) {
	u := usageOf(jobs...)
	point(a, "used", u.text())
	point(a, "advice", u.advice(phase))
}
