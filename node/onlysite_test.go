package node

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/api/submit"
	"starling/federation/identity"
	"starling/node/broker/offers"
)

func TestPromise23TheOnlySiteForAJobIsWaitedForLonger(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := newField(t, three)
		f.set(func() { f.slow["b"] = 3 * time.Second })
		a, before := f.worlds["a"], time.Now()
		require.Equal(t, ivoa.Yes, a.ask(alice, request(1)).Result)
		assert.LessOrEqual(t, time.Since(before), 2*time.Second, "offers that are there don't wait")

		var users sync.WaitGroup
		defer users.Wait()
		for _, req := range []*ivoa.ExecutionRequest{request(1), request(1), request(1, array("1-2"))} { // b has just timed out
			users.Go(func() {
				_, err := a.Direct(t.Context(), alice, req, nil, "", offers.Asking{Options: submit.Options{Sites: []identity.NodeName{"b"}}})
				assert.NoError(t, err)
			})
		}
	})
}
