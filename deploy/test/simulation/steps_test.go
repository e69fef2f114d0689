package simulation

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/config"
)

// startFlow starts a workflow of ten minutes and one core at a.
func (f *federation) startFlow() (id string, engine start) {
	id = f.a.do(carol, "run --detach --site a -f %s", f.file("flow.json", workflowRequest("flow", []string{"sim", "flow", "8m"})))
	return id, f.awaitStart("flow")
}

// sendTask sends a task as an engine would. Tags must differ, or the node takes two tasks for one.
func (f *federation) sendTask(engine start, tag, image, resources string) error {
	task := fmt.Sprintf(`{"resources": {%s}, "executors": [{"image": %q, "command": ["sim", %q, "5s"]}]}`, resources, image, tag)
	return f.site(engine.site).call(f.t.Context(), engine.token.Reveal(), http.MethodPost, "/ga4gh/tes/v1/tasks", task, new(any))
}

func TestPromise26ADrainedExecutorDoesNotKeepAStepThatItCouldNotRun(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		_, engine := f.startFlow()
		require.Error(t, f.sendTask(engine, "before", "nosuch", ""), "no executor has the image")
		f.a.useOnly(builtIn)
		assert.Error(t, f.sendTask(engine, "after", "nosuch", ""), "nor has the drained one")
	}, withEngine)
}

func TestPromise26StepsThatComeTogetherWaitForAPeersQuota(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		_, engine := f.a.runFlowAt(f.a)
		time.Sleep(15 * time.Second) // until a knows that the drains are over
		answers := make([]error, 6)
		var scatter sync.WaitGroup
		for i := range answers {
			scatter.Go(func() {
				answers[i] = f.sendTask(engine, fmt.Sprint("scatter", i), "sim", `"backend_parameters": {"site": "b", "duration": "PT1M"}`)
			})
		}
		scatter.Wait()
		for _, err := range answers {
			assert.NoError(t, err)
		}
	}, withEngine, func(c *config.Config) {
		if c.Name == "b" {
			c.Capacity.Cores, c.Capacity.Memory = 32, 128
			withQuota(config.Quota{Sessions: new(int64(2))})(c)
		}
	})
}

func TestPromise26AnOperatorsExtensionLendsNoRoleToSteps(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id, engine := f.startFlow()
		require.ErrorContains(t, f.sendTask(engine, "before", "sim", `"cpu_cores": 2`), "small")
		f.a.do(operator, "extend %s 20m", id)
		assert.ErrorContains(t, f.sendTask(engine, "after", "sim", `"cpu_cores": 2`), "small")
	}, withEngine, withRules(
		config.PolicyRule{Name: "operators", When: `"operator" in roles`, Then: "allow"},
		config.PolicyRule{Name: "small", When: "true", Then: "cap", Cap: config.PolicyCap{Cores: new(int64(1))}},
	))
}

func TestPromise26AStepIsRefusedIfItsEngineHasTheCoreHours(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		_, engine := f.startFlow() // 0.17 core-hours, which count for as long as it lives
		assert.ErrorContains(t, f.sendTask(engine, "long", "sim", `"backend_parameters": {"duration": "PT1H"}`), "core hours")
	}, withEngine, withQuota(config.Quota{CoreHours: new(1.1), Period: 24 * time.Hour}))
}

func TestPromise26AStepWithItsEnginesDefaultStorageIsPromisedNothing(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		_, engine := f.startFlow()
		f.a.useOnly(worker)
		time.Sleep(80 * time.Second) // until the engine's own steps have ended
		for _, tag := range []string{"one", "two"} {
			require.NoError(t, f.sendTask(engine, tag, "sim", `"disk_gb": 2`))
		}
		assert.WithinDuration(t, f.awaitStart("one").began, f.awaitStart("two").began, time.Second)
	}, withEngine, func(c *config.Config) { c.Uploads.Space = 3 << 30 })
}

func TestPromise26AStepThatCanNeverStartBesideItsEngineIsNotDeferred(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(builtIn)
		f.a.reregister(func(r *despatch.Registration) { r.Capacity.Cores = 1 })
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

func TestPromise26AnOperatorsExtensionLeavesStepsTheirUsersRoles(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		anna := user{User: "anna", Roles: []identity.Role{identity.RoleUser, identity.RoleAccountant}}
		id := f.a.do(anna, "run --detach --site a -f %s", f.file("flow.json", workflowRequest("flow", []string{"sim", "flow", "8m"})))
		engine := f.awaitStart("flow")
		require.NoError(t, f.sendTask(engine, "before", "sim", `"cpu_cores": 2`))
		f.a.do(operator, "extend %s 20m", id)
		assert.NoError(t, f.sendTask(engine, "after", "sim", `"cpu_cores": 2`))
	}, withEngine, withRules(
		config.PolicyRule{Name: "staff", When: `"accountant" in roles`, Then: "allow"},
		config.PolicyRule{Name: "small", When: "true", Then: "cap", Cap: config.PolicyCap{Cores: new(int64(1))}},
	))
}

// checkHalvedStepStarts does as the drivers for Snakemake and cwltool: they send a step again after a 429, and halve its
// cores after a refusal. No machine has more than two.
func (f *federation) checkHalvedStepStarts(engine start) (cores int) {
	const resources = `"cpu_cores": %d, "ram_gb": 2, "backend_parameters": {"fewer_cores": "yes"}`
	for cores = 8; cores > 0; {
		err := f.sendTask(engine, "wide", "sim", fmt.Sprintf(resources, cores))
		if err == nil {
			break
		}
		if strings.Contains(err.Error(), "429 Too Many Requests") {
			time.Sleep(15 * time.Second)
		} else {
			cores /= 2
		}
	}
	assert.True(f.t, within(3*time.Minute, func() bool { return len(f.starts("wide")) > 0 }), "it was accepted with %d cores", cores)
	return cores
}

// checkStepGetsAWholeMachine sends such a step during a drain of some sites.
func (f *federation) checkStepGetsAWholeMachine(engine start, drained ...*site) {
	for _, s := range drained {
		s.do(operator, "drain")
	}
	time.Sleep(15 * time.Second) // until all know of the drains
	var driver sync.WaitGroup
	defer driver.Wait()
	driver.Go(func() { assert.Equal(f.t, machineCores, f.checkHalvedStepStarts(engine)) })
	time.Sleep(time.Minute)
	for _, s := range drained {
		s.do(operator, "resume")
	}
}

func TestPromise26ThreadsAreHalvedWhileAnotherSiteIsAway(t *testing.T) {
	for _, away := range []string{"nobody", "drained", "down"} { // the first is the control
		t.Run(away, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				_, engine := f.a.runFlowAt(f.a)
				time.Sleep(15 * time.Second) // until a knows that the drains are over
				switch away {
				case "drained":
					f.c.do(operator, "drain")
				case "down":
					f.c.kill()
				}
				time.Sleep(45 * time.Second)
				f.checkHalvedStepStarts(engine)
			}, withEngine)
		})
	}
}

func TestPromise26AStepKeepsItsCoresWhileAllSitesAreDrained(t *testing.T) {
	for _, sites := range []int{1, 3} {
		t.Run(fmt.Sprint(sites), func(t *testing.T) {
			simulate(t, sites, func(_ *testing.T, f *federation) {
				_, engine := f.a.runFlowAt(f.a)
				f.checkStepGetsAWholeMachine(engine, f.sites...)
			}, withEngine)
		})
	}
}

// The engine's site is drained, and the others are booked beyond the engine's time. Fewer cores can't help a step of one.
func TestPromise26AStepOfOneCoreWaitsForADrain(t *testing.T) {
	for _, fewer := range []string{"no", "yes"} { // the first is the control
		t.Run(fewer, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				_, engine := f.a.runFlowAt(f.a)
				time.Sleep(15 * time.Second) // until a knows that the drains are over
				f.b.occupy(30 * time.Minute)
				f.c.occupy(30 * time.Minute)
				f.a.do(operator, "drain")
				time.Sleep(15 * time.Second)
				err := f.sendTask(engine, "narrow", "sim", `"cpu_cores": 1, "backend_parameters": {"fewer_cores": "`+fewer+`"}`)
				require.NoError(t, err, "both drivers fail the workflow at this refusal")
				f.a.do(operator, "resume")
				f.awaitStart("narrow")
			}, withEngine)
		})
	}
}

// With two sites, one drain takes all others away. A scatter often fills a quota.
func TestPromise26ThreadsAreHalvedBesideAnotherObstacle(t *testing.T) {
	for name, obstruct := range map[string]func(*federation){
		"only the engine's site is left": func(f *federation) { f.b.do(operator, "drain") },
		"the quotas are full": func(f *federation) {
			for _, at := range []string{"a", "b", "b"} {
				f.a.submit(alice, "--site %s -- sim other 1m", at)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(_ *testing.T, f *federation) {
				_, engine := f.a.runFlowAt(f.a)
				f.c.do(operator, "drain")
				time.Sleep(80 * time.Second) // until the engine's own steps have ended
				obstruct(f)
				time.Sleep(15 * time.Second) // until a knows of the obstacle
				f.checkHalvedStepStarts(engine)
			}, withEngine, withQuota(config.Quota{Sessions: new(int64(2))}))
		})
	}
}

func TestPromise26AStepKeepsItsCoresIfNotEvenOneIsFreeBesideItsEngine(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.reregister(func(r *despatch.Registration) { r.Capacity.Memory = 1 })
		f.a.useOnly(builtIn)
		_, engine := f.a.runFlowAt(f.a)
		f.a.do(operator, "resume --executor %s", worker)
		f.checkStepGetsAWholeMachine(engine, f.b, f.c)
	}, withEngine, func(c *config.Config) {
		if c.Name == "a" {
			c.Capacity.Cores = 1
		}
	})
}
