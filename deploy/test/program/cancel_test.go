package program

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// stubborn is a program that is hard to get rid of: it ignores SIGTERM, and so
// do its children and a grandchild that has made itself a daemon. The word is
// in the command line of all of them.
func stubborn(word string) []string {
	return sh(`trap "" TERM
bash -c 'trap "" TERM; while :; do sleep 1; done' %[1]s-child-1 &
bash -c 'trap "" TERM; while :; do sleep 1; done' %[1]s-child-2 &
(setsid bash -c 'trap "" TERM; while :; do sleep 1; done' %[1]s-daemon </dev/null >/dev/null 2>&1 &)
echo up > up.txt
while :; do sleep 1; done`, word)
}

// isUp waits until the whole tree of a stubborn program is there.
func isUp(t *testing.T, word string) {
	t.Helper()
	for _, who := range []string{"-child-1", "-child-2", "-daemon"} {
		eventually(t, word+who+" to run", func() bool {
			// The shell that starts them has the word in its command too.
			return countFunc(processesWith(word+who), func(p process) bool {
				return p.command == "bash -c trap \"\" TERM; while :; do sleep 1; done "+word+who+" "
			}) > 0
		})
	}
}

// gone waits until nothing of a stubborn program is left, and says how long that took. Of
// a time in which this machine has stood still, and everything on it, a moment counts.
func gone(t *testing.T, word string) (took time.Duration) {
	t.Helper()
	const moment = 100 * time.Millisecond
	last := time.Now()
	eventually(t, "all processes to be gone", func() bool {
		now := time.Now()
		took, last = took+min(now.Sub(last), moment), now
		return len(processesWith(word)) == 0
	})
	t.Logf("gone after %v", took)
	return took
}

// Promise 7: cancelled work is really gone, the whole tree of it, as soon as its time to
// save results is over, and what it held is free, once.
func TestPromise7CancelStopsTheWholeTreeOfProcesses(t *testing.T) {
	t.Parallel()
	n := start(t, "--set", "sessions.grace=1s")
	word := fmt.Sprintf("starling-test-cancel-%d", time.Now().UnixNano())
	id := n.accept(work{command: stubborn(word), cores: 3})
	isUp(t, word)
	n.await(id, "RUNNING")
	eventually(t, "three cores to be taken", func() bool { return n.free() == 5 })
	require.Equal(t, 200, n.setPhase(id, "CANCELLED").Status)
	assert.Less(t, gone(t, word), 15*time.Second, "by the configured grace, not the default of 30 s")
	a := n.ranOnce(id, "CANCELLED")
	assert.Equal(t, "ABANDONED", a.Phase)
	assert.Equal(t, 409, n.setPhase(id, "CANCELLED").Status, "a second cancel")
	assert.EqualValues(t, 8, n.free(), "released once")

	// So is what runs for longer than was booked.
	id = n.accept(work{command: sh("echo up > up.txt; exec sleep 3600"), duration: "PT10S"})
	n.ranOnce(id, "FAILED")
	assert.Contains(t, fmt.Sprint(n.session(id).Meta.Messages), "time limit of 10s; ask for more")
	assert.Equal(t, "up\n", n.file(id, "up.txt"), "what it had written is kept")
}
