package simulation

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"starling/api/feature"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// atSite are the flags of a job that adds its tag to the file vis of a directory at b.
func (f *federation) atSite() string {
	f.a.do(alice, "cp %s home@b:obs/", f.file("vis", "raw"))
	return "--env APPEND=vis --workdir home@b:obs"
}

func TestPromise22AChainWorksInOneDirectoryAtItsSite(t *testing.T) {
	chain := func(t *testing.T, f *federation) {
		obs := f.atSite()
		flag := f.a.submit(alice, "%s -- sim flag 20s", obs)
		split := f.c.submit(alice, "%s --after %s --array 1-2 -- sim split 20s", obs, flag)
		image := f.b.submit(alice, "%s --after %s --machines 2 --env APPEND= -- sim image 5s", obs, split)
		f.a.await(alice, image, "COMPLETED")
		machines := f.startsWhere(func(s start) bool { return s.tag == "image" })
		require.Len(t, machines, 2)
		for _, s := range machines {
			assert.Equal(t, map[string]string{"vis": "raw flag", "vis1": "split", "vis2": "split"}, s.workdir)
			assert.True(t, s.live)
		}
		assert.Equal(t, "raw flag", f.c.do(alice, "cp home@b:obs/vis -"))
		assert.NotContains(t, f.a.do(alice, "files %s", flag), "work/")

		crate := f.c.do(alice, "provenance %s", image)
		for _, named := range []string{"starling://b/home/obs/", "Its contents were not verified", flag, split} {
			assert.Contains(t, crate, named)
		}
	}
	t.Run("finalised", func(t *testing.T) { simulate(t, 3, chain) })
	t.Run("before finalise", func(t *testing.T) { simulateWithLog(t, int(feature.Readers)-1, 3, chain) })
}

func TestPromise22EachRunChangesItsOwnFileInPlace(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(alice, "cp %s %s home@b:obs/sets/", f.file("a.ms", "raw"), f.file("b.ms", "raw"))
		list := f.file("list", "home@b:obs/sets/a.ms\nhome@b:obs/sets/b.ms")
		first := f.a.submit(alice, "--workdir home@b:obs -- sim first 20s")
		for tag, each := range map[string]string{
			"later": "home@b:obs/sets/*.ms --after " + first, "pattern": "home@b:obs/**/*.ms", "list": "@" + list, "two": "home@b:obs/sets/a* --each home@b:obs/sets/b*",
		} {
			f.a.await(alice, f.a.submit(alice, "--workdir home@b:obs --each %s -- sim %s 1s", each, tag), "COMPLETED")
			files := map[string]string{}
			for _, s := range f.starts(tag) {
				files[s.index] = s.env["STARLING_FILE"]
				assert.Empty(t, s.inputs, tag)
			}
			assert.Equal(t, map[string]string{"1": "/work/sets/a.ms", "2": "/work/sets/b.ms"}, files, tag)
		}
		f.a.do(alice, "run --workdir home@b:obs --each home@b:obs/sets/a*:rw -- sim copy 1s")
		assert.Equal(t, map[string]string{"a.ms": "raw"}, f.starts("copy")[0].inputs)
		assert.Contains(t, oneLine(f.a.try(alice, "run --workdir home@b:obs --each home@b:obs/sets --each home@c:sets -- sim mixed 1s").err), "make two arrays")
	})
}

func TestPromise22AProgramThatHasBegunStartsAgainOnlyIfAsked(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		obs := f.atSite()
		once, again := f.a.submit(alice, "%s -- sim once 1m", obs), f.a.submit(alice, "%s --requeue -- sim again 1m", obs)
		f.awaitStart("once")
		f.awaitStart("again")
		f.b.powerOff()
		time.Sleep(3 * takeover)
		f.b.start()
		f.a.await(alice, once, "FAILED")
		f.a.await(alice, again, "COMPLETED")
		assert.Equal(t, []string{"b"}, f.sitesOf("once"))
		assert.Equal(t, []string{"b", "b"}, f.sitesOf("again"))

		o := f.c.try(alice, "rerun %s", once)
		require.Zero(t, o.status, o.err)
		assert.Contains(t, oneLine(o.err), "works in home@b:obs/ in its current state")
		assert.Contains(t, f.starts("once")[1].workdir["vis"], "once")
	})
}

func TestPromise22AFailureBeforeTheProgramIsTriedAgain(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		obs := f.atSite()
		f.b.breakExecutors(builtIn, worker)
		job := f.a.submit(alice, "%s -- sim flag 1s", obs)
		f.eventually("an attempt has failed", func() bool { return strings.Contains(f.a.quietly(alice, "explain "+job).out, "broken") })
		f.b.breakExecutors()
		f.a.await(alice, job, "COMPLETED")
		assert.Equal(t, "raw flag", f.a.do(alice, "cp home@b:obs/vis -"))
	})
}

func TestPromise22WorkThatWaitsAtItsSiteIsNotTakenOver(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		obs := f.atSite()
		array := f.b.submit(alice, "%s --requeue --array 1-2%%1 -- sim split 1m", obs)
		f.awaitStart("split")
		f.b.kill()
		time.Sleep(3 * takeover)
		assert.Contains(t, oneLine(f.a.try(alice, "explain %s", array).err), "this belongs to b")
		f.b.start()
		f.a.await(alice, array, "COMPLETED")
		assert.Equal(t, []string{"b", "b"}, f.sitesOf("split"))
	})
}

func TestPromise22ARerunNamesTheRerunOfItsPredecessor(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		obs := f.atSite()
		solve := f.a.submit(alice, "%s -- sim solve 30s", obs)
		image := f.a.submit(alice, "%s --after %s -- sim image 1s", obs, solve)
		f.awaitStart("solve")
		f.a.do(alice, "cancel %s", solve)
		f.a.await(alice, image, "FAILED")
		solve, image = f.a.do(alice, "rerun --detach %s", solve), f.a.do(alice, "rerun --detach %s", image)
		f.a.await(alice, image, "COMPLETED")
		assert.Contains(t, f.a.do(alice, "provenance %s", image), solve)
	})
}

func TestPromise22RunSaysWhatADirectoryAtASiteMeans(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		obs := f.atSite()
		o := f.a.try(alice, "run --detach %s -- sim flag 1s", obs)
		for _, said := range []string{"stays at b", "only with --requeue", "doesn't verify"} {
			assert.Contains(t, oneLine(o.err), said)
		}
		assert.NotContains(t, o.err, "empty")
		assert.Contains(t, oneLine(f.a.try(alice, "run --workdir home@b:osb -- sim typo 1s").err), "home@b:osb doesn't exist: the job starts in a new, empty directory")
		f.a.await(alice, o.out, "COMPLETED")
		f.a.refusesWith(alice, "worked directly in home@b:obs/", "sync %s", o.out)

		for flags, why := range map[string]string{
			"--sync":                             "starling cp -r home@b:obs/",
			"--download " + f.path("got"):        "fetches only --output",
			"--output results":                   "stays there",
			"--output /work/results":             "stays there",
			"--data home@b:obs/vis:/work/in":     "would hide",
			"--fresh-workdir":                    "for a local directory",
			"--site c":                           "only at b",
			"--workdir home@b:obs/vis":           "is no directory",
			"--workdir home@b:{index}":           "placeholders",
			"--workdir proposal@b:x --proposal=": "--proposal",
			"--workdir archive@b:obs":            "no store archive",
		} {
			o := f.a.try(user{User: alice.User}, "run %s %s -- sim refused 1s", obs, flags)
			assert.NotZero(t, o.status, flags)
			assert.Contains(t, oneLine(o.err), why)
		}
		flow := f.file("flow.cwl", "cwlVersion: v1.2")
		assert.Contains(t, f.a.try(alice, "run --workdir home@b:obs %s", flow).err, "is for commands")
		assert.Empty(t, f.starts("refused"))

		f.a.do(alice, "run %s --output /output --download %s -- sim image 1s", obs, f.path("got"))
		_, err := os.Stat(filepath.Join(f.path("got"), "output/result"))
		assert.NoError(t, err)
	})
}

func TestPromise23TheSiteOfAJobsDirectoryIsWaitedFor(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		obs := f.atSite()
		f.delay(f.b, 1100*time.Millisecond) // a round trip is longer than placement.deadline
		f.a.await(alice, f.a.submit(alice, "%s -- sim flag 1s", obs), "COMPLETED")
	})
}

func TestPromise22ASiteThatDoesntAnswerIsNotTakenToLackAFile(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		obs := f.atSite()
		first := f.a.submit(alice, "--site a -- sim first 1h")
		f.b.kill()
		for _, command := range []string{"-- sim next 1s doc.go", "calibrate.sh"} { // the tests run beside doc.go
			o := f.a.try(alice, "run --detach %s --after %s %s", obs, first, command)
			assert.Equal(t, 1, o.status, command)
			assert.Contains(t, oneLine(o.err), "can't tell whether home@b:obs/ has")
		}
		f.b.start()
	})
}
