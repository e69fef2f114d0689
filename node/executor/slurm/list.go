//go:build linux

package slurm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/federation/backoff"
	"starling/node/executor/batch"
	"starling/node/executor/process"
	"starling/node/executor/work"
)

// jobFormat is what squeue tells of a job. Its owner can put anything into its name, such as the line of another job, so
// the name has a fixed width.
const (
	jobFormat = "%i|%U|%T|%V|%S|%M|%l|%N|%P|%r|%63j"
	nameWidth = 63
	// dirFormat is added only for this user's own jobs, since a directory is as free as a name.
	dirFormat = "|%Z"
)

// listed is a job as squeue has it, or sacct.
type listed struct {
	id, state, name string
	uid             int
	login           string // "" for a job of this process's own account
	machine, reason string
	partitions      []string
	dir             work.Dir // "" if the jobs of logins are listed
	submitted       time.Time
	start           time.Time     // or when it is expected to
	elapsed         time.Duration // without the time for which it was suspended
	limit           time.Duration // 0: none
	cancelledBy     *int          // a uid, which only sacct tells
}

// jobs asks for the jobs of this user and of those that it follows, also those that have ended, of one name or of all.
func (s *System) jobs(ctx context.Context, name string) ([]listed, error) {
	all, err := s.listings.do(ctx, nil, s.turnToList, func(ctx context.Context, _ []string) ([]listed, error) {
		s.listed.Store(time.Now().UnixNano())
		// Without --all, squeue leaves out the jobs in hidden partitions.
		text, _, err := s.exec(ctx, "", "squeue", append([]string{"--all", "--noheader", "--states=all"}, s.whoseJobs()...)...)
		if err != nil {
			return nil, err
		}
		jobs, err := parseJobs(text)
		return s.following.identify(jobs, s.AsUser != nil), err
	})
	if name == "" {
		return all, err
	}
	var named []listed
	for _, j := range all {
		if j.name == name {
			named = append(named, j)
		}
	}
	return named, err
}

// whoseJobs are the arguments of squeue that choose the users, and the format that is safe with them.
func (s *System) whoseJobs() []string {
	if s.AsUser != nil { // --user would fail for a login that has been deleted
		return []string{"--format=" + jobFormat}
	}
	return []string{"--me", "--format=" + jobFormat + dirFormat}
}

// turnToList waits until squeue may be run. When calls are scarce, listings get a fifth of them,
// which leaves the rest for sbatch.
func (s *System) turnToList(ctx context.Context) error {
	if s.calls.Tokens() < float64(s.calls.Burst())/2 {
		interval := time.Duration(5 / float64(s.calls.Limit()) * float64(time.Second))
		backoff.Sleep(ctx, time.Until(time.Unix(0, s.listed.Load()).Add(interval)))
	}
	return s.calls.Wait(ctx)
}

// jobStart matches the fields of jobFormat before the name.
var jobStart = regexp.MustCompile(`^(\d[^|\n]*)\|(\d+)` + strings.Repeat(`\|([^|\n]*)`, 7) + `\|([^|]*)\|`)

func parseJobs(text string) (all []listed, err error) {
	for text != "" {
		f := jobStart.FindStringSubmatch(text)
		if f == nil || len(text) < len(f[0])+nameWidth {
			line, rest, _ := strings.Cut(text, "\n")
			if len(all) == 0 { // else the directory of the one before has several lines
				return nil, fmt.Errorf("squeue printed %.200q, which can't be parsed as a job", line)
			}
			text = rest
			continue
		}
		name := text[len(f[0]):][:nameWidth]
		dir, rest, _ := strings.Cut(text[len(f[0])+nameWidth:], "\n")
		all = append(all, listed{
			id: f[1], uid: int(number(f[2])), state: f[3], submitted: instant(f[4]), start: instant(f[5]), elapsed: duration(f[6]), limit: duration(f[7]),
			machine: f[8], partitions: strings.Split(f[9], ","), reason: f[10],
			name: strings.TrimRight(name, " "), dir: work.Dir(strings.TrimPrefix(dir, "|")),
		})
		text = rest
	}
	return all, nil
}

const timeLayout = "2006-01-02T15:04:05"

// instant reads a time of Slurm's; the zero time where there is none.
func instant(text string) time.Time {
	at, err := time.Parse(timeLayout, text)
	if err != nil {
		return time.Time{}
	}
	return at
}

// duration reads a time limit of Slurm's, D-HH:MM:SS and less; 0 where there is none.
func duration(text string) time.Duration {
	days, clock, found := strings.Cut(text, "-")
	if !found {
		days, clock = "0", text
	}
	parts := strings.Split(clock, ":")
	if len(parts) == 1 { // minutes
		parts = append(parts, "0")
	}
	total, err := strconv.Atoi(days)
	total *= 24
	for len(parts) < 3 {
		parts = append([]string{"0"}, parts...)
	}
	for i, part := range parts {
		n, failed := strconv.Atoi(part)
		if err = errors.Join(err, failed); i > 0 {
			total *= 60
		}
		total += n
	}
	if err != nil { // UNLIMITED, INVALID, NOT_SET
		return 0
	}
	return time.Duration(total) * time.Second
}

// phase is where a job stands that is in a state of Slurm's.
func phase(state string) batch.Phase {
	switch state {
	case "PENDING", "CONFIGURING", "EXPEDITING", "REQUEUED", "REQUEUE_FED", "REQUEUE_HOLD", "RESV_DEL_HOLD", "SPECIAL_EXIT":
		return batch.Waiting
	case "RUNNING", "SUSPENDED", "COMPLETING", "STOPPED", "SIGNALING", "STAGE_OUT", "RESIZING":
		return batch.Running
	}
	return batch.Ended
}

func (j listed) status() batch.Status {
	status := batch.Status{}
	if status.Phase = phase(j.state); status.Phase == batch.Waiting {
		status = explain(j.reason)
	}
	if status.Hopeless && len(j.partitions) > 1 && dependsOnPartition(j.reason) { // Slurm shows the reason of any one of them
		status = batch.Status{Reason: "it is waiting for any of the site's partitions that can run it; in one of them, " + status.Reason}
	}
	status.Start = j.start
	return status
}

// List implements batch.System.
func (s *System) List(ctx context.Context) (map[string]batch.Status, error) {
	jobs, err := s.jobs(ctx, "")
	if err != nil {
		return nil, err
	}
	all, machines := map[string]batch.Status{}, s.machinesByName()
	for _, j := range jobs {
		status := j.status()
		status.Machine = machines[j.machine]
		if status.Phase == batch.Running && j.dir != "" && process.Exit(j.dir) != nil {
			status.Phase = batch.Ended // Slurm needs a while to notice, and minutes after a restart
		}
		// A lost answer may have led to a second job, whose program won't run.
		if other, twice := all[j.name]; !twice || liveness[status.Phase] > liveness[other.Phase] {
			all[j.name] = status
		}
	}
	return all, nil
}

func (s *System) machinesByName() map[string]despatch.Machine {
	all := map[string]despatch.Machine{}
	for _, m := range cmp.Or(s.last.Load(), &cluster{}).machines {
		all[m.name] = despatch.Machine{Name: m.name, Size: m.total()}
	}
	return all
}

var liveness = map[batch.Phase]int{batch.Ended: 0, batch.Waiting: 1, batch.Running: 2}

// look is how often it is looked whether a program has ended.
const look = 100 * time.Millisecond

// Watch implements batch.Watcher: programs say in the shared directory that they have ended,
// which costs nobody anything to find out, so that Slurm needn't be asked often.
func (s *System) Watch(ctx context.Context, changed func()) {
	var last time.Time
	for ticker := time.NewTicker(look); ; {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			ticker.Stop()
			return
		}
		info, err := os.Stat(filepath.Join(s.Root, process.LastFile))
		if err == nil && !info.ModTime().Equal(last) {
			last = info.ModTime()
			changed()
		}
	}
}
