//go:build linux

package slurm

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"starling/node/executor"
	"starling/node/executor/batch"
	"starling/node/executor/shim"
)

// Cancel implements batch.System. A program that runs is asked to end by its shim, which knows
// which of its processes to ask, and kills it when the grace is over. Without a grace Slurm
// ends it, too.
func (s *System) Cancel(ctx context.Context, name string, grace time.Duration) error {
	jobs, err := s.jobs(ctx, name)
	if err != nil {
		return err
	}
	var failures []error
	for _, j := range jobs {
		if phase(j.state) == batch.Ended {
			continue
		}
		if j.state == "RUNNING" {
			seconds := grace.Seconds()
			err := s.accountOf(j.login).request(ctx, j, shim.Request{Stop: cmp.Or(string(j.dir), shim.OwnJob), GraceSeconds: &seconds})
			if err == nil && grace > 0 {
				continue
			}
		}
		failures = append(failures, s.accountOf(j.login).cancel(ctx, j))
	}
	return errors.Join(failures...)
}

// scancel signals a job, in one call with all others of a batch. They must have the same options.
func (s *System) scancel(ctx context.Context, b *batcher[string], id string, options ...string) error {
	said, err := b.do(ctx, []string{id}, s.calls.Wait, func(ctx context.Context, ids []string) (string, error) {
		_, said, err := s.exec(ctx, "", "scancel", slices.Concat(options, ids)...)
		return said, err
	})
	if err == nil || !strings.Contains(said, "on job id ") {
		return err
	}
	for line := range strings.Lines(said) { // one for each job that it couldn't signal
		if strings.Contains(line, "on job id "+id+":") && !hasEnded(line) {
			return errors.New(strings.TrimSpace(line))
		}
	}
	return nil
}

// hasEnded reports whether that is why scancel complains of a job.
func hasEnded(complaint string) bool {
	return strings.Contains(complaint, "Invalid job id") || strings.Contains(complaint, "already complet")
}

// Extend implements batch.Extender. Most clusters let only their administrators give a job
// more time.
func (s *System) Extend(ctx context.Context, job *batch.Job) error {
	if err := executor.CheckDirectory(ctx); err != nil { // the shim reads its new limit there
		return err
	}
	jobs, err := s.jobs(ctx, job.Name)
	if err != nil {
		return err
	}
	c, to := s.known(ctx), s.queue(job.Despatch.Queue)
	for _, j := range jobs {
		if phase(j.state) == batch.Ended {
			continue
		}
		to.Partition = strings.Join(j.partitions, ",")
		partitions, limit, refusal := c.route(to, demandOf(job))
		if refusal != "" { // Slurm lets its operators pass the limits
			return errors.New(refusal)
		}
		if j.limit > 0 && (limit > j.limit || limit == 0) {
			update := []string{"update", "JobId=" + j.id, "TimeLimit=" + minutes(limit)}
			if len(partitions) > 0 && len(partitions) < len(j.partitions) { // only a pending job has several
				update = append(update, "Partition="+strings.Join(partitions, ","))
			}
			if _, err := s.run(ctx, "", "scontrol", update...); err != nil {
				return err
			}
		}
		if err := s.accountOf(j.login).request(ctx, j, shim.Request{Lengthen: string(job.Dir), WalltimeSeconds: job.Walltime.Seconds()}); err != nil {
			return err
		}
	}
	return nil
}
