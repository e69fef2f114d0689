package despatch

import (
	"math"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestSamplesStayFewAndKeepThePeak(t *testing.T) {
	var u Usage
	for second := 1.0; second <= 20_000; second++ {
		memory := int64(100)
		if second == 777 {
			memory = 900
		}
		u = u.Add(Sample{Seconds: second, CPUSeconds: 2 * second, MemoryBytes: memory})
		require.NoError(t, u.Check())
	}
	assert.Greater(t, len(u.Samples), MaxSamples/2)
	assert.Equal(t, Sample{1023, 2046, 900}, u.Samples[3], "intervals of 256 s")
	assert.Equal(t, Sample{20_000, 40_000, 100}, u.Samples[len(u.Samples)-1])
	assert.EqualValues(t, 900, u.PeakMemoryBytes)

	twice := u.Then(nil).Then(&u)
	require.NoError(t, twice.Check())
	assert.Equal(t, Sample{40_000, 80_000, 100}, twice.Samples[len(twice.Samples)-1])
	assert.EqualValues(t, 80_000, *twice.CPUSeconds)
	assert.Equal(t, Sample{1023, 2046, 900}, u.Samples[3], "its parts are unchanged")
}

func TestCPUTimeNeverFalls(t *testing.T) {
	u := Usage{}.Add(Sample{1, 0.9, 5}).Add(Sample{2, 0.1, 5})
	assert.Equal(t, []Sample{{1, 0.9, 5}, {2, 0.9, 5}}, u.Samples)
}

func TestUsageThatMakesNoSenseIsRefused(t *testing.T) {
	for name, u := range map[string]Usage{
		"negative":     {Seconds: -1},
		"no number":    {CPUSeconds: new(math.NaN())},
		"memory":       {PeakMemoryBytes: -1},
		"too many":     {Samples: make([]Sample, MaxSamples+1)},
		"out of order": {Seconds: 9, Samples: []Sample{{Seconds: 2}, {Seconds: 1}}},
		"too late":     {Seconds: 1, Samples: []Sample{{Seconds: 2}}},
	} {
		assert.Error(t, u.Check(), name)
	}
}
