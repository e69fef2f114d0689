package simulation

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
)

func TestEachRunOfALargeArrayGetsItsValue(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--values 100001..150000 --array %%2 --env FIELD=f{value} -- sim fit 10s fail=1")
		f.eventually("some runs have started", func() bool { return len(f.starts("fit")) >= 6 })
		f.b.do(alice, "cancel %s", id)
		for _, s := range f.starts("fit") {
			value := s.env[ivoa.ValueVariable]
			assert.Equal(t, "100000"[:6-len(s.index)]+s.index, value)
			assert.Equal(t, "f"+value, s.env["FIELD"])
		}
		assert.Contains(t, f.c.do(alice, "jobs %s -o json", id), "run 1 (100001) has FAILED")
	})
}

func TestARerunOfFailedRunsKeepsTheirValues(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		first := f.a.submit(alice, "--site b --values a,b,c -- sim fit 1s fail=2")
		said := f.a.try(alice, "watch %s", first).err
		assert.Contains(t, said, "run 2 (b) has FAILED: exit status 1", "also of another site")
		f.c.await(alice, f.c.do(alice, "rerun --detach --failed %s", first), "FAILED")
		starts := f.starts("fit")
		require.Len(t, starts, 4)
		assert.Equal(t, "b", starts[3].env[ivoa.ValueVariable])
	})
}

func TestACancelledRunIsNotCountedAsFailed(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--array 1-3 -- sim fit 1m fail=3")
		f.eventually("all runs have started", func() bool { return len(f.starts("fit")) == 3 })
		f.a.do(alice, "cancel %s_1", id)
		assert.Contains(t, f.a.try(alice, "watch %s", id).err, "1 of 3 runs completed, 1 failed, 1 cancelled")
		assert.Contains(t, f.a.do(alice, "jobs"), "1/3, 1 failed, 1 cancelled")
	})
}

func TestLsListsAPlaceAtAllSites(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(alice, "cp %s home:raw/", f.file("one", "1"))
		f.c.do(alice, "cp %s home:raw/", f.file("two", "2"))
		assert.Equal(t, "home@a:raw/ one home@c:raw/ two", oneLine(f.b.do(alice, "ls home@*:raw")))
		assert.Contains(t, f.b.try(alice, "ls home@*:cooked").err, "at any site")
		assert.Equal(t, "home@a:raw/one home@c:raw/two", oneLine(f.b.do(alice, "ls -d home@*:raw/*")))
		f.c.kill()
		partial := f.b.try(alice, "ls home@*:raw")
		assert.Equal(t, 1, partial.status, "promise 14")
		assert.Contains(t, partial.out, "one")
		assert.Contains(t, partial.err, "home@c:raw")
	})
}
