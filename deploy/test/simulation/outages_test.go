package simulation

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/config"
	"starling/node/data/shared"
)

// stallShared has each read of the marker hang.
func (s *site) stallShared() (resume func()) {
	s.f.note("FAULT the shared directory of %s stalls", s.name)
	s.sharedStalls.Store(true)
	return func() {
		s.f.note("the shared directory of %s answers", s.name)
		s.sharedStalls.Store(false)
		time.Sleep(time.Second)
	}
}

func (s *site) readMarker(dir string) (string, error) {
	_ = waitWhile(context.Background(), &s.sharedStalls)
	return shared.ReadMarker(dir)
}

// unmountShared leaves a bare mount point, which must stay empty.
func (s *site) unmountShared() (mount func()) {
	s.f.note("FAULT the shared directory of %s is unmounted", s.name)
	dir := s.config.Shared.Directory
	synctest.Wait()
	require.NoError(s.f.t, os.Rename(dir, dir+".away"))
	require.NoError(s.f.t, os.Mkdir(dir, 0o700))
	return func() {
		s.f.note("the shared directory of %s is mounted", s.name)
		synctest.Wait()
		require.NoError(s.f.t, os.Remove(dir), "%v", s.inShared("*/*"))
		require.NoError(s.f.t, os.Rename(dir+".away", dir))
	}
}

func TestPromise28AnOutageOfTheSharedDirectoryCostsNoJob(t *testing.T) {
	for name, begin := range map[string]func(*site) func(){
		"a stall":      (*site).stallShared,
		"a lost mount": (*site).unmountShared,
		"a restart in a stall": func(s *site) func() {
			defer s.start()
			defer s.kill()
			return s.stallShared()
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				jobs := map[string]string{}
				for _, tag := range []string{"one", "two", "queued"} {
					jobs[tag] = f.a.submit(alice, "--name %s --cores 2 --for 2m --workdir home:obs --output /output=home:%[1]s/ -- sim %[1]s 1m", tag)
				}
				jobs["next"] = f.a.submit(alice, "--data session:one --data home:one/result --after one -- sim next 1s")
				time.Sleep(10 * time.Second)
				func() {
					defer begin(f.a)()
					time.Sleep(15 * time.Second)
					assert.Contains(t, fmt.Sprint(f.a.warnings()), "shared directory is unavailable")
					for _, command := range []string{"ls home:", "logs one", "offers --data home:obs/ -- sim fit 1s"} {
						f.a.refusesWith(alice, "unavailable", "%s", command)
					}
					time.Sleep(15 * time.Minute)
				}()
				for tag, id := range jobs {
					f.a.do(alice, "wait %s", id)
					require.Len(t, f.starts(tag), 1)
					assert.Equal(t, 1, f.starts(tag)[0].attemptNumber)
				}
				assert.Empty(t, f.a.warnings())
			}, withShared)
		})
	}
}

func TestPromise28OnlyAFailureWithoutTheMountIsTriedAgain(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		for tag, begin := range map[string]func() func(){"stalled": f.a.stallShared, "unmounted": f.a.unmountShared} {
			id := f.a.submit(alice, "-- sim %s 1m fail", tag)
			f.awaitStart(tag)
			end := begin()
			time.Sleep(5 * time.Minute)
			end()
			f.a.refusesWith(alice, "FAILED", "wait %s", id)
		}
		assert.Len(t, f.starts("stalled"), 1)
		assert.Len(t, f.starts("unmounted"), 2)
	}, withShared)
}

func TestExplainNamesTheOutageForWhichAJobHasWaited(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		ids := []string{f.a.submit(alice, "--start now+1m/PT2H -- sim before 1s")}
		mount := f.a.unmountShared()
		time.Sleep(15 * time.Second)
		ids = append(ids, f.a.submit(alice, "-- sim during 1s"))
		time.Sleep(5 * time.Minute)
		mount()
		for _, id := range ids {
			f.a.do(alice, "wait %s", id)
			assert.Contains(t, strings.Join(strings.Fields(f.a.do(alice, "explain %s", id)), " "), "for the site's shared directory")
		}
	}, withShared)
}

func TestPromise28AJobThatAStallDelaysHasAllItsTime(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.useOnly(worker)
		id := f.a.submit(alice, "--cores 2 --start now+1m --for 10m -- sim fit 8m")
		f.a.submit(alice, "--cores 2 --start now+12m/PT2H --for 10m -- sim next 8m")
		time.Sleep(57 * time.Second)
		resume := f.a.stallShared()
		time.Sleep(5 * time.Minute)
		resume()
		time.Sleep(10 * time.Minute)
		assert.EqualValues(t, "COMPLETED", f.a.phase(alice, id))
	}, withShared)
}

func TestPromise28AStallBetweenStepsIsNotCharged(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		const step = `{"image": "sim", "command": ["sim", "fit", "1m"]}`
		f.a.do(operator, "allocate proposal:P-1 100 core-hours --reason test")
		require.NoError(t, f.a.call(t.Context(), f.a.token(alice), "POST", "/ga4gh/tes/v1/tasks", `{"executors": [`+step+","+step+"]}", &struct{}{}))
		f.awaitStart("fit")
		resume := f.a.stallShared()
		time.Sleep(10 * time.Minute)
		resume()
		time.Sleep(2 * time.Minute)
		assert.Equal(t, "120", list[budget](f.a, operator, "/budgets?resource=core-seconds", "budgets")[0].Charged)
	}, withShared)
}

func TestPromise26JobsWaitForAMachineThatIsOutOfService(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		large := despatch.Capacity{Cores: 8, Memory: 64, Storage: 100}
		inService := func(r *despatch.Registration) { r.Capacity = large }
		f.a.reregister(inService)
		f.a.submit(alice, "--name first --cores 8 -- sim first 1m")
		f.awaitStart("first")
		var ids []string
		for _, flags := range []string{"", "--after first", "--array 1-12"} {
			ids = append(ids, f.a.submit(alice, "--cores 8 %s -- sim fit 1s", flags))
		}
		f.a.reregister(func(r *despatch.Registration) { r.AwayMachines = []despatch.Capacity{large} })
		time.Sleep(20 * time.Minute)
		f.a.reregister(inService)
		for _, id := range ids {
			f.a.do(alice, "wait %s", id)
		}
	}, func(c *config.Config) { c.Sessions.Lapse = 5 * time.Minute })
}
