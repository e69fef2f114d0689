package simulation

import (
	"fmt"
	"net/http"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/config"
	"starling/node/store"
)

// quarantineAtStart has a job's restoring end the node twice.
func (s *site) quarantineAtStart(name string) {
	mend := s.f.plant(name, trigger{inTransaction: func(_, is *store.Session) bool { return is.Name == name && is.Quarantine == nil }})
	s.kill()
	s.start()
	s.f.supervise("the node to start", func() bool { return true })
	mend()
}

// arrayWithQuarantinedRun has the second run wait first. If its acceptance were lost with both exits, it would count as two runs.
func (f *federation) arrayWithQuarantinedRun() (id string, mend func()) {
	mend = f.plant("bad_2", onEntering(store.Executing))
	for range 2 {
		f.a.submit(bob, "--cores 2 --for 1m -- sim blocker 10s")
	}
	id = f.a.submit(alice, "--name bad --array 1-4%%2 -- sim bad 10s")
	f.supervise("the other runs", func() bool { return len(f.starts("bad")) == 3 })
	return id, mend
}

func (s *site) releaseAsHealthAdvises() {
	s.do(operator, "%s", regexp.MustCompile(`release( [0-9a-f-]{36})+`).FindString(s.warnings()))
}

func TestPromise31ARefusedHoldLeavesAQuarantinedJobAsItIs(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--name bad --cores 2 --for 5m -- sim bad 10s")
		f.a.quarantineAtStart("bad")
		require.NotZero(t, f.a.try(alice, "hold %s", id).status)
		f.supervise("the node", func() bool { return true })
		assert.Equal(t, "quarantined", f.a.fate(alice, id))
	}, withRules(config.PolicyRule{Name: "night", When: `offer.cores > 1 && (offer.timeOfDay < "01:00" || offer.timeOfDay >= "02:00")`, Then: "deny"}))
}

func TestPromise31TheReleaseThatHealthAdvisesLiftsNoOwnersHold(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		mend := f.plant("bad_", onEntering(store.Executing))
		id := f.a.do(alice, "run --detach --for 1m --name bad --array 1-3 -- sim bad 10s")
		require.Equal(t, "quarantined", f.a.awaitFate(alice, id))
		mend()
		f.a.do(alice, "hold %s", id)
		f.a.releaseAsHealthAdvises()
		time.Sleep(5 * time.Minute)
		assert.Empty(t, f.starts("bad"))
	})
}

func TestPromise31TheReleaseOfAnArrayUndoesItsHoldOfAQuarantinedRun(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id, mend := f.arrayWithQuarantinedRun()
		mend()
		f.a.do(alice, "hold %s", id)
		f.a.do(alice, "release %s", id)
		f.a.releaseAsHealthAdvises()
		f.a.await(alice, id, "COMPLETED")
	})
}

func TestPromise31AHoldInQuarantineOutlastsARestore(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--name bad --site a --start now+5m/PT2H -- sim bad 10s")
		f.settle()
		f.a.quarantineAtStart("bad")
		f.a.afterBackup(func() { f.a.do(alice, "hold %s", id) })
		time.Sleep(time.Minute)
		assert.Equal(t, "quarantined", f.a.fate(alice, id))
		assert.Contains(t, oneLine(f.a.do(operator, "release %s", id)), "still held")
	})
}

func TestPromise31TheReleaseOfAWorkflowReleasesItsSteps(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id, engine := f.startFlow()
		mend := f.plant("bad", onEntering(store.Executing))
		for i := range 4 {
			task := fmt.Sprintf(`{"name": "bad%d", "executors": [{"image": "sim", "command": ["sim", "bad%[1]d", "5s"]}]}`, i)
			_ = f.a.call(t.Context(), engine.token.Reveal(), http.MethodPost, "/ga4gh/tes/v1/tasks", task, new(any)) // the node may exit before it answers
			f.supervise("the node", func() bool { return true })
		}
		mend()
		require.Contains(t, f.a.warnings(), "quarantined")
		f.a.do(operator, "release %s", id)
		time.Sleep(time.Minute)
		assert.NotContains(t, f.a.warnings(), "quarantined")
	}, withEngine)
}
