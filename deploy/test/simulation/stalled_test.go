package simulation

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/config"
	"starling/node/executor"
)

func (f *federation) awaitStall() {
	f.eventually("results wait for room", func() bool { return strings.Contains(f.a.warnings(), "more results to send") })
	time.Sleep(time.Minute) // the executor tries again meanwhile
}

func (f *federation) checkCarolStarts() {
	f.a.submit(carol, "-- sim small 1s")
	started := within(4*time.Minute, func() bool { return len(f.starts("small")) > 0 })
	assert.True(f.t, started, "carol has room, and no program runs: %s", f.a.warnings())
}

func TestPromise22ARestartKeepsAReservationOnVacatedCores(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		f.a.produce(alice, 850)
		f.a.submit(alice, "--cores 2 --for 30m -- sim scan 20s writes=300")
		f.awaitStall()
		id := f.a.submit(carol, "--cores 2 --for 1m --start now+4m/PT1M -- sim fixed 1s")
		f.a.reconfigure(func(*config.Config) {})
		f.a.await(carol, id, "COMPLETED")
	}, smallUploads)
}

func TestPromise22AFailedJobGivesUpItsCoresWhileItsResultsWait(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		f.a.produce(alice, 850)
		f.a.submit(alice, "--cores 2 --for 30m -- sim scan 20s fail writes=300")
		f.awaitStall()
		f.checkCarolStarts()
	}, smallUploads)
}

func TestPromise22AJobWithLargeInputsGivesUpItsCoresWhileItsResultsWait(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		f.a.do(alice, "cp %s home:table", f.file("table", "1 2 3"))
		f.a.produce(alice, 850)
		// The storage of the input gets the size that it would have for more than a GiB of data.
		f.submitEdited(alice, "--output /output --cores 2 --for 30m --data home:table -- sim scan 20s writes=300", func(request map[string]any) {
			inputs := map[string]any{"kind": ivoa.KindSimpleStorage, "meta": map[string]any{"name": "inputs"}, "size": map[string]any{"min": 2, "max": 2}}
			request["storage"] = append(request["storage"].([]any), inputs)
			request["data"].([]any)[0].(map[string]any)["storage"] = "inputs"
		})
		f.awaitStall()
		f.checkCarolStarts()
	}, smallUploads)
}

func TestPromise22AFullShareOfDefaultJobsStopsOnlyItsOwner(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		f.a.produce(alice, 850)
		f.a.submit(alice, "--array 1-6 -- sim scan 20s writes=300")
		f.awaitStall()
		f.checkCarolStarts()
		assert.Len(t, f.starts("scan"), 2, "her other runs wait")
	}, smallUploads)
}

// The results of a job can't be deleted before it has ended.
func TestPromise22ARetryDoesNotWaitForTheRoomOfItsOwnEarlierAttempt(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		id := f.a.submit(alice, "--requeue --storage 2 -- sim solve 1s flaky writes=%d", 40<<10)
		f.awaitStart("solve")
		if !within(10*time.Minute, func() bool { return len(f.starts("solve")) == 2 }) {
			t.Errorf("no second attempt: %s\nrm: %s", f.a.try(alice, "explain %s", id).out, f.a.try(alice, "rm -r session:%s", id).err)
		}
	}, func(c *config.Config) { c.Uploads.Space = (2048 + 16 + 20) << 20 / 80 * 100 })
}

func TestPromise22AProgramThatHasFailedInTimeIsNotTakenForTimedOut(t *testing.T) {
	// The program ends after 20 s of its minute, and its results get room after more than two.
	run := func(f *federation, job string) string {
		f.a.useOnly(worker)
		first := f.a.produce(alice, 850)
		id := f.a.submit(alice, "--for 1m %s writes=300", job)
		f.awaitStall()
		time.Sleep(time.Minute)
		f.a.do(alice, "rm -r session:%s", first)
		f.eventually("the job's end", func() bool { return ended(f.a.phase(alice, id)) })
		return id
	}
	t.Run("it keeps its retry", func(t *testing.T) {
		simulate(t, 1, func(t *testing.T, f *federation) {
			id := run(f, "-- sim scan 20s flaky")
			assert.Equal(t, "COMPLETED", f.a.phase(alice, id), f.a.try(alice, "explain %s", id).out)
		}, smallUploads)
	})
	t.Run("it gets no more time", func(t *testing.T) {
		simulate(t, 1, func(t *testing.T, f *federation) {
			id := run(f, "--retry-with-more 1 -- sim scan 20s fail")
			assert.Len(t, f.starts("scan"), 1, f.a.try(alice, "explain %s", id).out)
		}, smallUploads)
	})
}

func TestPromise22ATaskWhoseFirstStepHasFailedGivesUpItsCoresWhileItsResultsWait(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		f.a.produce(alice, 850)
		const task = `{"volumes": ["/output"], "resources": {"cpu_cores": 2}, "executors": [
			{"image": "sim", "command": ["sim", "scan", "20s", "fail", "writes=300"]},
			{"image": "sim", "command": ["sim", "plot", "1s"]}]}`
		require.NoError(t, f.a.call(t.Context(), f.a.token(alice), http.MethodPost, "/ga4gh/tes/v1/tasks", task, new(any)))
		f.awaitStall()
		f.checkCarolStarts()
	}, smallUploads)
}

func TestPromise22AFailedProgramThatOnlySendsItsResultsHasEnded(t *testing.T) {
	t.Run("it keeps its retry after an hour", func(t *testing.T) {
		simulate(t, 1, func(t *testing.T, f *federation) {
			f.a.useOnly(worker)
			first := f.a.produce(alice, 850)
			id := f.a.submit(alice, "--for 1m -- sim scan 20s flaky writes=300")
			f.awaitStall()
			time.Sleep(65 * time.Minute)
			f.a.do(alice, "rm -r session:%s", first)
			f.eventually("the job's end", func() bool { return ended(f.a.phase(alice, id)) })
			assert.Equal(t, "COMPLETED", f.a.phase(alice, id), f.a.try(alice, "explain %s", id).out)
		}, smallUploads)
	})
	t.Run("a drain doesn't run it again", func(t *testing.T) {
		simulate(t, 1, func(t *testing.T, f *federation) {
			f.a.useOnly(worker)
			first := f.a.produce(alice, 850)
			id := f.a.submit(alice, "--for 30m -- sim scan 20s fail writes=300")
			f.awaitStall()
			f.a.do(operator, "drain --stop --executor %s", worker)
			time.Sleep(time.Minute)
			f.a.do(operator, "resume --executor %s", worker)
			f.a.do(alice, "rm -r session:%s", first)
			f.a.await(alice, id, "FAILED")
			assert.Len(t, f.starts("scan"), 1, f.a.try(alice, "explain %s", id).out)
		}, smallUploads)
	})
}

// useOnlyWrapped leaves a site only its worker, with another back end.
func (s *site) useOnlyWrapped(wrap func(*machine) executor.Backend) {
	s.useOnly(worker)
	s.stopWorker()
	s.awaitStopped()
	s.wrapsBackend = wrap
	s.startWorker()
	time.Sleep(40 * time.Second)
}

// abandoning completes a stopped attempt as other executors may: ABANDONED, without the code of a time limit.
type abandoning struct{ *machine }

func (m abandoning) Run(ctx context.Context, d *despatch.Despatch, report executor.Reporter) (despatch.Completion, error) {
	done, err := m.machine.Run(ctx, d, report)
	if err == nil && done.Failure != nil && done.Failure.Code == executor.CodeWalltime {
		done.Outcome, done.Failure = despatch.Abandoned, &despatch.Failure{Code: 1, Message: "WALLTIME"}
		time.Sleep(10 * time.Second) // it sends its files
	}
	return done, err
}

func TestPromise24AProgramThatTheNodeHasStoppedHasTimedOut(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnlyWrapped(func(m *machine) executor.Backend { return abandoning{m} })
		id := f.a.submit(carol, "--retry-with-more 1 --for 1m -- sim solve 90s")
		f.eventually("the job's end", func() bool { return ended(f.a.phase(carol, id)) })
		assert.Equal(t, "COMPLETED", f.a.phase(carol, id), f.a.try(carol, "explain %s", id).out)
		assert.Len(t, f.starts("solve"), 2)
	})
}

// skewed leaves the usage to the node, and dates its completions by a wrong clock.
type skewed struct {
	*machine
	skew time.Duration
}

func (m skewed) Run(ctx context.Context, d *despatch.Despatch, report executor.Reporter) (despatch.Completion, error) {
	done, err := m.machine.Run(ctx, d, report)
	done.Resources, done.Time = nil, done.Time.Add(m.skew)
	return done, err
}

func TestPromise22AWaitForRoomDoesNotChangeThePrice(t *testing.T) {
	for name, backend := range map[string]func(*machine) executor.Backend{
		"right clock": func(m *machine) executor.Backend { return m },
		"slow clock":  func(m *machine) executor.Backend { return skewed{m, -time.Minute} },
		"fast clock":  func(m *machine) executor.Backend { return skewed{m, 5 * time.Minute} },
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				f.a.useOnlyWrapped(backend)
				first := f.a.submit(alice, "--for 1m -- sim make 55s writes=850")
				f.a.await(alice, first, "COMPLETED")
				id := f.a.submit(alice, "--for 1m -- sim scan 55s writes=300")
				time.Sleep(30 * time.Minute)
				f.a.do(alice, "rm -r session:%s", first)
				f.a.await(alice, id, "COMPLETED")
				f.settle()
				attempts := f.a.attempts()
				require.Len(t, attempts, 2)
				assert.Equal(t, attempts[0].Charges, attempts[1].Charges, "both programs ran at the night's price")
			}, smallUploads, func(c *config.Config) { c.Tariff.Daily = []config.Daily{{From: "22:00", To: "00:05", Factor: "0.5"}} })
		})
	}
}

func TestPromise22AWaitForRoomDoesNotUseUpTheMaximumCost(t *testing.T) {
	for name, job := range map[string]string{
		"requeue": "--requeue -- sim scan 20s yields",
		"more":    "--retry-with-more 1 --memory 1 -- sim scan 20s needs=2",
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				f.a.useOnly(worker)
				var minute struct{ Costs []struct{ Max float64 } }
				require.NoError(t, f.a.get(alice, "/sessions/"+f.a.submit(alice, "--for 1m -- sim probe 1s"), &minute))
				first := f.a.produce(alice, 850)
				id := f.a.submit(alice, "--for 1m --max-cost %g %s writes=300", 5*minute.Costs[0].Max, job)
				time.Sleep(10 * time.Minute)
				f.a.do(alice, "rm -r session:%s", first)
				f.a.await(alice, id, "COMPLETED")
			}, smallUploads)
		})
	}
}

func TestAFailedProgramIsNotWarnedOfItsTimeLimit(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		f.a.produce(alice, 850)
		id := f.a.submit(alice, "--for 6m -- sim scan 20s fail writes=300")
		time.Sleep(345 * time.Second)
		assert.NotContains(t, oneLine(f.a.do(alice, "explain %s", id)), "starling extend")
	}, smallUploads)
}

func TestAStoppedJobWhoseResultsGetNoRoomSaysSo(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		f.a.produce(alice, 850)
		id := f.a.submit(alice, "--for 1m -- sim scan 90s writes=300")
		time.Sleep(75 * time.Minute)
		assert.Contains(t, oneLine(f.a.do(alice, "explain %s", id)), "stopped at its time limit, and the node had no room")
	}, smallUploads)
}
