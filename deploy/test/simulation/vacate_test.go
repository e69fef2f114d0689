package simulation

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/despatch"
	"starling/node/config"
	"starling/node/executor"
)

// stallLowJob leaves a low job whose results wait for room. Deleting those of the first job makes that room.
func (f *federation) stallLowJob(job string) (first, stalled string) {
	f.a.useOnly(worker)
	first = f.a.produce(alice, 600)
	stalled = f.a.submit(alice, "--priority low --storage 8 %s writes=400", job)
	f.awaitStall()
	return first, stalled
}

func (f *federation) completeUrgentJob(cores int) {
	id := f.a.submit(operator, "--priority urgent --cores %d --for 2m --start now/PT2M -- sim urgent 1m", cores)
	f.a.await(operator, id, "COMPLETED")
}

func TestPromise22AnUrgentJobTakesOnlyTheBookingOfAProgramThatHasEnded(t *testing.T) {
	for _, c := range []struct{ name, job, phase string }{
		{"failed", "--for 30m -- sim scan 20s fail", "FAILED"},
		{"succeeded", "--for 30m --no-restart -- sim scan 20s", "COMPLETED"},
		{"past its time", "--for 30s --no-restart -- sim scan 20s", "COMPLETED"},
	} {
		t.Run(c.name, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				first, id := f.stallLowJob("--cores 2 " + c.job)
				f.completeUrgentJob(2)
				f.a.await(carol, f.a.submit(carol, "--storage 8 --start now+2m/PT1M -- sim reserved 1s"), "COMPLETED")
				f.a.do(alice, "rm -r session:%s", first)
				f.a.await(alice, id, c.phase)
				assert.Len(t, f.starts("scan"), 1)
			}, smallUploads, func(c *config.Config) { c.Capacity.Storage = 10 })
		})
	}
}

func TestPromise22AJobWhoseResultsWaitKeepsNoCoresAfterItsTimeLimit(t *testing.T) {
	simulate(t, 1, func(_ *testing.T, f *federation) {
		f.stallLowJob("--cores 2 --for 30s -- sim scan 20s")
		f.a.await(carol, f.a.submit(carol, "--priority low -- sim small 1s"), "COMPLETED")
	}, smallUploads)
}

func TestAnUrgentJobStopsNoProgramIfTheCoresOfAnEndedOneWillDo(t *testing.T) {
	simulate(t, 1, func(_ *testing.T, f *federation) {
		f.stallLowJob("--for 30m -- sim scan 20s")
		id := f.a.submit(carol, "--priority low --no-restart --for 10m -- sim solve 3m")
		f.awaitStart("solve")
		f.completeUrgentJob(1)
		f.a.await(carol, id, "COMPLETED")
	}, smallUploads)
}

// savingEarly reports as an executor does that restarts after its staging has failed, and then begins again.
type savingEarly struct{ *machine }

func (m savingEarly) Run(ctx context.Context, d *despatch.Despatch, report executor.Reporter) (despatch.Completion, error) {
	report.Started("save")
	time.Sleep(20 * time.Second)
	return m.machine.Run(ctx, d, report)
}

func TestAProgramThatStartsAfterASaveHasNotEnded(t *testing.T) {
	simulate(t, 1, func(_ *testing.T, f *federation) {
		f.a.useOnlyWrapped(func(m *machine) executor.Backend { return savingEarly{m} })
		id := f.a.submit(carol, "--for 1m -- sim solve 90s")
		f.a.await(carol, id, "RUNNING")
		f.a.do(carol, "extend %s 5m", id)
		f.a.await(carol, id, "COMPLETED")
	})
}

func TestAnUrgentJobStopsAnAttemptThatSavesBeforeItsProgram(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnlyWrapped(func(m *machine) executor.Backend { return savingEarly{m} })
		f.a.submit(carol, "--priority low --cores 2 --for 10m -- sim solve 5m")
		time.Sleep(5 * time.Second)
		f.completeUrgentJob(2)
		urgent := f.awaitStart("urgent")
		assert.Empty(t, f.startsWhere(func(s start) bool { return s.tag == "solve" && s.runsAt(urgent.began) }))
	})
}
