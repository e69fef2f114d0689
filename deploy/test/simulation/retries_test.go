package simulation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAProgramThatFailsIsRetriedAsOftenAsAsked(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		for tag, c := range map[string]struct {
			flags, words, phase string
			starts              int
			why                 string
		}{
			"recovers": {"--retries 5", "fail-twice", "COMPLETED", 3, "retry 2 of 5 follows"},
			"hopeless": {"--retries 6 --site b", "fail", "FAILED", 7, "--retries 6 is used up"},
			"named":    {"--retries 1 --retry-on 75,1", "fail", "FAILED", 2, "--retries 1 is used up"},
			"unnamed":  {"--retries 1 --retry-on 75", "fail", "FAILED", 1, "doesn't name exit status 1"},
			"large":    {"--retries 1", "needs=2", "FAILED", 1, "--retry-with-more gives it more"},
			"grown":    {"--retries 2 --retry-with-more 1", "needs=2 fail", "FAILED", 4, "--retries 2 is used up"},
			"runs":     {"--retries 2 --array 1-3", "fail-twice", "COMPLETED", 9, ""},
		} {
			id := f.a.submit(alice, "%s -- sim %s 2s %s", c.flags, tag, c.words)
			f.c.await(alice, id, c.phase)
			assert.Len(t, f.starts(tag), c.starts, tag)
			assert.Contains(t, oneLine(f.c.try(alice, "jobs %s -o json", id).text()), c.why, tag)
		}
		starts := f.starts("hopeless")
		require.Len(t, starts, 7)
		assert.InDelta(t, 160, starts[6].began.Sub(starts[5].ended).Seconds(), 10, "the sixth pause")
		assert.NotContains(t, f.a.do(alice, "nodes"), "sick", "promise 19")
	})
}

func TestPromise7ACancelledJobIsNotRetried(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--retries 3 -- sim fit 1m fail")
		f.awaitStart("fit")
		f.a.do(alice, "cancel %s", id)
		time.Sleep(10 * time.Minute)
		assert.Len(t, f.starts("fit"), 1)
	})
}

func TestTheCountOfRetriesMovesWithAJob(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.only(f.a)
		id := f.a.submit(alice, "--retries 2 -- sim fit 1m fail")
		f.awaitStart("fit")
		f.only(f.b)
		f.c.await(alice, id, "FAILED")
		starts := f.starts("fit")
		require.Len(t, starts, 3)
		assert.NotEqual(t, starts[0].site, starts[2].site)
	})
}

func TestPromise29RetriesEndAtTheCostLimit(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		once := f.a.submit(alice, "--for 11m -- sim once 10m fail")
		f.a.await(alice, once, "FAILED")
		f.awaitSameRecord()
		limit := 2.5 * f.a.billed(once)["EUR"]
		id := f.a.submit(alice, "--for 11m --retries 9 --max-cost %f -- sim fit 10m fail", limit)
		time.Sleep(10 * time.Minute) // two attempts take longer than await waits
		f.a.await(alice, id, "FAILED")
		f.awaitSameRecord()
		assert.Len(t, f.starts("fit"), 2)
		assert.LessOrEqual(t, f.a.billed(id)["EUR"], limit)
	})
}
