package simulation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/cost"
)

func TestPromise18EveryNodeSaysWhyAnArrayFailedAndWhatItCost(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		array := f.a.submit(alice, "--array 1-3 --site b --for 1m -- sim scan 1h")
		f.a.await(alice, array, "FAILED")
		time.Sleep(time.Minute)
		for _, s := range []*site{f.a, f.b, f.c} {
			assert.Regexp(t, `0 of 3 runs completed, 3 failed. Run \d failed: .* with a larger --for`, s.do(alice, "explain -o json %s", array))
			var got cost.Cost
			require.NoError(t, s.get(alice, "/sessions/"+array+"/cost", &got))
			assert.True(t, got.Final)
			require.Len(t, got.Charged, 1)
			assert.Contains(t, s.do(alice, "statement -o json"), `"charged": "`+got.Charged[0].Amount+`"`)
			assert.Error(t, s.get(carol, "/sessions/"+array+"/cost", &got))
		}
	})
}
