package simulation

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/crate"
	"starling/node/config"
)

// completes runs a job to its end, and returns its id.
func (s *site) completes(u user, format string, args ...any) string {
	id := s.do(u, "run --detach "+format, args...)
	s.await(u, id, "COMPLETED")
	return id
}

func jobsIn(metadata string) int { return strings.Count(metadata, `"CreateAction"`) }

func TestPromise20ProvenanceOutlastsTheSitesOfEarlierJobs(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(alice, "cp %s home:raw", f.file("raw", "1 2 3"))
		first := f.a.completes(alice, "--site a --data home:raw --output /output -- sim calibrate 1s")
		array := f.a.completes(alice, "--site b --array 1-3 --data session:%s --output /output -- sim find 1s", first)
		merge := f.a.completes(alice, "--site c --data session:%s --output /output=home@b:out/ --crate -- sim merge 1s", array)
		f.settle()

		whole := f.a.do(alice, "provenance %s", merge)
		assert.Equal(t, 6, jobsIn(whole))
		assert.Contains(t, whole, `"identifier": "starling://a/home/raw"`)
		assert.Contains(t, whole, `"sha256": "`+sha256Of("1 2 3\n"))
		assert.Contains(t, whole, `"identifier": "starling://b/home/out/result"`)
		assert.ErrorContains(t, f.a.get(bob, "/sessions/"+merge+"/provenance", nil), "404")

		f.a.do(alice, "cp home@b:out/%s %s", crate.FileName, f.path("sent.json"))
		sent, err := os.ReadFile(f.path("sent.json"))
		require.NoError(t, err)
		assert.JSONEq(t, strings.ReplaceAll(whole, `"@id": "output/result"`, `"@id": "result"`), string(sent))

		f.a.powerOff()
		assert.Equal(t, whole, f.b.do(alice, "provenance %s", merge))
		f.b.powerOff()
		assert.Equal(t, whole, f.c.do(alice, "provenance %s", merge))
		f.a.start()
		f.b.start()
	})
}

func sha256Of(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }

func TestProvenanceOutlastsASiteThatIsLostWhileTheJobRuns(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		array := f.a.completes(alice, "--site c --array 1-2 --output /output -- sim find 1s")
		merge := f.a.do(alice, "run --detach --site b --data session:%s -- sim merge 60s", array)
		f.b.await(alice, merge, "RUNNING")
		time.Sleep(10 * time.Second)
		f.a.kill()
		f.b.await(alice, merge, "COMPLETED")
		assert.Equal(t, 4, jobsIn(f.c.do(alice, "provenance %s", merge)))
		f.a.start()
	})
}

func TestProvenanceIsCompletedWhenASiteReturns(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		first := f.b.completes(alice, "--site a --output /output -- sim first 1s")
		array := f.b.do(alice, "run --detach --site b --array 1 --data session:%s --output /output -- sim run 90s", first)
		f.eventually("the run to start", func() bool { return len(f.starts("run")) > 0 })
		f.a.kill()
		second := f.b.completes(alice, "--site b --data session:%s -- sim second 1s", array)
		said := f.b.try(alice, "provenance %s", second)
		assert.Equal(t, 1, said.status)
		assert.Contains(t, said.err, "the crate is incomplete: job "+first+": its site is unreachable; ask for the provenance again later")

		f.b.kill()
		f.a.start()
		f.b.start()
		f.eventually("b to have a copy", func() bool {
			var kept crate.Lineage
			return f.b.get(alice, "/sessions/"+second+"/provenance?local=9", &kept) == nil && len(kept.Jobs) == 4
		})
	})
}

func TestProvenanceDescribesTheAttemptThatCounts(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--retry-with-more 1 -- sim twice 20s needs=2")
		f.eventually("the second attempt", func() bool { return len(f.starts("twice")) == 2 })
		f.settle()
		require.Equal(t, "a", f.starts("twice")[1].site)
		f.isolate(f.a)
		f.a.await(alice, id, "COMPLETED")
		f.b.await(alice, id, "COMPLETED")
		f.mendLinks()
		f.settle()
		for _, s := range f.sites {
			assert.Contains(t, s.do(alice, "provenance %s", id), sha256Of(f.starts("twice")[2].result()+"\n"), s.name)
		}
	})
}

func TestTheProvenanceOfRunsOutlastsTheSiteOfTheirArray(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.c.completes(alice, "--site b --array 1-2 --output /output -- sim runs 1s")
		f.remove(f.c)
		said := f.a.try(alice, "provenance %s", id)
		assert.Equal(t, 3, jobsIn(said.out))
		assert.Equal(t, 1, said.status)
		assert.Contains(t, said.err, "was lost with c, so only its runs are described")
	})
}

func TestProvenanceExpiresWithTheLastJobThatNeedsIt(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		first := f.a.completes(alice, "--output /output -- sim first 1s")
		time.Sleep(8 * time.Minute)
		second := f.a.completes(alice, "--data session:%s -- sim second 1s", first)
		time.Sleep(8 * time.Minute)
		require.ErrorContains(t, f.a.get(alice, "/sessions/"+first, nil), "404")
		assert.Equal(t, 2, jobsIn(f.a.do(alice, "provenance %s", second)))

		time.Sleep(15 * time.Minute)
		for _, id := range []string{first, second} {
			assert.ErrorContains(t, f.a.get(alice, "/sessions/"+id+"/provenance", nil), "404")
		}
	}, func(c *config.Config) { c.Retention.Sessions = 10 * time.Minute })
}

func TestAColleaguesCrateHasOnlyWhatIsShared(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		her, him := user{User: "ada", Proposal: "P-1"}, user{User: "ben", Proposal: "P-1"}
		private := f.a.completes(her, "--site a --output /output -- sim unpublished 1s")
		shared := f.a.completes(her, "--share --array 1-2 --site b --data session:%s --output /output -- sim shared 1s", private)
		his := f.a.completes(him, "--site c --data session:%s -- sim his 1s", shared)
		f.settle()
		for _, s := range f.sites {
			said := s.try(him, "provenance %s", his)
			assert.Equal(t, 4, jobsIn(said.out), said.err)
			assert.NotContains(t, said.out, "unpublished")
			assert.Contains(t, said.err, "the crate is incomplete: job "+private)
		}

		f.a.do(operator, "erase ada --yes")
		f.eventually("his copy of her jobs to be erased", func() bool { return jobsIn(f.c.try(him, "provenance %s", his).out) == 1 })
	})
}

func TestACrateRunsAgainAtAnotherSiteOnlyOnTheSameInputs(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		for _, name := range []string{"1", "2"} {
			f.a.do(alice, "cp %s home:raw/%s", f.file(name, name), name)
		}
		first := f.a.completes(alice, "--site c --output /output -- sim first 1s")
		for tag, inputs := range map[string]string{"plain": "--data home:raw/", "array": "--array 1-2 --data home:raw/{index}"} {
			id := f.a.completes(alice, "--site a %s --data session:%s --output /output=home:%s/ -- sim %[3]s 1s", inputs, first, tag)
			f.a.do(alice, "files %s --all --crate -d %s", id, f.path(tag))
			f.a.do(alice, "rm -r home:%s", tag)
			assert.FileExists(t, filepath.Join(f.path(tag), crate.FileName))
			assert.Regexp(t, `different +(2/)?output/result`, f.c.try(alice, "rerun %s --site b", f.path(tag)).err, "a simulated result names its attempt")
			assert.NotContains(t, f.a.do(alice, "ls home:"), tag, "a rerun sends nothing")
		}

		f.a.do(alice, "cp %s home:raw/2", f.file("2", "changed"))
		for _, tag := range []string{"plain", "array"} {
			said := f.c.try(alice, "rerun %s --site b", f.path(tag))
			assert.Equal(t, 1, said.status)
			assert.Regexp(t, "not run, because an input has changed: (raw|2)$", said.err)
		}
		assert.Empty(t, f.startsWhere(func(s start) bool { return strings.Contains(fmt.Sprint(s.inputs), "changed") }))
	})
}

func TestTheProvenanceOfAWorkflowHasItsSteps(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.completes(alice, "-f %s", f.file("workflow.json", workflowRequest("flow", []string{"sim", "flow", "80s"})))
		f.settle()
		metadata := f.b.do(alice, "provenance %s", id)
		assert.Equal(t, 3, jobsIn(metadata))
		assert.Contains(t, metadata, "sim flow/step 70s")
		assert.Contains(t, metadata, `"name": "library/sim"`)
	}, withEngine)
}

func TestTheListOfAnUploadOutlastsItAndItsSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		require.NoError(t, os.MkdirAll(f.path("obs"), 0o755))
		require.NoError(t, os.Chtimes(f.file("obs/table", "visibilities"), time.Time{}, time.Unix(1, 123456789)))
		array := f.a.completes(alice, "--site b --array 1-3 --data %s --output /output -- sim runs 1s", f.path("obs"))
		merge := f.a.completes(alice, "--site c --data session:%s -- sim merge 1s", array)
		f.settle()
		lists := func(s *site, id string) int {
			return strings.Count(s.do(alice, "provenance %s", id), sha256Of("visibilities\n"))
		}
		for _, s := range f.sites {
			s.do(alice, "uploads --delete")
		}
		assert.Equal(t, 1, lists(f.a, array))
		f.b.powerOff()
		assert.Equal(t, 1, lists(f.a, merge))
		assert.True(t, strings.Contains(f.a.do(alice, "provenance %s", merge), "01.123456789Z"), "a file's time is exact")
		f.b.start()
	})
}

func TestProvenanceOutlastsTheSiteOfASyncedJob(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		first := f.a.completes(alice, "--site a -- sim first 1s")
		request := strings.Replace(f.a.do(alice, "run -o json --print-request -- sim second 1s"), "{", `{"synced": ["`+first+`"],`, 1)
		second := f.a.completes(alice, "--site b -f %s", f.file("request.json", request))
		f.settle()
		f.a.powerOff()
		assert.Equal(t, 2, jobsIn(f.b.do(alice, "provenance %s", second)))
		f.a.start()
	})
}
