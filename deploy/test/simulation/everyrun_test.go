package simulation

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// An array's first run doesn't stand for the others.

func TestAnArrayIsChangedWhateverHasBecomeOfItsFirstRunsInput(t *testing.T) {
	for name, runs := range map[string]int{"runs are pending": 20, "all runs are submitted": 6} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				for i := range runs {
					f.file(fmt.Sprintf("raw/f%02d", i+1), "x")
				}
				f.a.do(alice, "cp -r %s home:", f.path("raw"))
				id := f.a.submit(alice, "--each home:raw/* -- sim scan 1m")
				f.a.await(alice, id+"_1", "COMPLETED")
				f.a.do(alice, "rm --even-if-needed home:raw/f01")
				f.a.do(alice, "change %s --memory 2", id)
				f.a.await(alice, id, "COMPLETED")
			})
		})
	}
}

func TestAChangeOfAnArrayLeavesOutTheRunsThatAreStarting(t *testing.T) {
	for _, site := range []string{"a", "b"} {
		for after := time.Duration(0); after <= 400*time.Millisecond; after += 50 * time.Millisecond {
			t.Run(fmt.Sprint(site, " ", after), func(t *testing.T) {
				simulate(t, 3, func(t *testing.T, f *federation) {
					id := f.a.submit(alice, "--site %s --array 1-6 -- sim scan 1m", site)
					time.Sleep(after)
					f.a.do(alice, "change %s --memory 2", id)
					f.a.await(alice, id, "COMPLETED")
				})
			})
		}
	}
}

func TestPromise11TheTargetOfEveryRunIsCheckedAtTheAsk(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		for _, value := range []string{"n2/", "..", "a//b"} {
			for _, values := range []string{value + ",n1", "n1," + value} {
				o := f.a.try(alice, "run --detach --values %s --output /output=home:out/{value}/ -- sim scan 1s", values)
				assert.NotZero(t, o.status, values)
			}
		}
		f.a.await(alice, f.a.do(alice, "run --detach --values n1,n2/x --output /output=home:out/{value}/ -- sim scan 1s"), "COMPLETED")
	})
}

func TestPromise18AFollowerThatWasCancelledBeforeItsTurnIsRerunWithItsFile(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		first := f.a.submit(alice, "--array 1-2 -- sim first 1m")
		second := f.a.submit(alice, "--each session:%s/output/result -e FILE={file} -- sim second 1s", first)
		f.a.do(alice, "cancel %s_2", second)
		f.a.await(alice, second+"_1", "COMPLETED")
		f.a.do(alice, "rerun %s_2", second)
		starts := f.starts("second")
		require.Len(t, starts, 2)
		assert.Equal(t, starts[0].env["FILE"], starts[1].env["FILE"])
		assert.Equal(t, "2", starts[1].index)
		assert.Contains(t, starts[1].inputs["result"], "first[2]")
	})
}

func TestAnArraysPriceIsWordedWhenItIsShown(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		array := f.a.submit(alice, "--array 1-4 --start now+1h/PT1H --for 1m -- sim scan 1s")
		next := f.a.submit(alice, "--after %s --for 1m -- sim next 1s", array)
		assert.Contains(t, oneLine(f.a.try(alice, "jobs %s", array).text()), "about 60 EUR for one run, 240 EUR for all")
		assert.Contains(t, oneLine(f.a.try(alice, "jobs %s", next).text()), "about 60 EUR at today's prices")
		f.a.do(alice, "change %s --for 20s", array)
		f.a.do(alice, "extend %s 1m", next)
		time.Sleep(time.Second)
		assert.Contains(t, oneLine(f.a.try(alice, "jobs %s", array).text()), "about 20 EUR for one run, 80 EUR for all")
		assert.Contains(t, oneLine(f.a.try(alice, "jobs %s", next).text()), "about 120 EUR at today's prices")
	}, perSecond(nil))
}

func TestTheRerunOfACancelledFollowerLeavesItsArrayItsName(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		first := f.a.submit(alice, "--array 1-2 -- sim first 1m")
		second := f.a.submit(alice, "--name E --after-each %s --each session:%[1]s/output/result -- sim second 1s", first)
		f.a.do(alice, "cancel %s_2", second)
		f.a.await(alice, second+"_1", "COMPLETED")
		rerun := f.a.do(alice, "rerun --detach %s_2", second)
		f.a.await(alice, rerun, "COMPLETED")
		assert.Contains(t, f.a.do(alice, "jobs %s -o json", rerun), `"E_2"`)
		assert.NotContains(t, f.a.try(alice, "jobs E").out, rerun)
	})
}

func TestEveryURLOfAListIsCheckedAsTheFirstIs(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		for later, want := range map[string]string{
			"https://ann:SECRET@data.example/b":        "must not contain a user name or password",
			"https://data.example/b?k=SECRET#size=big": "size",
			"https://data.example/?k=SECRET":           "https://data.example/",
		} {
			o := f.a.try(alice, "run --detach --each @%s -- sim scan 1s", f.file("list", "https://data.example/a\n"+later+"\n"))
			assert.NotZero(t, o.status, later)
			assert.Contains(t, oneLine(o.err), want)
			assert.NotContains(t, o.text(), "SECRET")
		}
	})
}

func TestAPendingRunShowsItsCostLimit(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		array := f.a.submit(alice, "--array 1-6%%1 --for 2m --max-cost 5 -- sim scan 1m")
		assert.Contains(t, f.a.do(alice, "jobs %s_6", array), "(--max-cost)")
	})
}

func TestPromise13ChangingACostLimitWaitsForTheUpgrade(t *testing.T) {
	simulateWithLog(t, releasedLog, 3, func(t *testing.T, f *federation) {
		array := f.a.submit(alice, "--array 1-2 --start now+1h/PT1H --for 1m --max-cost 5 -- sim scan 1s")
		f.a.refusesWith(alice, "new in this version", "change %s --max-cost 7", array)
		f.a.do(alice, "change %s --memory 2", array)
		f.a.do(operator, "nodes finalise")
		f.settle()
		f.a.do(alice, "change %s --max-cost 7", array)
	})
}
