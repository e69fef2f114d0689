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

	"starling/api/crate"
	"starling/api/feature"
	"starling/api/ivoa"
	"starling/node/config"
)

// inBothModes runs a test with tokens that end: among sites that take each other's word for users, and sites that don't.
func inBothModes(t *testing.T, test func(*testing.T, *federation), edits ...func(*config.Config)) {
	t.Parallel()
	t.Run("assertion", func(t *testing.T) {
		simulate(t, 3, func(t *testing.T, f *federation) { f.lifetime = shortLifetime; test(t, f) }, edits...)
	})
	t.Run("exchange", func(t *testing.T) { simulateExchange(t, test, edits...) })
}

func simulateExchange(t *testing.T, test func(*testing.T, *federation), edits ...func(*config.Config)) {
	simulate(t, 3, func(t *testing.T, f *federation) { f.lifetime = shortLifetime; test(t, f) }, append(edits, withExchange)...)
}

func (f *federation) sitesOf(tag string) (sites []string) {
	for _, s := range f.starts(tag) {
		sites = append(sites, s.site)
	}
	return sites
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

func TestPromise21AnArrayForAnotherSiteOutlivesItsToken(t *testing.T) {
	inBothModes(t, func(t *testing.T, f *federation) {
		array := f.a.submit(alice, "--site b --array 1-4%%1 -- sim fit 70s")
		f.awaitStart("fit")
		assert.NotContains(t, f.a.do(alice, "jobs %s -o json", array), "no run can start")
		time.Sleep(2 * shortLifetime)
		f.a.kill()
		f.a.start()
		f.a.await(alice, array, "COMPLETED")
		assert.Equal(t, []string{"b", "b", "b", "b"}, f.sitesOf("fit"))
	})
}

func TestPromise21AnArrayIsStoppedAtAnotherSiteAfterItsTokenHasEnded(t *testing.T) {
	for name, stop := range map[string]func(f *federation, array string){
		"by an operator":  func(f *federation, array string) { f.a.do(operator, "cancel %s", array) },
		"by its owner":    func(f *federation, array string) { f.c.do(alice, "cancel %s", array) },
		"by max-failures": func(f *federation, array string) { f.a.await(alice, array, "FAILED") },
	} {
		t.Run(name, func(t *testing.T) {
			inBothModes(t, func(t *testing.T, f *federation) {
				f.b.submit(bob, "--site b --cores 2 -- sim filler 1h")
				f.b.submit(bob, "--site b -- sim filler 1h")
				array := f.a.submit(alice, "--site b --array 1-3 --max-failures 1 -- sim fit 4m fail=1")
				f.awaitStart("fit")
				time.Sleep(2 * shortLifetime)
				stop(f, array)
				time.Sleep(f.orderTime())
				for _, run := range []string{"_2", "_3"} {
					assert.Equal(t, "CANCELLED", f.a.phase(alice, array+run), run)
				}
				assert.Empty(t, f.startsWhere(func(s start) bool { return s.tag == "fit" && s.end == "" }))
			})
		})
	}
}

func TestPromise21AChainCrossesSitesAfterItsTokenHasEnded(t *testing.T) {
	inBothModes(t, func(t *testing.T, f *federation) {
		first := f.b.submit(alice, "--site b,c --array 1-2 -- sim first 3m")
		var later []string
		for _, options := range []string{
			"--site a --data session:%s:/input/first", "--site c --data session:%s:/input/first",
			"--site c --each session:%s/output:/input/first", "--site c --each session:%s/*/output/res*:/input/first", "--site b --after %s",
		} {
			later = append(later, f.a.submit(alice, options+" -- sim second 1s", first))
		}
		for _, id := range later {
			f.a.await(alice, id, "COMPLETED")
		}
		assert.ElementsMatch(t, []string{"a", "c", "c", "c", "c", "c", "b"}, f.sitesOf("second"))
	})
}

// runFlowAt submits a workflow whose engine runs at a site, and whose steps may run at any.
func (s *site) runFlowAt(at *site) (o outcome, engine start) {
	for _, other := range s.f.others(at) {
		other.do(operator, "drain --reason test")
		defer other.do(operator, "resume")
	}
	o = s.try(alice, "run --detach -f %s", s.f.file("request.json", workflowRequest("flow", []string{"sim", "flow", "8m"})))
	require.Zero(s.f.t, o.status, o.err)
	return o, s.f.awaitStart("flow")
}

// sendStep has an engine send a step for a site, which reads a file of a's archive.
func (f *federation) sendStep(engine start, to *site) (id string, err error) {
	var step struct{ ID string }
	err = f.site(engine.site).call(f.t.Context(), engine.token.Reveal(), http.MethodPost, "/ga4gh/tes/v1/tasks", `{"resources": {"zones": ["`+to.name+`"]},
		"inputs": [{"path": "/input/table", "url": "starling://a/archive/table"}], "executors": [{"image": "sim", "command": ["sim", "late", "9m"]}]}`, &step)
	return step.ID, err
}

func TestPromise21AWorkflowSendsStepsToAnotherSiteAfterItsTokenHasEnded(t *testing.T) {
	_, edit := withArchive(t)
	inBothModes(t, func(t *testing.T, f *federation) {
		flow, engine := f.b.runFlowAt(f.b)
		assert.Empty(t, flow.err)
		var other struct{ ID string }
		task := `{"resources": {"zones": ["c"]}, "executors": [{"image": "sim", "command": ["sim", "other", "1s"]}]}`
		require.NoError(t, f.c.call(t.Context(), f.c.token(alice), http.MethodPost, "/ga4gh/tes/v1/tasks", task, &other))
		time.Sleep(2 * shortLifetime)
		step, err := f.sendStep(engine, f.c)
		require.NoError(t, err)
		late := f.awaitStart("late")
		assert.Equal(t, []string{"c", "1 2 3"}, []string{late.site, late.inputs["table"]})

		read := func(id string) error {
			return f.b.call(t.Context(), engine.token.Reveal(), http.MethodGet, "/ga4gh/tes/v1/tasks/"+id, "", new(any))
		}
		assert.NoError(t, read(step))
		assert.ErrorContains(t, read(other.ID), "404", "an engine reaches only its steps")
		f.b.do(operator, "cancel %s", flow.out)
		f.c.await(alice, step, "CANCELLED")
	}, edit, withEngine)
}

// Before that, a peer may not confine the engine to its steps.
func TestPromise21AWorkflowThatHasWaitedSendsStepsToAnotherSiteOnceAnUpgradeIsFinalised(t *testing.T) {
	_, edit := withArchive(t)
	for version, works := range map[int]bool{int(feature.StepTokens) - 1: false, int(feature.StepTokens): true} {
		t.Run(fmt.Sprint("log ", version), func(t *testing.T) {
			simulateWithLog(t, version, 3, func(t *testing.T, f *federation) {
				f.a.do(operator, "drain")
				f.c.do(operator, "drain")
				timing := fmt.Sprintf(`"timing": {"kind": %q, "after": [%q]}, "requested"`, ivoa.KindArrayTiming, f.b.submit(alice, "--site b -- sim first 1s"))
				request := strings.Replace(workflowRequest("flow", []string{"sim", "flow", "8m"}), `"requested"`, timing, 1)
				f.b.do(alice, "run --detach -f %s", f.file("request.json", request))
				engine := f.awaitStart("flow")
				f.c.do(operator, "resume")
				time.Sleep(2 * shortLifetime)
				_, err := f.sendStep(engine, f.c)
				assert.Equal(t, works, err == nil, "%v", err)
			}, edit, withEngine, withExchange)
		})
	}
}

func TestPromise21WhatCannotWorkWithoutARefreshTokenIsSaidAtTheAsk(t *testing.T) {
	simulateExchange(t, func(t *testing.T, f *federation) {
		plain, array := f.b.submit(alice, "--site b -- sim first 2m"), f.b.submit(alice, "--site b --array 1-2 -- sim first 2m")
		f.noRefresh.Store(true)
		for _, options := range []string{
			"--site b --array 1-2", "--site b --after " + plain, "--after " + array, "--data session:" + plain, "--after-each " + array,
			"--after " + plain + " --each home@b:*",
		} {
			f.a.refusesWith(alice, "offline_access", "run --detach %s -- sim never 1s", options)
		}
		for _, options := range []string{"--array 1-2", "--after " + plain} {
			o := f.a.try(alice, "run --detach %s -- sim here 1s", options)
			assert.Regexp(t, "can't ask b, c in your absence.* offline_access", oneLine(o.err))
			f.a.await(alice, o.out, "COMPLETED")
		}
		assert.Empty(t, f.a.try(alice, "run --detach --site a --array 1-2 -- sim here 1s").err)
		flow, _ := f.a.runFlowAt(f.a)
		assert.Regexp(t, "can't ask b, c in your absence.* offline_access", oneLine(flow.err))
	}, withEngine)
}

func TestPromise21AJobThatCanGetNoGrantLaterIsRefusedWithoutOne(t *testing.T) {
	simulateExchange(t, func(t *testing.T, f *federation) {
		f.b.do(alice, "cp %s home:sky", f.file("sky", "M33"))
		f.delay(f.b, 3*time.Second)
		for _, place := range []string{"--data home@b:sky", "--output /output=starling://b/home/out/"} {
			f.a.refusesWith(alice, "b can't be asked for access in your absence", "run --detach --site a %s -- sim never 1s", place)
		}
		here := f.a.submit(alice, "--site a --array 1-2 --data home@b:sky -- sim later 1s")
		there := f.a.submit(alice, "--site c --array 1-2 --data home@b:sky -- sim later 1s") // c has no token to ask b with
		time.Sleep(30 * time.Second)
		f.mendLinks()
		f.a.await(alice, here, "COMPLETED")
		f.a.await(alice, there, "COMPLETED")
	})
}

func TestPromise21AJobKeepsItsOnlyGrantWhileTheDiskOfItsInputIsFull(t *testing.T) {
	simulateExchange(t, func(t *testing.T, f *federation) {
		f.b.do(alice, "cp %s home:sky", f.file("sky", "M33"))
		f.a.occupy(time.Minute)
		id := f.a.submit(alice, "--site a --data home@b:sky -- sim fit 1s")
		f.b.fillDisk(true)
		time.Sleep(10 * time.Minute) // longer than its attempts would last
		f.b.fillDisk(false)
		f.a.await(alice, id, "COMPLETED")
	})
}

func TestPromise21APeerGetsNoRefreshTokenAndSaysSo(t *testing.T) {
	_, edit := withArchive(t)
	simulateExchange(t, func(t *testing.T, f *federation) {
		flow, engine := f.a.runFlowAt(f.b)
		assert.Regexp(t, "b can't ask a, c in your absence.* submit it at b", oneLine(flow.err))
		_, err := f.sendStep(engine, f.c)
		assert.Error(t, err)
	}, edit, withEngine)
}

func TestPromise21AnOfferSaysThatNoSiteWouldTakeItsJobOver(t *testing.T) {
	simulateExchange(t, func(t *testing.T, f *federation) {
		assert.Contains(t, oneLine(f.a.try(alice, "offers --site b -- sim fit 1s").text()), "isn't taken over if b is lost")
		assert.Contains(t, f.a.do(alice, "run --detach --array 1-2 -o json -- sim fit 1s"), "isn't taken over if a is lost")
	})
}

func TestPromise21AnArrayIsRefusedByASiteThatTakesNoAssertionsForItsRuns(t *testing.T) {
	simulate(t, 3, func(_ *testing.T, f *federation) {
		f.b.submit(alice, "--site a -- sim plain 1s")
		f.b.refusesWith(alice, "takes tokens for itself only", "run --detach --site a --array 1-2 -- sim fit 1s")
	}, withExchange, func(c *config.Config) {
		if c.Name == "b" {
			c.Auth.Delegation = "auto"
		}
	})
}

func TestPromise21ARefreshTokenOutlastsFaults(t *testing.T) {
	for name, fault := range map[string]func(*federation, bool){
		"the issuer is down": func(f *federation, on bool) { f.issuerDown.Store(on) },
		"the disk is full":   func(f *federation, on bool) { f.a.fillDisk(on) },
	} {
		t.Run(name, func(t *testing.T) {
			simulateExchange(t, func(t *testing.T, f *federation) {
				// Node a asks b for the first array all the time, so it renews a token during the fault.
				first := f.b.submit(alice, "--site b --array 1-2%%1 -- sim first 2m")
				second := f.a.submit(alice, "--site b --after-each %s -- sim second 1s", first)
				time.Sleep(10 * time.Second)
				fault(f, true)
				time.Sleep(3 * shortLifetime)
				fault(f, false)
				assert.Less(t, f.unanswered.Load(), int32(10), "requests to an issuer that is down")
				f.a.await(alice, second, "COMPLETED")
			})
		})
	}
}

func TestPromise21AnArrayThatItsIssuerNoLongerServesSaysSo(t *testing.T) {
	simulateExchange(t, func(t *testing.T, f *federation) {
		array := f.a.submit(alice, "--site b --array 1-2%%1 -- sim fit 2m")
		f.awaitStart("fit")
		f.revoked.Store(true)
		f.a.await(alice, array, "FAILED")
		assert.Regexp(t, "abandoned: .*invalid_grant", oneLine(f.a.try(alice, "jobs %s", array).text()))
	}, func(c *config.Config) { c.Sessions.Lapse = 2 * time.Minute })
}

func TestPromise21ARunThatIsTriedAgainWithMoreAtAnotherSiteIsNoFailure(t *testing.T) {
	simulateExchange(t, func(_ *testing.T, f *federation) {
		f.a.await(alice, f.a.submit(alice, "--site b --array 1-2 --retry-with-more 1 -- sim fit 5s needs=2"), "COMPLETED")
	})
}

func TestPromise21AJobWaitsForItsLostSiteWhereTokensAreExchanged(t *testing.T) {
	simulateExchange(t, func(t *testing.T, f *federation) {
		job := f.a.submit(alice, "--site a,b -- sim fit 10m")
		lost := f.site(f.awaitStart("fit").site)
		f.settle()
		lost.kill()
		time.Sleep(2 * takeover)
		assert.Contains(t, oneLine(f.c.try(alice, "explain %s", job).text()), "auth.delegation: exchange")
		lost.start()
		f.c.await(alice, job, "COMPLETED")
		assert.Len(t, f.starts("fit"), 1)
	})
}

func TestPromise20RunsThatANodeCannotListInItsUsersAbsenceAreListedWhenSheAsks(t *testing.T) {
	simulateExchange(t, func(t *testing.T, f *federation) {
		first := f.a.submit(alice, "--site b --array 1-2 -- sim first 1s")
		f.a.await(alice, first, "COMPLETED")
		second := f.a.submit(alice, "--site a --data session:%s:/input/first -- sim second 1s", first)
		f.a.await(alice, second, "COMPLETED")
		f.settle()
		assert.Empty(t, f.a.try(alice, "provenance %s", first).err)
	})
}

func TestPromise21ACrateHasTheJobsOfOtherSitesOrTheAskSaysWhyNot(t *testing.T) {
	for name, refreshes := range map[string]bool{"with a refresh token": true, "without": false} {
		t.Run(name, func(t *testing.T) {
			simulateExchange(t, func(t *testing.T, f *federation) {
				first := f.b.completes(alice, "--site b --output /output -- sim first 1s")
				f.noRefresh.Store(!refreshes)
				o := f.a.try(alice, "run --detach --site a --data session:%s --output /output=home:out/ --crate -- sim second 2m", first)
				require.Zero(t, o.status, o.err)
				f.a.await(alice, o.out, "COMPLETED")
				assert.Less(t, time.Since(f.starts("second")[0].ended), 10*time.Second, "the time in RELEASING")
				sent := f.a.do(alice, "cp home:out/%s -", crate.FileName)
				if refreshes {
					assert.Equal(t, 2, jobsIn(sent))
					assert.NotContains(t, o.err, "absence")
					return
				}
				assert.Regexp(t, "can't ask b, c in your absence.*crate.* offline_access", oneLine(o.err))
				assert.Regexp(t, "the crate is incomplete.* offline_access", oneLine(f.a.try(alice, "jobs %s", o.out).text()))
			})
		})
	}
}

func TestPromise21AStepThatNeedsAnotherSiteIsRefusedForTheMissingToken(t *testing.T) {
	simulateExchange(t, func(t *testing.T, f *federation) {
		f.noRefresh.Store(true)
		flow, engine := f.a.runFlowAt(f.a)
		f.b.registerHours()
		f.eventually("a to know of the cores", func() bool { return f.a.freeCores() > 64 })
		time.Sleep(10 * time.Second) // and that the drains are over
		task := `{"resources": {"cpu_cores": 8}, "executors": [{"image": "sim", "command": ["sim", "large", "1s"]}]}`
		assert.ErrorContains(t, f.a.call(t.Context(), engine.token.Reveal(), http.MethodPost, "/ga4gh/tes/v1/tasks", task, new(any)), "offline_access")
		assert.Regexp(t, "was refused.* offline_access", oneLine(f.a.try(alice, "jobs %s", flow.out).text()))
	}, withEngine)
}

func TestPromise26AStepWaitsForAnotherSite(t *testing.T) {
	_, edit := withArchive(t)
	inBothModes(t, func(t *testing.T, f *federation) {
		_, engine := f.a.runFlowAt(f.a)
		f.b.do(operator, "drain")
		_, err := f.sendStep(engine, f.b)
		time.Sleep(2 * shortLifetime)
		f.b.do(operator, "resume")
		if f.exchanges() { // the step couldn't move there, so its engine is told to send it again
			require.ErrorContains(t, err, "429 Too Many Requests")
			f.settle()
			_, err = f.sendStep(engine, f.b)
		}
		require.NoError(t, err)
		assert.Equal(t, "b", f.awaitStart("late").site)
	}, edit, withEngine)
}

// awaitAcceptanceUnderWay submits an array of four runs at a, and returns while a accepts b's offer for the second.
func (f *federation) awaitAcceptanceUnderWay(flags string) (array string) {
	const latency = 200 * time.Millisecond
	f.delay(f.b, latency)
	f.a.occupy(2 * time.Minute)
	array = f.a.submit(alice, "--array 1-4%%1 %s -- sim fit 5s", flags)
	time.Sleep(time.Until(f.awaitStart("fit").began.Add(5 * time.Second)))
	requests := func() string {
		metrics, err := f.b.api(f.b.token(operator)).Expect(f.t.Context(), http.StatusOK, http.MethodGet, "/metrics", nil)
		assert.NoError(f.t, err)
		return strings.Join(regexp.MustCompile(`starling_requests_total.*`).FindAllString(string(metrics), -1), "")
	}
	before := requests()
	require.Eventually(f.t, func() bool { return requests() != before }, time.Minute, latency/10)
	time.Sleep(latency * 3 / 2)
	return array
}

func TestPromise26ALostTokenForOneSiteKeepsNoRunFromTheOthers(t *testing.T) {
	for flags, starts := range map[string]int{"--site a,b": 4, "--site a,b --no-restart": 3} {
		t.Run(flags, func(t *testing.T) {
			simulateExchange(t, func(t *testing.T, f *federation) {
				array := f.awaitAcceptanceUnderWay(flags)
				f.b.kill()
				f.revoked.Store(true)
				time.Sleep(shortLifetime)
				f.b.start()
				f.eventually("the array's end", func() bool { return ended(f.a.phase(alice, array)) })
				assert.Len(t, f.starts("fit"), starts)
			}, func(c *config.Config) { c.Sessions.Takeover = 3 * time.Minute })
		})
	}
}

func TestAPausedNodeSpendsNoRefreshToken(t *testing.T) {
	simulateExchange(t, func(_ *testing.T, f *federation) {
		array := f.awaitAcceptanceUnderWay("--site b")
		f.a.pause()
		time.Sleep(90 * time.Second)
		f.a.resume()
		f.a.await(alice, array, "COMPLETED")
	})
}
