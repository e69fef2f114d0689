package executortest

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
)

// held is how much memory the steps of Suite.Holds take.
const held = 64 << 20

func testUsage(t *testing.T, w *world) {
	w.begin(t, nil, w.Holds...)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	require.True(t, w.Await(ctx, "a", func(a *Attempt) bool {
		return a.Completion != nil || a.Usage != nil && a.Usage.PeakMemoryBytes >= held
	}), "no usage was reported while it ran")
	require.Nil(t, w.Attempt("a").Completion, "no usage was reported while it ran")

	w.Stop("a", despatch.StopCancelled)
	usage := w.completed(t, "a").Usage
	require.NotNil(t, usage)
	require.NoError(t, usage.Check())
	assert.InDelta(t, held*1.5, usage.PeakMemoryBytes, held/2, "what it holds, and some for the program itself")
	assert.Positive(t, *usage.CPUSeconds)
	assert.Less(t, *usage.CPUSeconds, usage.Seconds, "it mostly sleeps")
	assert.NotEmpty(t, usage.Samples)
}
