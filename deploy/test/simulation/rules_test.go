package simulation

import (
	"net/http"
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

func TestAGangStartsOnIdleMachinesBehindManyJobsThatNeedAnother(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.reregister(func(r *despatch.Registration) { r.Capacity.Cores, r.Capacity.Memory = 3, 64 })
		for range 70 {
			f.a.submit(alice, "--cores 1 --memory 40 -- sim large 1h")
		}
		submitted := f.a.try(alice, "run --machines 2 --for 10m -- sim gang 1s")
		assert.Zero(t, submitted.status, submitted.err)
		assert.Less(t, submitted.took, time.Minute)
		assert.Contains(t, submitted.err, "starts now")
	})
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

func TestPromise26ASeriesOutlastsARuleThatIsGoneBeforeItsNextRun(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.submitSeries("--for 2m -- sim nightly 1m", "PT8M", 2)
		f.awaitStart("nightly")
		f.a.addRule("mistake", "true")
		time.Sleep(5 * time.Minute)
		f.a.reconfigure(withRules())
		f.a.await(carol, id, "COMPLETED")
		assert.Len(t, f.starts("nightly"), 2)
	}, func(c *config.Config) { c.Sessions.Lapse = shortLapse })
}

func TestPromise26AJobWaitsForAnEarlierRuleOnSessions(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		gate := f.a.submit(carol, "-- sim gate 1m")
		next := f.a.submit(carol, "--after %s -- sim next 1s", gate)
		f.a.await(carol, f.a.submit(carol, "-- sim long 7m"), "RUNNING")
		f.a.reconfigure(withRules(
			config.PolicyRule{Name: "one at a time", When: "sessions < 1.0", Then: "allow"},
			config.PolicyRule{Name: "others", When: "true", Then: "deny"},
		))
		f.a.await(carol, next, "COMPLETED")
	}, func(c *config.Config) { c.Sessions.Lapse = shortLapse })
}

func TestPromise26ACapThatGoesByTheOfferLowersTheDefaultDuration(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.await(carol, f.a.submit(carol, "--cores 2 -- sim wide 1s"), "COMPLETED")
	}, withRules(config.PolicyRule{Name: "wide", When: "offer.cores > 1.0", Then: "cap", Cap: config.PolicyCap{Duration: 10 * time.Minute}}))
}

func TestPromise26ASeriesThatNoExecutorFitsAnyMoreEnds(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.submitSeries("--cores 2 --for 2m -- sim wide 1m", "PT1S", 2)
		f.awaitStart("wide")
		f.a.stopWorker()
		f.a.reconfigure(func(c *config.Config) { c.Capacity.Cores = 1 })
		if !within(5*shortLapse, func() bool { return ended(f.a.phase(carol, id)) }) {
			t.Errorf("it waits without a limit: %s", f.a.try(carol, "explain %s", id).out)
		}
	}, func(c *config.Config) { c.Sessions.Lapse = shortLapse })
}

func TestPromise26ASeriesWithShortWindowsEndsAtARuleThatStays(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.submitEdited(carol, "--for 30s -- sim watch 1s", func(request map[string]any) {
			request["schedule"].(map[string]any)["timing"] = map[string]any{"kind": "urn:starling:timing:monitor-1.0", "period": "PT3M", "window": "PT1M"}
		})
		f.awaitStart("watch")
		time.Sleep(10 * time.Second)
		f.a.addRule("never", "true")
		if !within(16*time.Minute, func() bool { return ended(f.a.phase(carol, id)) }) {
			t.Errorf("it has been denied in five windows, and waits without a limit: %s", f.a.try(carol, "explain %s", id).out)
		}
	}, func(c *config.Config) { c.Sessions.Lapse = shortLapse })
}

func TestPromise26AnOperatorsExtensionLendsNoRoleToARetryWithMoreTime(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(builtIn)
		id := f.a.submit(carol, "--retry-with-more 1 --for 2m -- sim solve 1h")
		f.a.await(carol, id, "RUNNING")
		f.a.do(operator, "extend %s 1m", id)
		f.a.await(carol, id, "FAILED")
		assert.Len(t, f.starts("solve"), 1, "the cap is two minutes, the operator gave three, and the node has added three more")
	}, withRules(
		config.PolicyRule{Name: "operators", When: `"operator" in roles`, Then: "allow"},
		config.PolicyRule{Name: "short", When: "true", Then: "cap", Cap: config.PolicyCap{Duration: 2 * time.Minute}},
	))
}

// Only e allows the job. It is busy when the job is due, so the three idle sites that deny it are the only ones asked.
func TestPromise26AJobWaitsForTheOnlyFitSiteWhenThatIsBusy(t *testing.T) {
	simulate(t, 5, func(t *testing.T, f *federation) {
		f.b.do(operator, "drain") // so that e is certainly among the three that are asked at the submission
		time.Sleep(15 * time.Second)
		gate := f.a.submit(carol, "--site a -- sim gate 2m")
		job := f.a.submit(carol, "--memory 2 --after %s -- sim fit 1s", gate)
		f.b.do(operator, "resume")
		f.site("e").occupy(8 * time.Minute)
		f.a.await(carol, gate, "COMPLETED")
		within(12*time.Minute, func() bool { return ended(f.a.phase(carol, job)) })
		assert.Equal(t, "COMPLETED", f.a.phase(carol, job), f.a.try(carol, "jobs %s", job).text())
	}, func(c *config.Config) {
		c.Sessions.Lapse = shortLapse
		if c.Name != "e" {
			c.Policy.Rules = []config.PolicyRule{{Name: "small", When: "memory.min > 1.0", Then: "deny"}}
		}
	})
}
