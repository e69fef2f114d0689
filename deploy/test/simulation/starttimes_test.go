package simulation

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAJobThatStartedOnTimeIsRequeuedAfterItsLatestStart(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--start now+10s --requeue --for 3m -- sim solve 1h saves resumes")
		assert.Contains(t, f.a.try(alice, "wait %s", id).text(), "COMPLETED")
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
