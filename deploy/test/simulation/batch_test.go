package simulation

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/federation/backoff"
	"starling/node/config"
	"starling/node/executor"
)

// batchSystem stands before a site's executors once it has been full. It hands out their cores.
type batchSystem struct {
	mu         sync.Mutex
	used, full bool
	admitted   time.Time     // the last program, which the witness has seen a moment later
	submitTime time.Duration // until it says that a program waits
}

// fillBatch has programs wait at the site's executors.
func (s *site) fillBatch(full bool) {
	s.f.note("FAULT the batch system of %s is full: %t", s.name, full)
	s.batch.mu.Lock()
	defer s.batch.mu.Unlock()
	s.batch.used, s.batch.full = true, full
}

// admit reports whether a program may start. Until the system has been full, it leaves the count of cores to the node.
func (b *batchSystem) admit(p *program) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	d := p.attempt.Despatch
	if !b.used || p.attempt.State.Run && p.attempt.State.Action != "install" {
		return true
	}
	taken := int(d.Resources.Cores)
	for _, s := range p.site.f.startsWhere(func(s start) bool { return s.site == p.site.name && s.executor == p.name && s.end == "" }) {
		taken += s.cores
	}
	if b.full && d.Gang == nil || taken > machineCores || time.Since(b.admitted) < time.Millisecond {
		return false
	}
	b.admitted = time.Now()
	return true
}

// awaitBatchSystem reports whether the program may start.
func (p *program) awaitBatchSystem(ctx context.Context, action string) bool {
	if p.site.batch.admit(p) {
		return true
	}
	time.Sleep(p.site.batch.submitTime)
	var start time.Time // that of a small job isn't estimated
	if p.attempt.Despatch.Resources.Memory > 1 {
		start = time.Now().Add(5 * time.Hour)
	}
	p.attempt.Report.Waiting(action, "others have all machines", start)
	for backoff.Sleep(ctx, time.Second) {
		if p.site.batch.admit(p) {
			return true
		}
	}
	return false
}

func (m *machine) replyToProposals(ctx context.Context, report executor.Reporter) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var replying sync.WaitGroup
	replying.Go(func() {
		for {
			select {
			case seconds := <-executor.Proposals(ctx):
				refuses := m.site.refusesTime.Load() && seconds > float64(m.site.givenSeconds.Load())
				report.Consent("", seconds, map[bool]error{true: errors.New("only operators may")}[refuses])
			case <-ctx.Done():
				return
			}
		}
	})
	return func() { cancel(); replying.Wait() }
}

// submitToFullBatch returns a job that waits in the site's batch system.
func (s *site) submitToFullBatch(flags string) string {
	s.fillBatch(true)
	id := s.submit(alice, "%s -- sim fit 1s", flags)
	s.awaitBatchQueue(id)
	return id
}

func (s *site) awaitBatchQueue(id string) {
	s.f.t.Helper()
	s.f.eventually(id+" to wait in the batch system", func() bool {
		return strings.Contains(s.quietly(alice, "jobs "+id).text(), "it waits in the queue of a batch system")
	})
}

func TestPromise10AJobLeavesAFullBatchSystemForAnIdleSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.do(operator, "drain")
		f.c.do(operator, "drain")
		id, once := f.a.submitToFullBatch(""), f.a.submitToFullBatch("--no-restart")
		time.Sleep(10 * time.Minute)
		require.Len(t, f.a.attempts(), 2, "neither loses its place while no site is better")
		f.b.do(operator, "resume")
		f.a.await(alice, id, "COMPLETED")
		require.Equal(t, "b", f.starts("fit")[0].site)
		require.Contains(t, f.a.try(alice, "change %s --cores 2", once).text(), "can't be taken back")
		f.a.fillBatch(false)
		f.a.await(alice, once, "COMPLETED")
		require.Equal(t, "a", f.starts("fit")[1].site)
		f.settle()
		require.Empty(t, f.a.attempts()[2].Charges, "the attempt that was taken back")
	})
}

func TestAJobLeavesABatchSystemAtOnceOnlyIfItsStartIsFar(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.do(operator, "drain")
		unknown, far := f.a.submitToFullBatch("--site a,b"), f.a.submitToFullBatch("--site a,b --memory 2")
		f.b.do(operator, "resume")
		time.Sleep(20 * time.Second)
		require.Equal(t, []string{"WAITING", "COMPLETED"}, []string{f.a.phase(alice, unknown), f.a.phase(alice, far)})
		f.a.await(alice, unknown, "COMPLETED")
	})
}

func TestADrainTakesJobsBackFromItsBatchSystem(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submitToFullBatch("--site a")
		f.a.do(operator, "drain")
		require.True(t, within(10*time.Second, func() bool { return strings.Contains(f.b.quietly(alice, "queue").out, "drained") }))
		f.a.fillBatch(false)
		time.Sleep(time.Minute)
		require.Empty(t, f.starts("fit"))
		f.a.do(operator, "resume")
		f.a.await(alice, id, "COMPLETED")
	})
}

func TestPromise18AJobInABatchSystemCanBeHeldAndChanged(t *testing.T) {
	for name, size := range map[string]int{"alone": 1, "in a federation": 3} {
		for kind, flags := range map[string]string{"a job": "--site a", "an array": "--site a --array 1"} {
			t.Run(kind+" "+name, func(t *testing.T) {
				simulate(t, size, func(t *testing.T, f *federation) {
					f.a.fillBatch(true)
					id := f.a.submit(alice, "%s -- sim fit 1s", flags)
					waiting := id + map[string]string{"an array": "_1"}[kind]
					f.a.awaitBatchQueue(waiting)
					require.NotZero(t, f.a.try(carol, "hold %s", waiting).status)
					require.Len(t, f.a.attempts(), 1)
					f.a.do(alice, "change %s --cores 2", id)
					f.a.awaitBatchQueue(waiting)
					f.a.do(alice, "hold %s", id)
					f.a.fillBatch(false)
					time.Sleep(time.Minute)
					require.Empty(t, f.starts("fit"))
					f.a.do(alice, "release %s", id)
					f.a.await(alice, id, "COMPLETED")
					require.Equal(t, 2, f.starts("fit")[0].cores)
				})
			})
		}
	}
}

func TestPromise12AJobGetsMoreTimeOnlyIfItsBatchSystemAgrees(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.do(operator, "drain --executor %s", builtIn)
		id := f.a.submit(alice, "--site b --for 5m -- sim fit 8m")
		f.a.await(alice, id, "RUNNING")
		f.b.refusesTime.Store(true)
		for range 2 {
			require.Contains(t, f.a.try(alice, "extend %s 5m", id).text(), "time limit stays 5m: the batch system refused more time: only operators may")
		}
		f.b.refusesTime.Store(false)
		f.a.do(alice, "extend %s 5m", id)
		f.a.await(alice, id, "COMPLETED")
	})
}

func TestATaskWithoutADurationIsToldThatItsBatchSystemGivesNoMore(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(operator, "drain --executor %s", builtIn)
		f.a.refusesTime.Store(true)
		var task struct{ ID string }
		require.NoError(t, f.a.call(t.Context(), f.a.token(alice), "POST", "/ga4gh/tes/v1/tasks", `{"executors": [{"image": "sim", "command": ["sim", "fit", "8m"]}]}`, &task))
		f.a.await(alice, task.ID, "FAILED")
		require.Contains(t, f.a.try(alice, "explain %s", task.ID).text(), "can't be given more time: the job's time limit stays 5m")
	}, func(c *config.Config) { c.Offers.DefaultDuration = 5 * time.Minute })
}

func TestATaskWithoutADurationGetsWhatIsLeftOfItsPartitionsLimit(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(operator, "drain --executor %s", builtIn)
		f.a.refusesTime.Store(true)
		f.a.givenSeconds.Store(9 * 60)
		var task struct{ ID string }
		require.NoError(t, f.a.call(t.Context(), f.a.token(alice), "POST", "/ga4gh/tes/v1/tasks", `{"executors": [{"image": "sim", "command": ["sim", "fit", "8m"]}]}`, &task))
		f.a.await(alice, task.ID, "COMPLETED")
	}, func(c *config.Config) { c.Offers.DefaultDuration = 5 * time.Minute })
}

func TestAJobWhoseExecutorIsLostWhileItWaitsInABatchSystemGoesOn(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(operator, "drain --executor %s", builtIn)
		f.b.do(operator, "drain")
		id := f.a.submitToFullBatch("--site a,b")
		f.a.stopWorker()
		f.eventually("its attempt to be lost", func() bool { return f.a.attempts()[0].Phase == "STALLED" })
		f.b.do(operator, "resume")
		f.a.await(alice, id, "COMPLETED")
		time.Sleep(time.Minute) // in which node a must have forgotten it
	})
}

func TestAJobDoesNotGoBackAndForthBetweenFullBatchSystems(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.fillBatch(true)
		id := f.a.submitToFullBatch("--site a,b --memory 2")
		time.Sleep(30 * time.Minute)
		require.LessOrEqual(t, len(f.a.attempts()), 6, "it stays twice as long each time")
		f.a.fillBatch(false)
		f.b.fillBatch(false)
		f.a.await(alice, id, "COMPLETED")
	})
}

func TestABatchSystemIsNotAskedForTimeThatTheSiteRefuses(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.stopWorker()
		f.a.walltime = 20 * time.Hour
		f.a.startWorker()
		f.a.do(operator, "drain --executor %s", builtIn)
		f.a.do(operator, "allocate user:carol 1 core-hours --reason test")
		id := f.a.submit(carol, "--for 5m -- sim fit 4m")
		f.a.await(carol, id, "RUNNING")
		f.a.refusesTime.Store(true) // which would be the answer if it were asked
		f.a.refusesWith(carol, "can't pay", "extend %s 2h", id)
		f.a.refusesWith(carol, "nothing for longer than 20h", "extend %s 21h", id)
	})
}

func TestAJobCanBeHeldOrChangedWhileItIsBeingSubmittedToABatchSystem(t *testing.T) {
	for _, command := range []string{"hold", "change --memory 2"} {
		t.Run(command, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				f.a.reregister(func(r *despatch.Registration) { r.Elsewhere = true })
				f.a.useOnly(worker)
				f.a.batch.submitTime = 2 * time.Second
				f.a.fillBatch(true)
				id := f.a.submit(alice, "-- sim fit 1s")
				f.eventually("the despatch", func() bool { return len(f.a.attempts()) > 0 })
				f.a.do(alice, "%s %s", command, id)
			})
		})
	}
}

func TestAWaitInTheBatchSystemAfterAnInstallationTakesNoneOfAJobsTime(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submitToFullBatch("--site a --for 1m --requirements " + f.file("requirements.txt", "astropy"))
		time.Sleep(time.Hour)
		f.a.fillBatch(false)
		f.a.await(alice, id, "COMPLETED")
		require.EqualValues(t, 1, f.a.installations.Load())
	})
}
