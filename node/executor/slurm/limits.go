//go:build linux

package slurm

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/federation/text"
)

// What sacctmgr tells of our associations, and of all qualities of service.
const (
	associationFormat = "Cluster,DefaultAccount,Account,Partition,DefaultQOS,QOS,MaxWall,MaxTRES,GrpTRES"
	qosFormat         = "Name,Flags,MaxWall,MaxTRES,MaxTRESPU,GrpTRES"
)

// limits are the most that one job can have; 0 is no limit. Cores are Slurm's CPUs.
type limits struct {
	time time.Duration
	size despatch.Capacity
}

// or fills in the limits that aren't set. In Slurm the first that is set counts, not the least.
func (l limits) or(other limits) limits {
	return limits{cmp.Or(l.time, other.time), despatch.Capacity{
		Cores: cmp.Or(l.size.Cores, other.size.Cores), Memory: cmp.Or(l.size.Memory, other.size.Memory), GPUs: cmp.Or(l.size.GPUs, other.size.GPUs),
	}}
}

// tighter returns the lesser of two limits.
func tighter[T ~int64](a, b T) T {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}

// parseLimits reads a time limit, and limits on trackable resources, of which the least counts.
func parseLimits(wall string, tres ...string) limits {
	l := limits{time: duration(wall)}
	for _, text := range tres {
		size := parseTRES(text)
		l.size = despatch.Capacity{Cores: tighter(l.size.Cores, size.Cores), Memory: tighter(l.size.Memory, size.Memory), GPUs: tighter(l.size.GPUs, size.GPUs)}
	}
	return l
}

// parseTRES reads trackable resources, such as cpu=3,mem=6G,gres/gpu=1. Memory is rounded down to GiB.
func parseTRES(text string) (size despatch.Capacity) {
	for part := range strings.SplitSeq(text, ",") {
		switch name, amount, _ := strings.Cut(part, "="); name {
		case "cpu":
			size.Cores = number(amount)
		case "gres/gpu":
			size.GPUs = number(amount)
		case "mem":
			digits := strings.TrimRight(amount, "KMGTP")
			gib := map[string]float64{"K": 1. / (1 << 20), "": 1. / 1024, "M": 1. / 1024, "G": 1, "T": 1024, "P": 1 << 20}[amount[len(digits):]]
			if n, err := strconv.ParseFloat(digits, 64); err == nil && n > 0 && n*gib < 1<<40 {
				size.Memory = int64(n * gib)
			}
		}
	}
	return size
}

// accounts are the limits that Slurm's accounting sets for this user.
type accounts struct {
	associations []association
	qualities    map[string]quality
}

type association struct {
	account, partition, qos string // qos is the default
	isDefault               bool
	limits
}

type quality struct {
	flags []string
	limits
}

// parseAccounts reads what sacctmgr tells of the associations at a cluster, and of qualities of service.
func parseAccounts(cluster, associations, qualities string) accounts {
	a := accounts{qualities: map[string]quality{}}
	for line := range strings.Lines(associations) {
		f := strings.Split(strings.TrimSpace(line), "|")
		if len(f) < 9 || f[0] != cluster {
			continue
		}
		qos := f[4]
		if qos == "" && !strings.Contains(f[5], ",") { // the only one that it may use
			qos = f[5]
		}
		a.associations = append(a.associations, association{
			account: f[2], partition: f[3], qos: cmp.Or(qos, "normal"), isDefault: f[1] == f[2], limits: parseLimits(f[6], f[7], f[8]),
		})
	}
	for line := range strings.Lines(qualities) {
		if f := strings.Split(strings.TrimSpace(line), "|"); len(f) >= 6 {
			a.qualities[f[0]] = quality{strings.Split(f[1], ","), parseLimits(f[2], f[3], f[4], f[5])}
		}
	}
	return a
}

// limitsIn are those of a job in one partition, in Slurm's order: the partition's quality of
// service, the job's, its association.
func (a accounts) limitsIn(p partition, to despatch.Queue) limits {
	var own association
	for _, candidate := range a.associations {
		ours := candidate.account == to.Account || to.Account == "" && candidate.isDefault
		if ours && (candidate.partition == p.name || candidate.partition == "" && own.partition == "") {
			own = candidate
		}
	}
	first, second := a.qualities[p.qos], a.qualities[cmp.Or(to.QOS, own.qos)]
	beyondPartition := slices.Contains(second.flags, "PartitionTimeLimit")
	if slices.Contains(second.flags, "OverPartQOS") {
		first, second = second, first
	}
	l := first.or(second.limits).or(own.limits)
	if !beyondPartition {
		l.time = tighter(l.time, p.maxTime)
	}
	l.size.Memory = tighter(l.size.Memory, p.maxMemory)
	return l
}

// exceeded says which limit a job is beyond; "" if none.
func (l limits) exceeded(size despatch.Capacity, walltime time.Duration) string {
	over := func(asked, limit int64) bool { return limit > 0 && asked > limit }
	switch {
	case over(int64(walltime), int64(l.time)):
		return "a job gets at most " + text.Duration(l.time)
	case over(size.Cores, l.size.Cores):
		return fmt.Sprintf("a job gets at most %d CPUs", l.size.Cores)
	case over(size.Memory, l.size.Memory):
		return fmt.Sprintf("a job gets at most %d GiB of memory", l.size.Memory)
	case over(size.GPUs, l.size.GPUs):
		return fmt.Sprintf("a job gets at most %d GPUs", l.size.GPUs)
	}
	return ""
}
