package simulation

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/config"
)

// promptly is the longest that a command may take which waits for nothing.
const promptly = 3 * time.Second

// text is all that a command has printed, as one line.
func (o outcome) text() string { return strings.Join(strings.Fields(o.out+" "+o.err), " ") }

func matches(pattern, text string) bool { return regexp.MustCompile(pattern).MatchString(text) }

// siteOf returns the site that has a job, or had it last; nil if no node says.
func (f *federation) siteOf(id string) *site {
	for _, s := range f.up() {
		var explained struct{ Node string }
		if s.get(operator, "/sessions/"+id+"/explanation", &explained) == nil {
			return f.site(explained.Node)
		}
	}
	return nil
}

// runOf waits until an array of Alice's has a run, and returns its id.
func (s *site) runOf(array string, index int) string {
	s.f.t.Helper()
	var list struct {
		Sessions []struct{ Meta struct{ UUID string } }
	}
	s.f.eventually(fmt.Sprint("run ", index), func() bool {
		return s.get(alice, fmt.Sprintf("/sessions?partOf=%s&part=%d&phase=WAITING,RUNNING,COMPLETED", array, index), &list) == nil && len(list.Sessions) > 0
	})
	return list.Sessions[0].Meta.UUID
}

// lose powers a site off when the record has all of its commands, and waits until the others have noticed.
func (f *federation) lose(s *site) {
	f.settle()
	s.powerOff()
	for _, other := range f.up() {
		f.eventually(other.name+" to miss "+s.name, func() bool {
			return strings.Contains(other.quietly(alice, "sessions").text(), s.name+" is unreachable since")
		})
	}
	f.settle()
}

// remove loses a site, and takes it out of the federation.
func (f *federation) remove(s *site) {
	f.lose(s)
	f.eventually(s.name+" to be removed", func() bool { return f.up()[0].try(operator, "nodes remove %s", s.name).status == 0 })
	f.settle()
}

func TestAnArrayIsHeldWithARunThatHasMoved(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.occupy(time.Hour)
		f.b.occupy(time.Hour)
		array := f.c.submit(alice, "--site a,b --array 1-1 -- sim fit 1s")
		run := f.c.runOf(array, 1)
		first := f.siteOf(run)
		first.do(operator, "drain")
		f.eventually("the run to move", func() bool { return f.siteOf(run) == f.others(first, f.c)[0] })

		f.c.do(alice, "hold %s", array)
		assert.Contains(t, f.c.do(alice, "sessions %s", run), "when it is released")
	})
}

func TestResultsAreReadAtAnotherSiteByAWholeID(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		fit := f.a.submit(alice, "--site a -- sim fit 1s")
		f.a.await(alice, fit, "COMPLETED")
		f.a.await(alice, f.a.submit(alice, "--site b --data session:%s -- sim plot 1s", fit), "COMPLETED")
		require.Len(t, f.starts("plot")[0].inputs, 1)
	})
}

func TestTheRunsOfACancelledArrayOverFilesKeepTheirIDs(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.file("part1", "one")
		f.file("part2", "two")
		array := f.a.submit(alice, "--each %s -- sim scan 1m", f.path("part*"))
		f.b.await(alice, array+"_2", "RUNNING")
		f.a.do(alice, "cancel %s", array)
		time.Sleep(10 * time.Second)
		assert.Equal(t, "CANCELLED", f.b.phase(alice, array+"_2"))
	})
}

func TestAJobWaitsForTheSiteThatHasItsInput(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		fit := f.a.submit(alice, "--site a -- sim fit 1s")
		f.a.await(alice, fit, "COMPLETED")
		f.b.occupy(20 * time.Second)
		plot := f.b.submit(alice, "--site b --no-restart --data session:%s -- sim plot 1s", fit)
		f.a.kill()
		time.Sleep(4 * time.Minute)
		assert.Contains(t, f.b.do(alice, "explain %s", plot), "neither")
		f.a.start()
		f.b.await(alice, plot, "COMPLETED")
		require.Len(t, f.starts("plot"), 1)
		assert.Len(t, f.starts("plot")[0].inputs, 1)
	})
}

func TestAJobFailsWhenTheSiteThatHasItsInputIsRemoved(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		fit := f.a.submit(alice, "--site a -- sim fit 1s")
		f.a.await(alice, fit, "COMPLETED")
		f.b.occupy(20 * time.Second)
		plot := f.b.submit(alice, "--site b --data session:%s -- sim plot 1s", fit)
		f.lose(f.a)
		f.remove(f.a)
		f.b.await(alice, plot, "FAILED")
		assert.Empty(t, f.starts("plot"))
	})
}

// The record never hears of the newer jobs, so nobody can know that they exist.
func TestANameWarnsOfASiteThatMayHaveANewerJob(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		for _, s := range []*site{f.a, f.b} {
			s.await(alice, s.submit(alice, "--site %s --name fit -- sim fit 1s", s.name), "COMPLETED")
			s.await(alice, s.submit(alice, "--site %s --name scan --array 1-1 -- sim scan 1s", s.name), "COMPLETED")
			s.submit(alice, "--site %s --name long -- sim long 1h", s.name)
			f.isolate(f.b)
		}
		f.b.powerOff()
		for _, line := range []string{"logs fit", "logs scan_1", "ls session:fit/", "run --detach --data session:fit -- sim plot 1s", "cancel long"} {
			assert.Regexp(t, "b doesn't answer, and may have a newer job", f.a.try(alice, "%s", line).text(), line)
		}
	})
}

func TestExplainNamesTheSilentSiteOfAnArraysRuns(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.c.do(operator, "drain")
		movable := f.a.submit(alice, "--site b,c --array 1-2 -- sim scan 10m")
		fixed := f.a.submit(alice, "--site b,c --array 1-1 --no-restart -- sim scan 10m")
		f.eventually("all runs to start", func() bool { return len(f.starts("scan")) == 3 })
		f.lose(f.b)

		assert.Regexp(t, `b is unreachable since .* 2 of its runs, which will move to another site .*\d`, f.c.try(alice, "explain %s", movable).text())
		assert.Regexp(t, `b is unreachable since .* 1 of its runs, which can't move: it must not run twice`, f.c.try(alice, "explain %s", fixed).text())
	})
}

// Between far sites, gossip takes longer to give a site up than a node waits for its answer.
func TestPromise9ACommandOutwaitsItsNodeToHearWhichSiteIsSilent(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--site b -- sim fit 1h")
		f.a.await(alice, id, "RUNNING")
		f.delay(f.b, 175*time.Millisecond)
		f.a.do(alice, "sessions %s", id)
		time.AfterFunc(400*time.Millisecond, f.b.pause) // with the last of its two requests on its way
		defer f.b.resume()
		assert.Contains(t, f.a.try(alice, "sessions %s", id).err, "belongs to b")
	}, func(c *config.Config) { c.Federation.Network = "wan" })
}

func TestRmSparesAnOlderJobWhileTheNewestOfItsNameIsUnreachable(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.await(alice, f.a.submit(alice, "--site a --name only -- sim only 1s"), "COMPLETED")
		for _, s := range []*site{f.a, f.b} {
			s.await(alice, s.submit(alice, "--site %s --name fit -- sim fit 1s", s.name), "COMPLETED")
		}
		f.a.await(alice, f.a.submit(alice, "--site a -- sim other 1s"), "COMPLETED")
		f.b.powerOff()
		assert.Contains(t, f.a.try(alice, "rm -r session:fit").err, "nothing was deleted")
		f.a.do(alice, "rm -r session:only")
	})
}
