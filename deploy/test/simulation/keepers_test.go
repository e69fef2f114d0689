package simulation

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"starling/node/config"
)

// runElsewhere has a job run at c, with a file that was sent to a. Those two keep the file.
func (f *federation) runElsewhere() {
	f.b.do(operator, "drain")
	f.a.submit(alice, "--site b,c --for 1h --data %s -- sim fit 10m", f.file("table", "1 2 3"))
	require.Equal(f.t, "c", f.awaitStart("fit").site)
	f.b.do(operator, "resume")
	f.settle()
	f.awaitCopies(2, time.Minute)
}

// awaitCopies waits until so many of the nodes that are up have that file.
func (f *federation) awaitCopies(n int, timeout time.Duration) {
	require.True(f.t, within(timeout, func() bool { return f.copiesOf(alice, "1 2 3") >= n }), "%d nodes have the file", n)
}

// copiesOf counts the nodes that are up, and have a user's upload of one line.
func (f *federation) copiesOf(u user, line string) int {
	path := fmt.Sprintf("/uploads/%x", sha256.Sum256([]byte(line+"\n")))
	return len(slices.DeleteFunc(f.up(), func(s *site) bool {
		_, err := s.api(s.token(u)).Expect(f.t.Context(), http.StatusOK, http.MethodGet, path, nil)
		return err != nil
	}))
}

func TestPromise16AnotherNodeKeepsTheUploadsOfAKeeperThatIsGone(t *testing.T) {
	for name, depart := range map[string]func(*federation){
		"it leaves": func(f *federation) {
			f.a.do(operator, "leave")
			f.a.stop()
		},
		"it is removed": func(f *federation) {
			f.a.loseDisk()
			f.eventually("a's removal", func() bool { return f.b.try(operator, "nodes remove a").status == 0 })
			f.awaitCopies(2, 10*time.Second)
		},
		"it stays away": func(f *federation) {
			f.a.loseDisk()
			f.awaitCopies(2, pastTakeover(f.b))
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 5, func(t *testing.T, f *federation) {
				f.awaitVoters(5)
				f.runElsewhere()
				depart(f)
				f.c.loseDisk()
				require.True(t, within(pastTakeover(f.b), func() bool { return len(f.starts("fit")) == 2 }), "the job starts again")
				require.Equal(t, map[string]string{"table": "1 2 3"}, f.starts("fit")[1].inputs)
			})
		})
	}
}

func TestPromise16ANodeLeavesOnlyByForceWithTheLastCopyOfAnUpload(t *testing.T) {
	simulate(t, 4, func(t *testing.T, f *federation) {
		f.awaitVoters(4)
		f.runElsewhere()
		f.c.loseDisk()
		f.a.refusesWith(operator, "no other node has a copy", "leave")
		f.a.do(operator, "leave --force")
	})
}

func TestPromise2AJobThatCannotMoveGetsItsUploadsBeforeTheirNodeLeaves(t *testing.T) {
	for name, c := range map[string]struct {
		edit         func(*config.Config)
		isUnrecorded bool
	}{
		"it is pinned":         {func(*config.Config) {}, false},
		"tokens are exchanged": {withExchange, false},
		"its record is late":   {func(*config.Config) {}, true},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				f.settle()
				running := f.others(f.leader())[0] // the outbox of a leader can't be held
				leaving := f.others(running)[0]
				running.holdOutbox(c.isUnrecorded)
				id := leaving.submit(alice, "--site %s --start now+2m --data %s -- sim fit 1s", running.name, f.file("table", "1 2 3"))
				var releasing sync.WaitGroup
				releasing.Go(func() { time.Sleep(2 * time.Second); running.holdOutbox(false) })
				leaving.do(operator, "leave")
				leaving.stop()
				releasing.Wait()
				running.await(alice, id, "COMPLETED")
			}, c.edit)
		})
	}
}
