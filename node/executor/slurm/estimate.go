//go:build linux

package slurm

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/batch"
)

// Estimate implements batch.Estimator, with sbatch --test-only.
func (s *System) Estimate(ctx context.Context, shape despatch.Shape) despatch.Estimate {
	c, to := s.last.Load(), s.queue(shape.Queue)
	if c == nil || len(c.machines) == 0 {
		return despatch.Estimate{}
	}
	if s.AsUser != nil {
		if _, err := s.checkLogin(ctx, to.Login); err != nil && ctx.Err() == nil {
			return s.refuseLogin(to.Login, refusalText(err))
		}
	}
	c, err := s.clusterFor(ctx, c, to)
	if err != nil {
		return s.refuseLogin(to.Login, whyUnusable(err))
	}
	walltime := time.Duration(shape.WalltimeSeconds * float64(time.Second))
	needs := demand{
		machines: shape.Machines, size: shape.Resources, attributes: shape.Attributes,
		walltime: walltime, grace: cmp.Or(s.Process.Grace, executor.DefaultGrace),
	}
	needs = c.chooseModel(to, needs)
	// Unless the site enforces limits at submission, sbatch gives a start to jobs that will never run.
	admitting, limit, refusal := c.route(to, needs)
	if refusal != "" {
		return despatch.Estimate{Refusal: refusal}
	}
	args := slices.Concat(s.size(c, max(1, shape.Machines), shape.Resources, needs.attributes, limit), s.choices(shape.Queue))
	args = append(args, onlyIn(to, admitting)...)
	as := s.accountOf(to.Login)
	start, err := s.firstStart(ctx, as, c, args, shape.NotBefore)
	if tooLong(err) { // as Submit would
		start, err = s.firstStart(ctx, as, c, append(args, "--time="+minutes(roundUp(walltime))), shape.NotBefore)
	}
	if err == nil {
		s.unusable.Remove(to.Login)
	}
	switch from := later(time.Now(), shape.NotBefore); {
	case unavailable(err) && slices.ContainsFunc(admitting, func(p string) bool { return needs.suitable(c.away, p) > 0 }):
		return despatch.Estimate{Refusal: "no machine in service can run a job of this size and duration", Away: true}
	case errors.Is(err, batch.ErrRefused):
		return despatch.Estimate{Refusal: refusalText(err)}
	case whyUnusable(err) != "":
		return s.refuseLogin(to.Login, whyUnusable(err))
	case err != nil || s.promises(c) && len(c.machines) == 1:
		return despatch.Estimate{}
	case s.promises(c): // the node knows all jobs, but not how they are spread over the machines
	case shape.Machines <= 1 && s.mayBeMisled(c, shape) && c.hasRoom(shape.Resources, admitting, from.Add(limit)):
		return despatch.Estimate{Start: from}
	case start.After(from.Add(time.Minute)):
		return despatch.Estimate{Start: start.Add(c.arrayDelay())}
	}
	return despatch.Estimate{Start: start}
}

func refusalText(err error) string {
	return strings.TrimPrefix(err.Error(), batch.ErrRefused.Error()+": ")
}

// onlyIn narrows a job's partitions. With EnforcePartLimits=ALL, sbatch refuses a job that one of them doesn't admit.
func onlyIn(to despatch.Queue, admitting []string) []string {
	if to.Partition == "" || len(admitting) == 0 {
		return nil
	}
	return []string{"--partition=" + strings.Join(admitting, ",")}
}

// admitting lists the partitions whose limits admit a job. If there is none, it says why not.
func (c *cluster) admitting(to despatch.Queue, size despatch.Capacity, walltime time.Duration) (names []string, refusal string) {
	if len(c.machines) > 0 && !slices.ContainsFunc(c.machines, func(m machine) bool { return m.cpusPerCore != c.machines[0].cpusPerCore }) {
		size.Cores *= c.machines[0].cpusPerCore
	}
	for _, p := range c.partitionsOf(to) {
		if why := c.accounts.limitsIn(p, to).exceeded(size, walltime); why != "" {
			refusal = why + " in the partition " + p.name
			continue
		}
		names = append(names, p.name)
	}
	if len(names) > 0 {
		return names, ""
	}
	return nil, refusal
}

// maxTests bounds the calls for one estimate.
const maxTests = 3

// firstStart asks when a job would start. Where a reservation of others has the only machines
// that are large enough, Slurm says that there are none, so it is asked again for the time after.
func (s *System) firstStart(ctx context.Context, as account, c *cluster, args []string, from time.Time) (start time.Time, err error) {
	begins := []time.Time{from}
	for _, r := range c.others {
		if r.end.After(later(from, time.Now())) {
			begins = append(begins, r.end)
		}
	}
	if slices.SortFunc(begins, time.Time.Compare); len(begins) > maxTests {
		begins = append(begins[:maxTests-1], begins[len(begins)-1])
	}
	for _, begin := range begins {
		if start, err = s.test(ctx, as, args, begin); !unavailable(err) {
			break
		}
	}
	return start, err
}

// unavailable reports whether Slurm has found no machine for a job.
func unavailable(err error) bool {
	return err != nil && strings.Contains(err.Error(), "node configuration is not available")
}

var willStart = regexp.MustCompile(`to start at (\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)`)

// test runs sbatch --test-only.
func (s *System) test(ctx context.Context, as account, args []string, begin time.Time) (time.Time, error) {
	if !s.estimates.Allow() {
		return time.Time{}, errors.New("too many estimates")
	}
	if err := s.calls.Wait(ctx); err != nil {
		return time.Time{}, err
	}
	if !begin.IsZero() {
		args = append(slices.Clone(args), "--begin="+begin.UTC().Format(timeLayout))
	}
	said, err := as.estimate(ctx, args)
	var failed *commandError
	if errors.As(err, &failed) {
		return time.Time{}, judge(failed)
	}
	if err != nil {
		return time.Time{}, err
	}
	found := willStart.FindStringSubmatch(said)
	if found == nil {
		return time.Time{}, errors.New("sbatch didn't report a start time")
	}
	return instant(found[1]), nil
}

// arrayDelay is how long the runs of others' arrays take that Slurm's estimate leaves out: it
// counts an array as one job.
func (c *cluster) arrayDelay() time.Duration {
	var cores int64
	for _, m := range c.machines {
		cores += m.size.Cores
	}
	all, first := c.arrayWork()
	return time.Duration(min((all-first)/float64(max(1, cores)), farthest.Seconds())) * time.Second
}

// hasRoom reports whether a machine of some partitions has room for a job until its end, and no
// other job waits for one.
func (c *cluster) hasRoom(size despatch.Capacity, partitions []string, end time.Time) bool {
	if slices.ContainsFunc(c.uses, func(u use) bool { return u.pending && !u.blocked && !u.unexamined && (c.own[u.job] || c.ahead(u)) }) {
		return false
	}
	if c.reservation.name != "" || slices.ContainsFunc(c.others, func(r reservation) bool { return r.start.Before(end) }) {
		return false
	}
	return slices.ContainsFunc(c.machines, func(m machine) bool {
		return slices.ContainsFunc(m.partitions, func(p string) bool { return slices.Contains(partitions, p) }) &&
			holds(within(add(m.size, minus(m.taken)), m.total()), size) && (!c.exclusive || m.taken.Cores == 0)
	})
}

// mayBeMisled reports whether pending jobs may be why Slurm expects a late start. It counts each as
// a whole machine, even one that waits for another job or is about to start. The survey misses the
// latest of them; but it also misses constraints and private jobs, which Slurm knows better.
func (s *System) mayBeMisled(c *cluster, shape despatch.Shape) bool {
	return slices.ContainsFunc(c.uses, c.ahead) || !c.private && s.Constraint == "" && len(s.Arguments)+len(shape.Attributes) == 0
}
