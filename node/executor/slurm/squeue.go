//go:build linux

package slurm

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"starling/api/despatch"
)

// useFormat is what squeue tells of everybody's jobs. It has no names or directories, which are
// whatever their users like.
const useFormat = "JobID:|,State:|,StartTime:|,EndTime:|,NumCPUs:|,NumNodes:|,tres:|,tres-per-node:|,tres-per-job:|," +
	"NodeList:|,Partition:|,Reservation:|,TimeLimit:|,ArrayTaskID:|,Reason:|"

// use is what a job has of the machines, or waits for.
type use struct {
	job         string // its number
	pending     bool
	start, end  time.Time         // zero: not known
	what        despatch.Capacity // on all of its machines together, and in Slurm's CPUs
	hosts       []string
	partitions  []string
	reservation string
	limit       time.Duration
	// tasks is how many runs of an array wait, if nothing but the lack of machines holds them back.
	tasks int64
	// blocked says that it waits for something else than machines, such as another job.
	blocked bool
	// unexamined says that the scheduler hasn't looked at it yet.
	unexamined bool
}

// parseUses reads what squeue tells of jobs.
func parseUses(text string) (all []use, err error) {
	for line := range strings.Lines(text) {
		f := strings.Split(strings.TrimSpace(line), "|")
		if len(f) < 15 && len(all) > 0 { // the reason of the one before has several lines
			continue
		}
		if len(f) < 15 {
			return nil, fmt.Errorf("squeue printed %.200q, which can't be parsed as a job", line)
		}
		u := use{
			job: f[0], pending: f[1] == "PENDING", start: instant(f[2]), end: instant(f[3]), hosts: expandHosts(f[9]),
			partitions: strings.Split(f[10], ","), reservation: strings.TrimPrefix(f[11], "(null)"), limit: duration(f[12]),
			what: despatch.Capacity{Cores: number(f[4]), Memory: parseTRES(f[6]).Memory, GPUs: countGPUs(f[7])*max(1, number(f[5])) + countGPUs(f[8])},
		}
		u.blocked = u.pending && !slices.ContainsFunc(inLine, func(reason string) bool { return strings.HasPrefix(f[14], reason) })
		u.unexamined = u.pending && f[14] == "None"
		if u.pending && !u.blocked && !strings.Contains(f[13], "%") {
			u.tasks = int64(len(numbers(f[13])))
		}
		all = append(all, u)
	}
	return all, nil
}

// inLine begin the reasons of jobs that wait for machines.
var inLine = []string{"Resources", "Priority", "None", "ReqNodeNotAvail", "Nodes required for job"}
