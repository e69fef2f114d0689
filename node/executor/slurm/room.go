//go:build linux

package slurm

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/node/executor/batch"
)

// gpuModel is the attribute that has the models of GPUs, which are the types of Slurm's gres.
const gpuModel = "gpu-model"

// Room implements batch.System.
func (s *System) Room(ctx context.Context) (room batch.Room, err error) {
	c, err := s.survey(ctx)
	if err != nil {
		return room, err
	}
	if len(c.machines) == 0 {
		return room, batch.Unusable(withoutMachines(c))
	}
	room.Faults = s.setupFaults(c)
	var models []string
	for _, m := range c.machines {
		total := m.total()
		room.Capacity, total.Storage = add(room.Capacity, total), s.Storage
		room.Machines, models = append(room.Machines, total), append(models, m.models...)
	}
	for _, m := range c.away {
		room.Away = append(room.Away, add(m.total(), despatch.Capacity{Storage: s.Storage}))
	}
	room.Capacity.Storage, room.Images = s.Storage, s.Process.Images
	room.Capacity.Cores = tighter(room.Capacity.Cores, c.reservation.total*c.machines[0].coresPerPhysical)
	if slices.Sort(models); len(models) > 0 {
		room.Attributes = map[string][]string{gpuModel: slices.Compact(models)}
	}
	for _, to := range s.queues() {
		longest := c.maxTime(to)
		if room.MaxWalltime = max(room.MaxWalltime, longest); longest == 0 {
			room.MaxWalltime = 0
			break
		}
	}
	if s.promises(c) || c.reservation.name != "" {
		room.Windows = c.windows()
	}
	if !s.promises(c) {
		room.Expected = c.expected(time.Now(), room.Capacity)
	}
	return room, nil
}

func withoutMachines(c *cluster) string {
	if len(c.away) > 0 {
		return "all of its machines in Slurm are drained or down, so jobs have to wait; sinfo --list-reasons says why"
	}
	return "its partition in Slurm has no machines that can run jobs; see executor.slurm.partition, and sinfo --all"
}

// promises reports whether starts can be promised. The node can't plan for jobs that take more
// than they have booked, as they do where each gets a whole machine.
func (s *System) promises(c *cluster) bool { return s.Dedicated && !c.exclusive }

// queues are all to which jobs may be submitted. Several rules of the policy can make one together.
func (s *System) queues() []despatch.Queue {
	all := []despatch.Queue{s.queue(despatch.Queue{})}
	for _, rule := range s.Queues {
		for _, other := range s.Queues {
			all = append(all, s.queue(rule), s.queue(rule.Or(other)))
		}
	}
	return all
}

// known is the cluster as it was last surveyed; an empty one if Slurm has never answered.
func (s *System) known(ctx context.Context) *cluster {
	if s.last.Load() == nil {
		_, _ = s.survey(ctx) // whatever is asked next fails for the same reason
	}
	return cmp.Or(s.last.Load(), &cluster{})
}

// survey asks Slurm what it has.
func (s *System) survey(ctx context.Context) (c *cluster, err error) {
	c = &cluster{}
	if c.settings, err = s.settings(ctx); err != nil {
		return nil, err
	}
	for _, ask := range []func(context.Context, *cluster) error{s.askPartitions, s.askMachines, s.askReservations, s.askJobs} {
		if err := ask(ctx, c); err != nil {
			return nil, err
		}
	}
	s.last.Store(c)
	return c, nil
}

// settingsTTL is how long Slurm's configuration and the limits of accounts are believed.
const settingsTTL = 5 * time.Minute

func (s *System) settings(ctx context.Context) (settings, error) {
	last := cmp.Or(s.last.Load(), &cluster{}).settings
	isUnsettled := len(last.faults) > 0 || s.AsUser != nil && (last.private && !last.role.isOperator || len(s.helpers.recentRefusals()) > 0)
	if time.Since(last.read) < settingsTTL && !isUnsettled { // an operator may be waiting to see the effect of a change
		return last, nil
	}
	text, err := s.run(ctx, "", "scontrol", "show", "config")
	if err != nil {
		return last, err
	}
	config := parseSettings(text)
	now := settings{
		read: time.Now(), name: config["ClusterName"], private: strings.Contains(config["PrivateData"], "jobs"), linear: config["SelectType"] == "select/linear",
		hasAccounting: strings.HasSuffix(config["AccountingStorageType"], "slurmdbd"), hasLimits: strings.Contains(config["AccountingStorageEnforce"], "limits"),
	}
	if now.hasLimits {
		now.accounts, err = s.askAccounts(ctx, now.name)
	}
	if err != nil {
		s.Logger.Warn("the limits of accounts can't be read, so offers may be beyond them", "error", err)
		now.accounts = last.accounts
	}
	if s.AsUser == nil {
		return now, nil
	}
	if now.hasAccounting {
		now.role, err = s.askRole(ctx)
	}
	if err != nil {
		now.role = last.role
	}
	now.faults = append(s.AsUser.Launcher.Faults(ctx, s.Options), faultsOf(now)...)
	return now, nil
}

// sacctmgrTimeout is short, since jobs run without the database, and the survey must go on.
const sacctmgrTimeout = 15 * time.Second

func (s *System) sacctmgr(ctx context.Context, what ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, sacctmgrTimeout)
	defer cancel()
	return s.run(ctx, "", "sacctmgr", append([]string{"--noheader", "--parsable2", "show"}, what...)...)
}

// askAccounts leaves out the executor's own associations where they bind no job.
func (s *System) askAccounts(ctx context.Context, cluster string) (a accounts, err error) {
	qualities, err := s.sacctmgr(ctx, "qos", "format="+qosFormat)
	a = parseAccounts(cluster, "", qualities)
	if err != nil || s.AsUser != nil {
		return a, err
	}
	name, err := ownName()
	if err == nil {
		a.associations, err = s.askAssociations(ctx, cluster, name)
	}
	return a, err
}

func (s *System) askAssociations(ctx context.Context, cluster, login string) ([]association, error) {
	text, err := s.sacctmgr(ctx, "user", login, "withassoc", "format="+associationFormat)
	return parseAccounts(cluster, text, "").associations, err
}

func (s *System) askPartitions(ctx context.Context, c *cluster) error {
	text, err := s.run(ctx, "", "scontrol", "--all", "--oneliner", "show", "partitions")
	if err != nil {
		return err
	}
	c.partitions = parsePartitions(text)
	if wanted := s.queue(despatch.Queue{}); wanted.Partition != "" {
		c.partitions = c.partitionsOf(wanted)
	} else if i := slices.IndexFunc(c.partitions, func(p partition) bool { return p.isDefault }); i >= 0 {
		c.partitions = c.partitions[i : i+1]
	}
	if len(c.partitions) == 0 {
		return batch.Unusable(fmt.Sprintf("the cluster has no partition %q (executor.slurm.partition); sinfo --all lists the existing partitions", s.Partition))
	}
	c.exclusive = c.linear || slices.Contains(s.Arguments, "--exclusive") || !slices.ContainsFunc(c.partitions, func(p partition) bool { return !p.exclusive })
	return nil
}

func (s *System) askMachines(ctx context.Context, c *cluster) error {
	text, err := s.run(ctx, "", "sinfo", "--all", "--noheader", "--Node", "--Format="+machineFormat)
	if err != nil {
		return err
	}
	var names []string
	for _, p := range c.partitions {
		names = append(names, p.name)
	}
	c.physical = physicalCores(text)
	c.machines, err = parseMachines(text, names, s.Threads)
	return err
}

// askReservations also leaves only those machines, and those of their cores, that our jobs can get.
func (s *System) askReservations(ctx context.Context, c *cluster) error {
	text, err := s.run(ctx, "", "scontrol", "--oneliner", "show", "reservations")
	if err != nil {
		return err
	}
	wanted, queues := s.queue(despatch.Queue{}).Reservation, s.queues()
	for _, r := range parseReservations(text, c.physical) {
		switch {
		case r.name == wanted:
			c.reservation = r
		case wanted == "" && !slices.ContainsFunc(queues, func(q despatch.Queue) bool { return q.Reservation == r.name }):
			c.others = append(c.others, r)
		}
	}
	if wanted != "" && c.reservation.name == "" {
		return batch.Unusable(fmt.Sprintf("the cluster has no reservation %q (executor.slurm.reservation); it may have ended", wanted))
	}
	slices.SortFunc(c.others, func(a, b reservation) int { return a.start.Compare(b.start) })
	all := c.machines
	c.machines = nil
	for _, m := range all {
		cores, reserved := c.reservation.coresOf(m)
		if c.reservation.total > 0 { // any machine may have all of them; estimates know better
			cores = c.reservation.total * m.coresPerPhysical
		}
		switch m.maxCores = min(m.maxCores, cores); {
		case wanted != "" && !reserved:
		case m.away:
			c.away = append(c.away, m)
		default:
			c.machines = append(c.machines, m)
		}
	}
	return nil
}

func (s *System) askJobs(ctx context.Context, c *cluster) error {
	if s.promises(c) {
		return nil
	}
	text, err := s.run(ctx, "", "squeue", "--all", "--noheader", "--states=RUNNING,CONFIGURING,PENDING", "--Format="+useFormat)
	if err != nil {
		return err
	}
	if c.uses, err = parseUses(text); err != nil {
		return err
	}
	jobs, err := s.jobs(ctx, "")
	c.own = map[string]bool{}
	for _, j := range jobs {
		c.own[j.id] = s.Root != "" && strings.HasPrefix(string(j.dir), s.Root+"/") || s.following.get(j.name).Login != ""
	}
	return err
}
