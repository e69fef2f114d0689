package simulation

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/config"
)

func withQuota(quota config.Quota) func(*config.Config) {
	quota.For = "user"
	return func(c *config.Config) { c.Policy.Quotas = []config.Quota{quota} }
}

func withRules(rules ...config.PolicyRule) func(*config.Config) {
	return func(c *config.Config) { c.Policy.Rules = rules }
}

func TestPromise26AQuotaOfCoreHoursCountsEveryAttempt(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(carol, "--requeue --for 1m -- sim solve 1h saves")
		f.a.awaitExplanation(carol, id, "it waits (quota)")
		assert.Len(t, f.starts("solve"), 2)
		assert.Contains(t, f.a.try(carol, "run --detach --for 1m -- sim other 1s").err, "core hours")
	}, withQuota(config.Quota{CoreHours: new(0.045), Period: 24 * time.Hour}))
}

func TestPromise26AQuotaDoesNotCountAJobAgainstItself(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		fillers := f.a.occupy(time.Minute)
		id := f.a.submit(carol, "--cores 2 -- sim first 1s")
		f.a.do(carol, "change %s --cores 1", id)
		f.a.await(carol, f.a.submit(carol, "--cores 2 --after %s -- sim second 1s", id), "COMPLETED")
		assert.Equal(t, "COMPLETED", f.a.phase(operator, fillers[0]))
	}, func(c *config.Config) {
		c.Policy.Quotas = []config.Quota{{For: "user", Name: carol.User, Cores: new(int64(2))}}
	})
}

func TestPromise26AJobsOwnHoldPaysForItsNextAttempt(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(operator, "allocate user:carol 0.025 core-hours --reason test") // 90 s
		for _, program := range []string{"flaky", "yields"} {
			f.a.await(carol, f.a.submit(carol, "--requeue --for 1m -- sim %s 2s %[1]s", program), "COMPLETED")
			assert.Len(t, f.starts(program), 2)
		}
		f.settle()
		assert.NotContains(t, f.a.do(carol, "budgets"), "overrun")
	})
}

func TestPromise26ExtendIsJudgedWithTheProposalThatPays(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		brief, long := f.a.submit(operator, "--proposal brief --for 1m -- sim brief 1h"), f.a.submit(operator, "--proposal long --for 1m -- sim long 1h")
		assert.Contains(t, f.a.try(operator, "extend %s 1h", brief).err, "rule brief")
		f.a.do(operator, "extend %s 1h", long)
	}, withRules(
		config.PolicyRule{Name: "unpaid", When: `proposal == ""`, Then: "deny"},
		config.PolicyRule{Name: "brief", When: `proposal == "brief"`, Then: "cap", Cap: config.PolicyCap{Duration: time.Minute}},
	))
}

func TestPromise21WhatARoleAllowsStartsInItsUsersAbsence(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		array := f.a.submit(operator, "--cores 2 --array 1-2 -- sim run 1s")
		f.a.await(operator, f.a.submit(operator, "--cores 2 --after %s -- sim next 1s", array), "COMPLETED")
		assert.Contains(t, f.a.try(carol, "run --detach --cores 2 --array 1-2 -- sim denied 1s").err, "rule small")
	}, withRules(
		config.PolicyRule{Name: "operators", When: `"operator" in roles`, Then: "allow"},
		config.PolicyRule{Name: "small", When: "true", Then: "cap", Cap: config.PolicyCap{Cores: new(int64(1))}},
	))
}

func TestPromise26RulesSeeAllThatAJobReads(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(carol, "cp %s home:large", f.file("large", "more than five bytes"))
		assert.Contains(t, f.a.try(carol, "run --detach --data home:large -- sim large 1s").err, "rule bytes")
		attached := strings.Replace(workflowRequest("flow", []string{"sim", "engine", "1s"}), `"type": "SIM",`,
			`"type": "SIM", "attachments": [{"name": "tool", "location": "https://denied.invalid/tool"}],`, 1)
		assert.Contains(t, f.a.try(carol, "run --detach -f %s", f.file("flow.json", attached)).err, "rule host")
	}, withEngine, withRules(
		config.PolicyRule{Name: "bytes", When: "data.exists(d, d.bytes > 5.0)", Then: "deny"},
		config.PolicyRule{Name: "host", When: `data.exists(d, d.host == "denied.invalid")`, Then: "deny"},
	))
}

func TestACapLowersWhatARequestLeavesOpen(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		assert.Regexp(t, `now +10m +2 `, f.a.do(carol, "offers --cores 1:4"))
		assert.Contains(t, f.a.try(carol, "offers --for 11m").err, "rule short")
	}, withRules(
		config.PolicyRule{Name: "short", When: "true", Then: "cap", Cap: config.PolicyCap{Duration: 10 * time.Minute}},
		config.PolicyRule{Name: "few", When: "offer.cores > 0.0", Then: "cap", Cap: config.PolicyCap{Cores: new(int64(2))}},
	), func(c *config.Config) { c.Capacity.Cores = 8 })
}

func TestPromise26ASiteThatIsDownHoldsUpOnlyTheRunsThatNeedIt(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		const files = 40
		for i := range files {
			f.a.do(alice, "cp %s home@%s:raw/f%02d", f.file("raw", "x"), f.sites[i%2].name, i)
		}
		array := f.a.submit(alice, "--each home@*:raw/* -- sim scan 10s")
		f.b.kill()
		f.eventually("the runs at a", func() bool {
			return len(f.startsWhere(func(s start) bool { return s.tag == "scan" && s.site != "b" })) >= files/2
		})
		f.b.start()
		f.a.await(alice, array, "COMPLETED")
	})
}

func TestAGangStartsOnIdleMachinesBehindManyJobsThatNeedAnother(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.registers = func(r *despatch.Registration) { r.Capacity.Cores, r.Capacity.Memory = 3, 64 }
		f.a.stopWorker()
		f.a.start()
		for range 70 {
			f.a.submit(alice, "--cores 1 --memory 40 -- sim large 1h")
		}
		submitted := f.a.try(alice, "run --machines 2 --for 10m -- sim gang 1s")
		assert.Zero(t, submitted.status, submitted.err)
		assert.Less(t, submitted.took, time.Minute)
		assert.Contains(t, submitted.err, "starts now")
	})
}

func TestPromise26ARetryWithMoreCountsItsEarlierAttempts(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(carol, "--retry-with-more 1 --for 1m -- sim solve 1h")
		f.a.awaitExplanation(carol, id, "it waits (quota)")
		assert.Len(t, f.starts("solve"), 1)
	}, withQuota(config.Quota{CoreHours: new(0.045), Period: 24 * time.Hour}))
}

func TestPromise26ARetryIsJudgedByTheSizeThatWasAskedFor(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.await(carol, f.a.submit(carol, "--cores 1:2 --requeue -- sim wide 1s flaky"), "COMPLETED")
		assert.Len(t, f.starts("wide"), 2)
	}, withRules(config.PolicyRule{Name: "narrow", When: "cores.min > 1.0", Then: "deny"}))
}

func TestPromise26ANewRuleBindsARunThatIsReservedAlready(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(carol, "--requeue -- sim solve 1s flaky")
		f.a.awaitExplanation(carol, id, "next try at")
		f.a.addRule("new", "true")
		f.a.awaitExplanation(carol, id, "it waits (no site)")
		f.a.do(carol, "hold %s", id)
		time.Sleep(2 * shortLapse)
		f.a.do(carol, "release %s", id)
		time.Sleep(shortLapse / 2)
		assert.Equal(t, "WAITING", f.a.phase(carol, id), "the time of the hold doesn't count")
		f.a.await(carol, id, "FAILED")
		assert.Len(t, f.starts("solve"), 1)
	}, func(c *config.Config) { c.Sessions.Lapse = shortLapse })
}

func TestPromise26AChangeIsJudgedWithoutTheJobsOwnSlot(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(builtIn)
		id := f.a.submit(carol, "--cores 2 --start now+5m/PT1M -- sim fixed 1s")
		f.a.do(carol, "change %s --memory 2", id)
		f.a.await(carol, id, "COMPLETED")
	})
}

func TestPromise26ARestartForgetsNoAttemptOfARetryWithMore(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.await(carol, f.a.submit(carol, "--retry-with-more 1 --for 5m -- sim solve 4m needs=2"), "COMPLETED")
		used := func() string {
			return regexp.MustCompile(`has booked [\d.]+`).FindString(oneLine(f.a.try(carol, "run --detach --for 59m -- sim other 1s").err))
		}
		before := used()
		assert.Regexp(t, `has booked 0\.13`, before, "two attempts of four minutes")
		f.a.reconfigure(func(*config.Config) {})
		assert.Equal(t, before, used())
	}, withQuota(config.Quota{CoreHours: new(1.0), Period: 24 * time.Hour}))
}

func TestPromise26EachRunHasItsOwnLapse(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		first := f.a.submit(carol, "--array 1-2 -- sim first 1m")
		f.a.do(carol, "hold %s_2", f.a.submit(carol, "--name gate --array 1-2 --after %s -- sim gate 1s", first))
		second := f.a.submit(carol, "--memory 2 --after-each gate -- sim second 1s")
		deny := func(rules ...config.PolicyRule) { f.a.reconfigure(withRules(rules...)) }
		deny(config.PolicyRule{Name: "mistake", When: "memory.min > 1.0", Then: "deny"})
		f.a.await(carol, second+"_1", "FAILED")
		assert.NotContains(t, f.a.do(carol, "queue"), "no site", "the other run waits only for its predecessor")
		f.a.do(carol, "release gate")
		time.Sleep(shortLapse / 2)
		deny()
		f.a.await(carol, second+"_2", "COMPLETED")
	}, func(c *config.Config) { c.Sessions.Lapse = shortLapse })
}

func TestPromise26AnOperatorsExtensionLendsNoRoleToAnOpenEnd(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(builtIn)
		var task struct{ ID string }
		const endless = `{"executors": [{"image": "sim", "command": ["sim", "endless", "1h"]}]}`
		require.NoError(t, f.a.call(t.Context(), f.a.token(carol), http.MethodPost, "/ga4gh/tes/v1/tasks", endless, &task))
		f.a.await(carol, task.ID, "RUNNING")
		f.a.do(operator, "extend %s 2m", task.ID)
		f.a.await(carol, task.ID, "FAILED")
		ran := f.starts("endless")[0]
		assert.InDelta(t, 7*time.Minute, ran.ended.Sub(ran.began), float64(time.Minute))
	}, withRules(
		config.PolicyRule{Name: "operators", When: `"operator" in roles`, Then: "allow"},
		config.PolicyRule{Name: "short", When: "true", Then: "cap", Cap: config.PolicyCap{Duration: 5 * time.Minute}},
	))
}

func TestPromise26AStepThatCanNeverStartBesideItsEngineIsNotDeferred(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(builtIn)
		f.a.registers = func(r *despatch.Registration) { r.Capacity.Cores = 1 }
		f.a.stopWorker()
		f.a.start()
		f.a.do(carol, "run --detach -f %s", f.file("flow.json", workflowRequest("flow", []string{"sim", "flow", "8m"})))
		engine := f.awaitStart("flow")
		f.a.do(operator, "drain")
		send := func(cores int) error {
			task := fmt.Sprintf(`{"resources": {"cpu_cores": %d}, "executors": [{"image": "sim", "command": ["sim", "step", "1s"]}]}`, cores)
			return f.a.call(t.Context(), engine.token.Reveal(), http.MethodPost, "/ga4gh/tes/v1/tasks", task, new(any))
		}
		assert.NoError(t, send(1))
		assert.Error(t, send(2))
	}, withEngine)
}
