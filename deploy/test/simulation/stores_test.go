package simulation

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/config"
)

// withArchive gives site a the store "archive", and has it serve only alice and its operator.
func withArchive(t *testing.T) (dir string, edit func(*config.Config)) {
	dir = t.TempDir()
	require.NoError(t, writeFile(filepath.Join(dir, "table"), "1 2 3"))
	return dir, func(c *config.Config) {
		if c.Name == "a" {
			c.Stores, c.Policy.Serves.Users = []config.Store{{Name: "archive", Directory: dir}}, []string{alice.User, operator.User}
		}
	}
}

func (s *site) refusesWith(u user, why, format string, args ...any) {
	s.f.t.Helper()
	o := s.try(u, format, args...)
	assert.Equal(s.f.t, 1, o.status, "at %s: %s", s.name, fmt.Sprintf(format, args...))
	assert.Contains(s.f.t, strings.Join(strings.Fields(o.text()), " "), why, "at %s: %s", s.name, fmt.Sprintf(format, args...))
}

func TestPromise17AUserWhomASiteRefusesReachesNoneOfItsStores(t *testing.T) {
	dir, edit := withArchive(t)
	simulate(t, 3, func(t *testing.T, f *federation) {
		first := f.b.submit(bob, "--site b -- sim first 1h")
		for _, s := range []*site{f.a, f.b} {
			for place, why := range map[string]string{"archive@a:": "no access to it", "home@a:": "doesn't serve you", "proposal@a:": "doesn't serve you"} {
				s.refusesWith(bob, why, "ls %s", place)
				s.refusesWith(bob, why, "cp %s %s", f.file("table", "his"), place)
				for _, use := range []string{"--data %stable", "--output /output=%s", "--each %s*"} {
					for _, when := range []string{"", "--after " + first} {
						s.refusesWith(bob, why, "run --detach --site b %s %s -- sim fit 1s", when, fmt.Sprintf(use, place))
					}
				}
				s.do(alice, "ls %s", place)
			}
		}

		f.a.kill() // nobody can say NO now, so a judges him when the jobs come
		reader := f.b.submit(bob, "--data archive@a:table -- sim reader 1s")
		writer := f.b.do(bob, "run --detach --output /output=archive@a: -- sim writer 1s")
		f.a.start()
		f.b.await(bob, reader, "FAILED")
		f.b.await(bob, writer, "FAILED")
		assert.Empty(t, f.starts("reader"))
		assert.Equal(t, map[string]string{"table": "1 2 3"}, readTree(dir))
	}, edit)
}

func TestAMissingPathIsANOAtAnyNodeUnlessAPredecessorMayWriteIt(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		for _, s := range f.sites {
			s.refusesWith(alice, `there is no "out/result"`, "run --detach --data home@a:out/result -- sim fit 1s")
		}
		first := f.b.do(alice, "run --detach --site b --output /output=home@a:out/ -- sim first 10s")
		second := f.c.submit(alice, "--site c --after %s --data home@a:out/result -- sim second 1s", first)
		typo := f.c.submit(alice, "--after %s --data home@a:out/reslut -- sim typo 1s", first)
		f.c.await(alice, second, "COMPLETED")
		assert.Equal(t, f.awaitStart("first").result(), f.awaitStart("second").inputs["result"])
		f.c.await(alice, typo, "FAILED")
		f.c.refusesWith(alice, "there is no", "run --detach --after %s --data home@a:out/reslut -- sim typo 1s", first)
	})
}

// Each job runs at b or c, reads a's store, and writes to it.
func TestPromise18AnyJobReachesTheStoresThatItNames(t *testing.T) {
	const run = "run --detach --site b,c --data archive@a:table --output /output=archive@a:out%s/ %s -- sim fit 20s"
	whileRunning := func(event func(f *federation, at *site)) func(*federation) string {
		return func(f *federation) string {
			id := f.b.do(alice, run, "1", "")
			at := f.site(f.awaitStart("fit").site)
			f.settle()
			event(f, at)
			return id
		}
	}
	for name, submit := range map[string]func(*federation) string{
		"asked at the store's node": func(f *federation) string { return f.a.do(alice, run, "1", "") },
		"a run":                     func(f *federation) string { return f.b.do(alice, run, "{index}", "--array 1-6") },
		"after another": func(f *federation) string {
			return f.a.do(alice, run, "1", "--after "+f.a.submit(alice, "-- sim first 10s"))
		},
		"run again": func(f *federation) string {
			id := f.b.do(alice, run, "1", "")
			f.awaitStart("fit")
			f.b.do(alice, "cancel %s", id)
			f.b.await(alice, id, "CANCELLED")
			return f.c.do(alice, "rerun --detach %s", id)
		},
		"a task": func(f *federation) string {
			f.a.do(operator, "drain")
			var made struct{ ID string }
			require.NoError(f.t, f.b.call(f.t.Context(), f.b.token(alice), http.MethodPost, "/ga4gh/tes/v1/tasks", `{
				"inputs": [{"path": "/input/table", "url": "starling://a/archive/table"}],
				"outputs": [{"path": "/output/result", "url": "starling://a/archive/out1/result"}],
				"executors": [{"image": "sim", "command": ["sim", "fit", "1s"]}]}`, &made))
			return made.ID
		},
		"moved": func(f *federation) string {
			f.b.occupy(time.Hour)
			f.c.do(operator, "drain")
			defer f.c.do(operator, "resume")
			return f.b.do(alice, run, "1", "")
		},
		"taken over": whileRunning(func(_ *federation, at *site) { at.powerOff() }),
		"restored": whileRunning(func(_ *federation, at *site) {
			backup := at.backup()
			at.loseDisk()
			at.restore(backup)
		}),
		"the store's node has lost its key": whileRunning(func(f *federation, _ *site) {
			f.a.loseDisk()
			f.a.start()
		}),
		"the store's node was down at the ask": func(f *federation) string {
			f.a.kill()
			defer f.a.start()
			return f.b.do(alice, run, "1", "")
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir, edit := withArchive(t)
			simulate(t, 3, func(t *testing.T, f *federation) {
				f.a.await(alice, submit(f), "COMPLETED")
				for _, s := range f.starts("fit") {
					assert.Equal(t, "1 2 3", s.inputs["table"])
				}
				assert.Contains(t, readTree(dir)["out1/result"], "fit")
				f.settle()
				for _, action := range []string{"stage-in", "stage-out"} {
					assert.Contains(t, f.a.do(alice, "audit --action %s -o json", action), "grant, store archive")
				}
			}, edit)
		})
	}
}

func TestAWorkflowsStepsReadAnotherSitesStore(t *testing.T) {
	_, edit := withArchive(t)
	simulate(t, 3, func(t *testing.T, f *federation) {
		request := workflowRequest("flow", []string{"sim", "flow", "20s", "starling://a/archive/table"})
		f.b.do(alice, "run --detach --site b,c -f %s", f.file("request.json", request))
		assert.Equal(t, "1 2 3", f.awaitStart("flow/step").inputs["table"])
	}, edit, withEngine)
}
