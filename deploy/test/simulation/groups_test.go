package simulation

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestPromise22TheFilesOfARunLieAtOneSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		for i := range 7 {
			at := []*site{f.b, f.c}[i%2]
			at.do(alice, "cp %s home:raw/", f.file(fmt.Sprint("part", i), at.name))
		}
		f.a.do(alice, "run --each home@*:raw/* --files-per-run 3 -- sim fit 1s")
		got := map[string][]string{}
		for _, s := range f.starts("fit") {
			got[s.index] = slices.Sorted(maps.Keys(s.inputs))
			assert.Len(t, slices.Compact(slices.Collect(maps.Values(s.inputs))), 1, "the sites of the files of run %s", s.index)
		}
		assert.Equal(t, map[string][]string{"1": {"part0", "part2", "part4"}, "2": {"part6"}, "3": {"part1", "part3", "part5"}}, got)
	})
}

func TestPromise25AndPromise16AGroupKeepsItsFiles(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		for i := range 5 {
			f.b.do(alice, "cp %s home:raw/", f.file(fmt.Sprint("part", i), "raw"))
		}
		id := f.a.submit(alice, "--site b,c --each home@b:raw --files-per-run 2 --array %%1 -- sim fit 1m")
		f.awaitStart("fit")
		f.settle() // b learns of the array from the history
		assert.Contains(t, f.b.try(alice, "rm home:raw/part3").err, "needs")
		f.eventually("the second run", func() bool { return len(f.starts("fit")) == 2 })
		f.settle()
		f.b.do(alice, "rm home:raw/part1")
		assert.Contains(t, f.b.try(alice, "rm home:raw/part4").err, "needs", "its run isn't submitted yet")
		f.lose(f.a)
		time.Sleep(pastTakeover(f.b))
		f.c.await(alice, id, "COMPLETED")
		var read []string
		for _, s := range f.starts("fit") {
			read = slices.AppendSeq(read, maps.Keys(s.inputs))
		}
		assert.ElementsMatch(t, []string{"part0", "part1", "part2", "part3", "part4"}, read)
	})
}

func TestGroupsAreMadeOnceTheirFilesExist(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.submit(alice, "--site a --name split --array 1-5 -- sim split 20s")
		f.c.await(alice, f.b.submit(alice, "--each session:split/**/res* --files-per-run 4 -- sim fit 1s"), "COMPLETED")
		var sizes []int
		for _, s := range f.starts("fit") {
			sizes = append(sizes, len(s.inputs))
		}
		assert.ElementsMatch(t, []int{4, 1}, sizes)
	})
}

func TestADirectoryNeedsNoSlash(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.do(alice, "cp %s home:obs.ms/", f.file("table", "raw"))
		for i, flags := range []string{"--site a", "--site b", "--site c", "--site c --array 1-2"} {
			tag := fmt.Sprint("read", i)
			f.a.do(alice, "run %s --data home@b:obs.ms -- sim %s 1s", flags, tag)
			require.NotEmpty(t, f.starts(tag))
			for _, s := range f.starts(tag) {
				assert.Equal(t, map[string]string{"obs.ms/table": "raw"}, s.inputs, flags)
			}
		}
		assert.Contains(t, f.a.try(alice, "run --data home@b:other.ms -- sim fit 1s").text(), "there is no")
	})
}

func TestGroupsOfUploadsExistWhileTheirArrayWaits(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		for i := range 3 {
			f.file(fmt.Sprint("raw/part", i), "raw")
		}
		first := f.a.submit(alice, "-- sim first 1m")
		groups := f.a.submit(alice, "--after %s --each %s --files-per-run 2 -- sim fit 1s", first, f.path("raw"))
		f.a.do(alice, "run --after %s_2 -- sim last 1s", groups)
	})
}
