package node

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
)

// Each early end moves all that wait forward. The timers for their starts
// before mustn't stay until then.
func TestTimersDoNotPileUpWithEachEarlyEnd(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		const booked = 40
		for range booked {
			w.accepted(alice, request(8, func(r *ivoa.ExecutionRequest) { r.Schedule.Requested.Duration = "PT6H" }))
		}
		for range booked / 2 {
			d := w.takeWork()
			_, err := w.complete(d, completion(d, despatch.Completed))
			require.NoError(t, err)
		}
		synctest.Wait()
		defer w.hold()()
		assert.Less(t, w.tx.Timers(), 4*booked)
	})
}
