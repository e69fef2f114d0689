//go:build linux

package slurm

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/node/executor/batch"
	"starling/node/executor/process"
)

// margin is how much more time a job gets than its program and that's grace: the shim ends it
// in time, so that Slurm needn't.
const margin = 30 * time.Second

// Submit implements batch.System.
func (s *System) Submit(ctx context.Context, job *batch.Job) error {
	if err := s.accountOfJob(job).refreshEnd(ctx, job); err != nil { // an earlier submission, whose answer was lost, may have begun
		return fmt.Errorf("%w: %w", batch.ErrBusy, err)
	}
	to := s.queue(job.Despatch.Queue)
	c, err := s.clusterFor(ctx, s.known(ctx), to)
	if err != nil {
		return err
	}
	programs := s.Process
	programs.UserDirectory = s.directoryOf(job.Despatch)
	if failure := process.Prepare(job.Attempt, job.Run, job.Walltime, programs); failure != nil {
		return &batch.Refusal{Completion: *failure}
	}
	partitions, limit, _ := c.route(to, demandOf(job)) // sbatch has the last word
	err = s.sbatch(ctx, job, append(s.options(c, job, limit), onlyIn(to, partitions)...))
	if bare := roundUp(job.Walltime); bare < limit && tooLong(err) { // for a limit that we couldn't read
		err = s.sbatch(ctx, job, append(s.options(c, job, bare), onlyIn(to, partitions)...))
	}
	return err
}

func (s *System) sbatch(ctx context.Context, job *batch.Job, options []string) error {
	asked := time.Now()
	answer, err := s.accountOfJob(job).submit(ctx, job, options)
	var failed *commandError
	switch {
	case err == nil:
		s.noteAnswer(job, asked, answer)
	case errors.Is(err, errNoTurn):
		return fmt.Errorf("%w: %w", batch.ErrBusy, err)
	case errors.As(err, &failed):
		return judge(failed)
	}
	return err
}

// QueueOf implements batch.Limited.
func (s *System) QueueOf(job *batch.Job) string {
	return fmt.Sprintf("%q", s.queue(job.Despatch.Queue))
}

// timeLimit is that of a job whose program may run for some time; 0: for ever. Where the cluster
// gives no more than what was booked, the program has all of it, and its grace is Slurm's.
func (c *cluster) timeLimit(to despatch.Queue, walltime, grace time.Duration) time.Duration {
	if walltime == 0 {
		return 0
	}
	limit := roundUp(walltime + grace + margin)
	if most := c.maxTime(to); most > 0 && roundUp(walltime) <= most {
		return min(limit, most)
	}
	return limit
}

// roundUp rounds up to minutes, in which Slurm counts.
func roundUp(d time.Duration) time.Duration { return (d + time.Minute - 1).Truncate(time.Minute) }

// options are the arguments of sbatch that say what a job needs, and where it is queued.
func (s *System) options(c *cluster, job *batch.Job, limit time.Duration) []string {
	d := c.chooseModel(s.queue(job.Despatch.Queue), demandOf(job))
	return slices.Concat(s.size(c, d.machines, d.size, d.attributes, limit), s.choices(job.Despatch.Queue))
}

// size are the arguments of sbatch that say what a job needs: d on each of its machines.
func (s *System) size(c *cluster, machines int, d despatch.Capacity, attributes map[string][]string, limit time.Duration) []string {
	args := []string{
		"--nodes=" + strconv.Itoa(machines), "--ntasks=" + strconv.Itoa(machines), "--cpus-per-task=" + strconv.FormatInt(max(1, d.Cores), 10),
		"--mem=" + strconv.FormatInt(max(1, d.Memory)<<10, 10) + "M",
		"--time=" + minutes(limit),
	}
	if c.hasThreads() {
		args = append(args, "--threads-per-core=1")
	}
	if d.GPUs > 0 {
		option := s.GPUs
		if machines > 1 { // Slurm may spread a total unevenly, and srun would inherit it for one machine fewer
			option = strings.Replace(option, "--gpus=", "--gpus-per-node=", 1)
		}
		amount := strconv.FormatInt(d.GPUs, 10)
		if models := attributes[gpuModel]; len(models) > 0 {
			amount = models[0] + ":" + amount
		}
		args = append(args, strings.ReplaceAll(option, "{gpus}", amount))
	}
	return args
}

// queue is where a job goes: by the site's further arguments, which sbatch reads last, by the
// policy, or by the configuration.
func (s *System) queue(policy despatch.Queue) despatch.Queue {
	to := policy.Or(despatch.Queue{Partition: s.Partition, Account: s.Account, QOS: s.QOS, Reservation: s.Reservation})
	choices := map[string]*string{"--partition": &to.Partition, "--account": &to.Account, "--qos": &to.QOS, "--reservation": &to.Reservation}
	for _, argument := range s.Arguments {
		if option, value, is := strings.Cut(argument, "="); is && choices[option] != nil {
			*choices[option] = value
		}
	}
	return to
}

// choices are the arguments of sbatch that the policy and the configuration have.
func (s *System) choices(policy despatch.Queue) (args []string) {
	to := s.queue(policy)
	for _, choice := range []struct{ option, value string }{
		{"--partition=", to.Partition}, {"--account=", to.Account}, {"--qos=", to.QOS},
		{"--reservation=", to.Reservation}, {"--constraint=", s.Constraint},
	} {
		if choice.value != "" {
			args = append(args, choice.option+choice.value)
		}
	}
	return append(args, s.Arguments...)
}

// minutes is a time limit as sbatch reads it; 0 is none.
func minutes(limit time.Duration) string {
	if limit == 0 {
		return "UNLIMITED"
	}
	return strconv.Itoa(int(limit / time.Minute))
}
