package node

import (
	"fmt"
	"math"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/engine"
	"starling/node/site"
)

// leastCPU is the least processor time of several calls, which other work on the machine hardly changes.
func leastCPU(t *testing.T, call func()) time.Duration {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	used := func() time.Duration {
		var now unix.Timespec
		require.NoError(t, unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &now))
		return time.Duration(now.Nano())
	}
	least := time.Duration(math.MaxInt64)
	for range 20 {
		before := used()
		call()
		least = min(least, used()-before)
	}
	return least
}

func TestLookingForRoomDoesNotCompareEachJobWithEachExecutor(t *testing.T) {
	inTime(t, func(t *testing.T) {
		const users, executors = 900, 900
		w := newWorld(t, withManyCores(users))
		w.site.Engine.Decide(func(tx *engine.Tx) {
			for disk := range w.site.FreeForResults() {
				w.booking.Space.Claim(tx, w.site.Mint.New(tx.Now()), "hog", disk, site.Unlimited)
			}
		})
		for i := range users {
			w.accepted(identity.Caller{User: fmt.Sprint("user", i), Roles: alice.Roles}, request(1))
		}
		require.Empty(t, w.takeAllWork())
		look := func() { w.booking.Space.Measure() }
		withOne := leastCPU(t, look)

		for i := range executors {
			_, _, err := w.Dispatch.Register(t.Context(), builtIn, despatch.Registration{
				Name: fmt.Sprint("machine", i), Kinds: testKinds, Capacity: despatch.Capacity{Cores: 1, Memory: 1, Storage: 1}, Protocol: despatch.Protocol,
			})
			require.NoError(t, err)
		}
		withMany := leastCPU(t, look)
		t.Logf("one executor: %s; %d more: %s", withOne, executors, withMany)
		assert.Less(t, withMany, 4*withOne)
		w.site.Engine.Decide(func(tx *engine.Tx) { assert.Equal(t, users, w.booking.AwaitingRoom(tx)) })
	})
}
