package simulation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/node/executor"
)

func TestAJobThatStartedOnTimeIsRequeuedAfterItsLatestStart(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--start now+10s --requeue --for 3m -- sim solve 1h saves resumes")
		assert.Contains(t, f.a.try(alice, "wait %s", id).text(), "COMPLETED")
	})
}

func TestAJobThatStartedOnTimeContinuesAfterAStop(t *testing.T) {
	for name, stop := range map[string]func(*federation){
		"urgent job": func(f *federation) {
			f.a.submit(operator, "--priority urgent --cores 2 -- sim urgent 1s")
		},
		"drain": func(f *federation) {
			f.a.do(operator, "drain --stop --to 2m")
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				f.a.useOnlyWrapped(func(m *machine) executor.Backend { return m })
				id := f.a.submit(alice, "--start now+10s --priority low --cores 2 --for 10m -- sim solve 1h resumes")
				time.Sleep(3 * time.Minute)
				stop(f)
				assert.Contains(t, f.a.try(alice, "wait %s", id).text(), "COMPLETED")
			})
		})
	}
}

func TestAnArrayCanBeChangedAfterItsStartTime(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--start now+10s --array 1-2%%1 -- sim scan 3m")
		time.Sleep(2 * time.Minute)
		f.a.do(alice, "change %s --memory 3", id)
		f.a.do(alice, "wait %s", id)
		assert.Contains(t, oneLine(f.a.do(alice, "jobs %s_2", id)), "memory 3 GiB")
	})
}

func TestTheRunsOfAnArrayGoOnAfterItsStartTime(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--start now+10s --array 1-12 -- sim scan 2m")
		assert.Contains(t, f.a.try(alice, "wait %s", id).text(), "COMPLETED")
		bounded := f.a.submit(alice, "--start now+10s/PT90S --array 1-2%%1 -- sim late 3m")
		assert.Contains(t, f.a.try(alice, "wait %s", bounded).text(), "FAILED")
	})
}

func TestAnArrayStartsWithARunThatAnotherSiteHasReserved(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--start now+20s --site b --array 1-2 -- sim scan 2m")
		f.a.await(alice, id, "RUNNING")
	})
}

func TestHoldingAnArrayFailsIfItsRunsAreBoundToAllowedHours(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.addRule("night", `offer.timeOfDay < "01:00"`)
		for _, at := range []*site{f.a, f.b} {
			id := at.submit(alice, "--site b --array 1-2 -- sim scan 1s")
			f.settle()
			held := at.try(alice, "hold %s", id)
			assert.Equal(t, 1, held.status)
			assert.Contains(t, oneLine(held.text()), "will still start")
			at.do(alice, "cancel %s", id)
		}
	})
}

func TestTheRerunOfARunThatWasCancelledBeforeItsTurnHasTheChangesOfItsArray(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--name scan --array 1-2%%1 -- sim scan 1m")
		f.a.await(alice, id+"_1", "RUNNING")
		f.a.do(alice, "change %s --memory 3", id)
		f.a.do(alice, "cancel %s_2", id)
		again := oneLine(f.a.try(alice, "rerun --detach %s_2", id).out)
		assert.Contains(t, oneLine(f.a.do(alice, "jobs %s", again)), "memory 3 GiB")
	})
}

func TestDelayedRunsDoNotMissTheStartTimeOfTheirArray(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--start now+10s --array 1-2 -- sim scan 1s")
		f.settle()
		f.a.do(alice, "hold %s_2", id)
		time.Sleep(10 * time.Minute)
		f.a.try(alice, "release %s_2", id)
		assert.Contains(t, f.a.try(alice, "wait %s", id).text(), "COMPLETED")
	})
}
