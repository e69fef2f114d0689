package simulation

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
	"starling/node/config"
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
