package simulation

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/config"
)

// running counts the programs of a tag that run now.
func (f *federation) running(tag string) (n int) {
	for _, s := range f.starts(tag) {
		if s.ended.IsZero() {
			n++
		}
	}
	return n
}

func TestPromise10AnArrayIsAsWideAsTheFederation(t *testing.T) {
	const cores, all = 10, 3 * 2 * 10
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--array 1-1000000 -- sim wide 50m")
		require.True(t, within(time.Minute, func() bool { return f.running("wide") == all }), "not all cores are busy")
		f.eventually("explain counts the runs", func() bool {
			return strings.Contains(f.b.quietly(alice, "explain -o json "+id).out, "runs: 60 running, 999940 waiting")
		})
		assert.Regexp(t, `and 999,?\d{3} runs waiting in arrays`, f.b.do(alice, "queue --limit 1"))

		f.b.do(alice, "cancel %s", id)
		f.eventually("no run is left", func() bool {
			return strings.Count(f.b.quietly(alice, "queue --limit 1").out, ": 0 running, 0 reserved, 0 queued") == 3
		})
		assert.Equal(t, all, len(f.starts("wide")), "a run has started after the cancel")
	}, func(c *config.Config) { c.Capacity = config.Capacity{Cores: cores, Memory: 1000, Storage: 1000} })
}

func TestPromise7NoRunStartsThatWasStillGettingOffersAtTheCancel(t *testing.T) {
	const latency = 400 * time.Millisecond
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.delay(f.b, latency)
		f.delay(f.c, latency)
		id := f.a.submit(alice, "--array 1-4%%1 -- sim late 5s")
		time.Sleep(time.Until(f.awaitStart("late").began.Add(5*time.Second + latency)))
		f.a.do(alice, "cancel %s", id)
		f.a.await(alice, id, "CANCELLED")
		time.Sleep(time.Minute)
		assert.Equal(t, []string{"1"}, f.indicesStarted("late"))
	})
}

func TestPromise7ARunThatIsAcceptedElsewhereDuringACancelIsCancelled(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		array := f.awaitAcceptanceUnderWay("--site b")
		f.a.do(alice, "cancel %s", array)
		time.Sleep(time.Minute)
		starts := f.starts("fit")
		require.Len(t, starts, 2, "b had accepted the second run")
		assert.Equal(t, "CANCELLED", f.b.phase(alice, starts[1].id))
	})
}

func TestMaxFailuresStopsAnArray(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--array 1-1000 --max-failures 3 -- sim bad 20s fail")
		f.b.await(alice, id, "FAILED")
		assert.Contains(t, f.b.try(alice, "sessions %s", id).text(), "stopped by --max-failures 3")
		time.Sleep(10 * time.Second)
		assert.Zero(t, f.running("bad"))
		assert.Less(t, len(f.starts("bad")), 30)
		assert.Equal(t, 2, f.a.try(alice, "run --max-failures 3 -- sim single 1s").status)

		id = f.a.submit(alice, "--site b --array 1-9%%1 --max-failures 2 -- sim some 20s fail=1 fail=4")
		f.a.do(alice, "cancel %s_2", id)
		f.a.await(alice, id+"_1", "FAILED")
		f.lose(f.a)
		f.b.await(alice, id, "FAILED")
		assert.Len(t, f.starts("some"), 3, "the count outlives the site, and leaves out the cancelled run")
	})
}

func TestPromise16AnArrayWithManyUploadsOutlivesItsSite(t *testing.T) {
	const files = 160 // whose long names don't fit into the record
	simulate(t, 3, func(t *testing.T, f *federation) {
		name := func(index any) string { return fmt.Sprintf("%03v%s", index, strings.Repeat("x", 230)) }
		for i := 1; i <= files; i++ {
			f.file("many/"+name(i), fmt.Sprint(i))
		}
		gate := f.b.submit(alice, "--site b -- sim gate 1m")
		id := f.a.submit(alice, "--after %s --each %s -- sim each 1s fail=7", gate, f.path("many"))
		f.a.do(alice, "uploads --delete")
		time.Sleep(20 * time.Second)
		f.lose(f.a)
		f.b.await(alice, id, "FAILED")
		require.Equal(t, files, len(f.starts("each")))
		for _, s := range f.starts("each") {
			require.Equal(t, map[string]string{name(s.index): s.index}, s.inputs)
		}
		f.c.try(alice, "rerun --failed %s", id)
		assert.Equal(t, files+1, len(f.starts("each")))
	})
}

func TestEachTakesAListThatIsLargerThanARequest(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.storeSets("x.ms", "y.ms")
		list := f.file("list", strings.Repeat("starling://b/home/raw/x.ms\n", 10_001)+"starling://b/home/raw/y.ms")
		id := f.a.submit(alice, "--each @%s --env STEM={stem} -- sim first 1s", list)
		f.c.do(alice, "run --after-each %s --env STEM={stem} -- sim second 1s", id)
		assert.Equal(t, []string{"1 x [x.ms/table]", "2 y [y.ms/table]"}, f.runsSeen("first"))
		assert.Equal(t, []string{"1 x []", "2 y []"}, f.runsSeen("second"))
	})
}
