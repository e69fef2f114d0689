//go:build linux

package slurm

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/despatch"
	"starling/node/executor/batch"
)

// The messages are those of Slurm 22.05 with slurmdbd, unless they are marked otherwise.
func TestARefusalIsToldFromTroubleThatPasses(t *testing.T) {
	const (
		failed = "sbatch: error: Batch job submission failed: "
		policy = "Job violates accounting/QOS policy (job submit limit, user's size and/or time limits)"
	)
	for _, c := range []struct {
		stderr string
		want   error
		says   string
	}{
		{failed + "Requested node configuration is not available", batch.ErrRefused, ""},
		{"sbatch: error: invalid partition specified: x\n" + failed + "Invalid partition name specified", batch.ErrRefused, ""},
		{failed + "Invalid qos specification", batch.ErrRefused, ""},
		{"allocation failure: Invalid account or account/partition combination specified", batch.ErrRefused, "job: Invalid account"},
		{"sbatch: error: QOSMaxWallDurationPerJobLimit\n" + failed + policy, batch.ErrRefused, "more time than"},
		{"sbatch: error: QOSMaxCpuPerJobLimit\nallocation failure: " + policy, batch.ErrRefused, "more cores than"},
		{"sbatch: error: QOSGrpCpuLimit\n" + failed + policy, batch.ErrRefused, "(QOSGrpCpuLimit)"},
		{"sbatch: error: QOSMinCpuNotSatisfied\n" + failed + policy, batch.ErrRefused, "too few cores"},
		{"sbatch: error: QOSMaxSubmitJobPerUserLimit\n" + failed + policy, batch.ErrBusy, "reached its job limit in the cluster"},
		{"sbatch: error: AssocMaxSubmitJobLimit\n" + failed + policy, batch.ErrBusy, ""},
		{failed + "Required partition not available (inactive or drain)", batch.ErrBusy, ""},
		{failed + "Unable to contact slurm controller (connect failure)", batch.ErrBusy, ""},
		// From the sources of Slurm 26.05.
		{failed + "System submissions disabled", batch.ErrBusy, ""},
		{failed + "Rate limit exceeded, please retry later", batch.ErrBusy, ""},
		{failed + "MaxJobCount limit reached", batch.ErrBusy, ""},
		// A site's job_submit plugin can say anything.
		{"sbatch: error: name a network with --comment\n" + failed + "Unspecified error", batch.ErrRefused, "name a network"},
		// The answer got lost.
		{failed + "Socket timed out on send/recv operation", nil, ""},
		{"sbatch: error: slurm_msg_sendto: address:port=127.0.0.1:6817 msg_type=4003: Unexpected missing socket error\n" + failed + "Unexpected missing socket error", nil, ""},
		{failed + "Connection reset by peer", nil, ""},
		{failed + "Transport endpoint is not connected", nil, ""},
		{failed + "Zero Bytes were transmitted or received", nil, ""},
	} {
		err := judge(&commandError{name: "sbatch", said: said(c.stderr, "sbatch"), err: errors.New("exit status 1")})
		for _, kind := range []error{batch.ErrRefused, batch.ErrBusy} {
			assert.Equal(t, kind == c.want, errors.Is(err, kind), "%s: %v", c.stderr, err)
		}
		assert.ErrorContains(t, err, c.says)
	}
}

// accounted is a cluster with what a real sacctmgr has printed.
func accounted() *cluster {
	return &cluster{
		machines:   []machine{{cpusPerCore: 1}},
		partitions: []partition{{name: "main", maxTime: 12 * time.Hour}, {name: "debug", qos: "deny"}},
		settings: settings{accounts: parseAccounts("lab",
			"lab|astro|astro|||deny,few,grp,normal,soft|03:00:00||\nlab|astro|pulsars|||soft|||\nother|astro|astro|||normal|00:01:00||\n",
			"normal|||||\ndeny|DenyOnLimit|01:00:00|cpu=8|cpu=12|\nsoft||02:00:00|cpu=8,mem=8G||\nfew|||||\ngrp|DenyOnLimit||||cpu=4\n"+
				"long|OverPartQOS,PartitionTimeLimit|2-00:00:00|||\n")},
	}
}

func TestLimitsCountInSlurmsOrder(t *testing.T) {
	for to, want := range map[despatch.Queue]time.Duration{
		{Partition: "main"}:                     3 * time.Hour,
		{Partition: "main", QOS: "deny"}:        time.Hour,
		{Partition: "main", Account: "pulsars"}: 2 * time.Hour,
		{Partition: "main", Account: "unknown"}: 12 * time.Hour,
		{Partition: "main", QOS: "long"}:        48 * time.Hour,
		{Partition: "debug", QOS: "soft"}:       time.Hour,
		{Partition: "debug", QOS: "long"}:       48 * time.Hour,
		{Partition: "debug,main"}:               3 * time.Hour,
	} {
		assert.Equal(t, want, accounted().maxTime(to), "%+v", to)
	}
	names, _ := accounted().admitting(despatch.Queue{}, despatch.Capacity{Cores: 10}, time.Minute)
	assert.Equal(t, []string{"main"}, names)
	_, refusal := accounted().admitting(despatch.Queue{Partition: "main", QOS: "soft"}, despatch.Capacity{Cores: 1, Memory: 9}, time.Minute)
	assert.Equal(t, "a job gets at most 8 GiB of memory in the partition main", refusal)
}

func TestTheFullTimeOfALimitCanBeHad(t *testing.T) {
	to := despatch.Queue{QOS: "deny"}
	for walltime, want := range map[time.Duration]time.Duration{30 * time.Minute: 31 * time.Minute, time.Hour: time.Hour, 2 * time.Hour: 121 * time.Minute, 0: 0} {
		assert.Equal(t, want, accounted().timeLimit(to, walltime, 30*time.Second))
	}
}
