package simulation

import (
	"fmt"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/config"
)

// These tests count the round trips that commands wait for. In this network, a new connection costs none.

const longTrip = 300 * time.Millisecond

func (f *federation) moveSitesApart() {
	f.latency = longTrip / 2
	f.mendLinks()
	f.settle()
}

// moveLaptopFrom puts the users' machine far from a node.
func (f *federation) moveLaptopFrom(s *site) {
	laptop := netip.MustParseAddr("127.1.0.1")
	f.network.Delay(laptop, s.addr, longTrip/2)
	f.network.Delay(s.addr, laptop, longTrip/2)
}

// doWithin types a command of Alice's that must succeed within some round trips.
func (s *site) doWithin(trips float64, format string, args ...any) outcome {
	s.f.t.Helper()
	o := s.try(alice, format, args...)
	require.Zero(s.f.t, o.status, o.err)
	took, line := float64(o.took)/float64(longTrip), fmt.Sprintf(format, args...)
	s.f.t.Logf("%.1f round trips: %.100s", took, line)
	assert.LessOrEqual(s.f.t, took, trips, line)
	return o
}

func manyCores(c *config.Config) {
	c.Capacity = config.Capacity{Cores: 16, Memory: 1000, Storage: 1000}
}

func TestPromise23TheResultsOfFarRunsCostNoRoundTripEach(t *testing.T) {
	for _, runs := range []int{10, 1000} {
		t.Run(fmt.Sprint(runs), func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				id := f.b.submit(alice, "%s --site b --array 1-%d -- sim wide 1s", f.inProject(), runs)
				f.b.await(alice, id, "COMPLETED")
				f.moveSitesApart()
				const trips = 15

				near, far := f.path("near"), f.path("far")
				said := f.b.doWithin(trips, "files %s --all -d %s", id, near).err
				assert.Equal(t, strings.ReplaceAll(said, near, far), f.a.doWithin(trips, "files %s --all -d %s", id, far).err)
				var want, lines []string
				for _, s := range f.starts("wide") {
					want, lines = append(want, s.index+"/output/result "+s.result()), append(lines, s.index+": "+s.result())
				}
				saved := readTree(far)
				for _, file := range want {
					path, content, _ := strings.Cut(file, " ")
					require.Equal(t, content, saved[path], path)
				}

				printed := strings.Split(f.a.doWithin(trips, "logs %s", id).out, "\n")
				assert.ElementsMatch(t, lines, printed)
				for i, run := range f.a.listRuns(id) {
					require.True(t, strings.HasPrefix(printed[i], run+": "), "line %d is %q, and not of run %s", i, printed[i], run)
				}
				assert.Len(t, strings.Split(f.a.doWithin(trips, "files %s", id).out, "\n"), 1+len(saved))

				f.a.doWithin(trips+4, "sync %s", id)
				assert.Equal(t, "wide", readTree(f.path("project"))[fmt.Sprint("vis", runs)])

				f.a.doWithin(trips+4, "run --detach --data session:%s -- sim all 0s", id)
				each := f.a.doWithin(trips+4, "run --detach --array 1-2 --each session:%s/output/res* -- sim each 0s", id).out
				f.a.await(alice, each, "COMPLETED")
			}, manyCores)
		})
	}
}

// listRuns returns the indices of an array's runs, the oldest first.
func (s *site) listRuns(array string) (indices []string) {
	var list struct{ Sessions []struct{ Part string } }
	require.NoError(s.f.t, s.get(alice, "/sessions?limit=1000&phase=COMPLETED&partOf="+array, &list))
	for _, run := range list.Sessions {
		indices = append([]string{run.Part}, indices...)
	}
	return indices
}

func TestPromise23FarRunsThatNoBundleHasAreFetchedManyAtATime(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		const runs, kib = 64, 100
		id := f.b.submit(alice, "--site b --array 1-%d -- sim wide 0s writes=%d", runs, kib)
		f.b.await(alice, id, "COMPLETED")
		f.moveSitesApart()
		f.a.doWithin(15, "files %s --all -d %s", id, f.path("far"))
		for run := 1; run <= runs; run++ {
			info, err := os.Stat(filepath.Join(f.path("far"), fmt.Sprint(run), "output", "image"))
			require.NoError(t, err)
			require.EqualValues(t, kib<<10, info.Size())
		}
	}, manyCores)
}

func TestPromise23FilesThatAreTooLargeForAPackMoveSeveralAtATime(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		const files = 42
		for i := range files {
			f.file(fmt.Sprintf("in/%02d", i), strings.Repeat(fmt.Sprintf("%08d", i), 150_000))
		}
		id := f.b.submit(alice, "--site b --array 1-14 -- sim wide 0s writes=8300")
		f.b.await(alice, id, "COMPLETED")
		f.moveSitesApart()
		f.moveLaptopFrom(f.a)
		f.a.doWithin(files/2, "cp -r %s home:", f.path("in"))
		f.a.doWithin(files, "cp -r home:in home@b:") // each call crosses two links
		f.a.doWithin(files/2, "cp -r home@b:in %s", f.path("back"))
		f.a.doWithin(files/3, "cp home:in/* %s/", f.path("named"))
		assert.True(t, maps.Equal(readTree(f.path("in")), readTree(f.path("back"))))
		assert.True(t, maps.Equal(readTree(f.path("in")), readTree(f.path("named"))))

		f.a.doWithin(21, "files %s --all -d %s", id, f.path("results"))
		images, _ := filepath.Glob(f.path("results/*/output/image"))
		assert.Len(t, images, 14)
	}, manyCores)
}

func TestPromise23ManyFilesAreListedRenamedAndRemovedTogether(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		var names []string
		for i := range 100 {
			f.file(fmt.Sprintf("in/%02d", i), "raw")
			names = append(names, fmt.Sprintf("home:in/%02d", i))
		}
		f.a.do(alice, "cp -r %s home:", f.path("in"))
		f.moveLaptopFrom(f.a)
		all := strings.Join(names, " ")
		assert.Equal(t, strings.Join(names, "\n"), f.a.doWithin(6, "ls %s", all).out)
		f.a.doWithin(12.5, "cp %s %s/", all, f.path("back"))
		f.a.doWithin(12, "mv %s home:moved/", all)
		assert.Len(t, strings.Fields(f.a.do(alice, "ls home:moved")), len(names))
		f.a.doWithin(6, "rm home:moved/[0-4]*")
		f.a.doWithin(10, "rm -f %s", strings.ReplaceAll(all, ":in/", ":moved/"))
		assert.Empty(t, f.a.do(alice, "ls home:moved home:in")[len("home:moved/\n\nhome:in/"):])
	})
}

// copyManyIntoOutage copies many files to a node that dies meanwhile, and doesn't return.
func (f *federation) copyManyIntoOutage() outcome {
	for i := range 28 {
		f.file(fmt.Sprint("in/", i), strings.Repeat("x", 1<<20))
	}
	f.moveLaptopAway(f.a)
	var outage sync.WaitGroup
	defer outage.Wait()
	outage.Go(func() {
		time.Sleep(2 * time.Second)
		f.a.kill()
	})
	names, _ := filepath.Glob(f.path("in/*"))
	return f.a.try(alice, "cp %s home:", strings.Join(names, " "))
}

func TestACopyOfManyFilesReportsAnOutageAsSoonAsThatOfOne(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.ctrlC = 35 * time.Second
		assert.Equal(t, 1, strings.Count(f.copyManyIntoOutage().err, "the connection is lost"))
	})
}

func TestACopyOfManyFilesGivesUpAsSoonAsThatOfOne(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.ctrlC = time.Hour
		o := f.copyManyIntoOutage()
		assert.Contains(t, o.err, "run the same command again to resume it")
		assert.Greater(t, o.took, 10*time.Minute)
		assert.Less(t, o.took, 12*time.Minute)
	})
}

func TestFilesThatSeveralArgumentsNameAreRemovedOnce(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.file("d/a.log", "raw")
		for _, line := range []string{"rm -rf home:d home:d/a.log", "rm home:d/*.log home:d/a*"} {
			f.a.do(alice, "cp -r %s home:", f.path("d"))
			f.a.do(alice, "%s", line)
			assert.NotZero(t, f.a.try(alice, "ls home:d/a.log").status)
		}
	})
}

// whileSlow has a site answer a second after the deadline.
func (f *federation) whileSlow(s *site, do func() outcome) outcome {
	var busy sync.WaitGroup
	defer f.settle()
	defer busy.Wait()
	f.network.Pause(s.addr)
	busy.Go(func() {
		time.Sleep(s.config.Placement.Deadline + time.Second)
		f.network.Resume(s.addr)
	})
	return do()
}

func TestABundleHasOnlyJobsOfOneNodeThatTheCallerMayRead(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		job := func(u user, at *site) string {
			id := f.a.submit(u, "--site %s -- sim %s 0s", at.name, u.User)
			f.a.await(u, id, "COMPLETED")
			return id
		}
		first, second, elsewhere, carols := job(alice, f.b), job(alice, f.b), job(alice, f.c), job(carol, f.b)
		bundled := func(at *site, with ...string) (ids []string, err error) {
			var answer struct{ Jobs map[string]any }
			err = at.get(alice, "/sessions/"+first+"/bundle?parts=files,stdout&with="+strings.Join(with, ","), &answer)
			for id := range answer.Jobs {
				ids = append(ids, id)
			}
			return ids, err
		}
		for _, at := range []*site{f.a, f.b} {
			ids, err := bundled(at, second, carols)
			require.NoError(t, err)
			assert.ElementsMatch(t, []string{first, second}, ids)
			_, err = bundled(at, "no-id")
			assert.ErrorContains(t, err, "400")
		}
		_, err := bundled(f.a, elsewhere)
		assert.ErrorContains(t, err, "a bundle has the jobs of one node")
	})
}

func TestPromise23SmallUploadsGoManyAtATime(t *testing.T) {
	for files, trips := range map[int]float64{10: 5, 1000: 40} {
		t.Run(fmt.Sprint(files), func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				for i := range files {
					f.file(fmt.Sprintf("in/%04d", i), fmt.Sprint("file ", i/2)) // twins have one upload
				}
				f.moveLaptopFrom(f.a)
				id := f.a.doWithin(trips, "run --detach --array 1-%d%%1 --each %s/* -- sim each 1m", files, f.path("in")).out
				f.eventually("the third run", func() bool { return len(f.starts("each")) == 3 })
				assert.Equal(t, map[string]string{"0002": "file 1"}, f.starts("each")[2].inputs)
				f.a.do(alice, "cancel %s", id)
				f.a.doWithin(trips+5, "rerun --detach %s", id)

				f.a.doWithin(8, "cp -r %s home:", f.path("in"))
				f.a.doWithin(5, "cp -r home:in %s", f.path("back"))
				assert.Equal(t, readTree(f.path("in")), readTree(f.path("back")))

				names, _ := filepath.Glob(f.path("in/*"))
				f.a.doWithin(trips, "cp %s home:named/", strings.Join(names, " "))
				f.a.doWithin(2*trips+5, "cp home:named/* %s/", f.path("named"))
				assert.Equal(t, readTree(f.path("in")), readTree(f.path("named")))
			})
		})
	}
}

func TestPromise23TheFarDirectoriesOfAListAreSearchedManyAtATime(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		var list []string
		for i := range 200 {
			f.file(fmt.Sprintf("obs/%d/vis", i), "raw")
			list = append(list, fmt.Sprintf("home@b:obs/%d/vis", i))
		}
		f.b.do(alice, "cp -r %s home:", f.path("obs"))
		f.moveSitesApart()
		f.a.doWithin(20, "run --detach --array 1-2 --each @%s -- sim each 0s", f.file("list", strings.Join(list, "\n")))
		list[100], list[150] = "home@b:obs/100/typo", "home@b:obs/typo/vis"
		assert.Contains(t, f.a.try(alice, "run --detach --each @%s -- sim each 0s", f.file("list", strings.Join(list, "\n"))).err, "obs/100/typo is in the list")
	})
}

func TestPromise23OneFarJobCostsFewRoundTrips(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.moveSitesApart()
		f.a.do(alice, "run --site b -- sim first 0s") // the nodes then have connections, and b has its allowance
		o := f.a.doWithin(6, "run --site b --name hello -- sim hello 0s")
		assert.Equal(t, f.starts("hello")[0].result(), o.out)
		assert.Contains(t, o.err, "COMPLETED at b")
		assert.Equal(t, o.out, f.a.doWithin(2.5, "logs hello").out)

		f.moveLaptopFrom(f.a)
		o = f.a.doWithin(4.5, "run --site a -- sim here 0s")
		assert.Equal(t, f.starts("here")[0].result(), o.out)
	})
}

func TestPromise23ASlowListOfRunsIsNoLostSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--site b --array 1-3 -- sim wide 0s")
		f.a.await(alice, id, "COMPLETED")
		for _, line := range []string{"logs %s", "run --data session:%s -- sim all 0s"} {
			o := f.whileSlow(f.b, func() outcome { return f.a.try(alice, line, id) })
			assert.Zero(t, o.status, o.err)
			assert.NotContains(t, o.err, "missing")
		}
	})
}
