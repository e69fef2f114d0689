package accounting

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestQuantitiesAreConverted(t *testing.T) {
	for _, c := range []struct {
		name         Resource
		amount, unit string
		want         Decimal
	}{
		{CoreSeconds, "1", "h", "3600"},
		{CoreSeconds, "1.5", "core-hours", "5400"},
		{CoreSeconds, "7", "", "7"},
		{CoreSeconds, "7", "Seconds", "7"},
		{TotalTime, "250", "ms", "0.25"},
		{GPUSeconds, "2", "GPU min", "120"},
		{MemoryGiBSeconds, "1", "GiB h", "3600"},
		{MemoryGiBSeconds, "1024", "MiB*s", "1"},
		{MemoryGiBSeconds, "1", "GB s", "0.931323"},
		{BytesStaged, "1.5", "KiB", "1536"},
		{BytesStaged, "12", "", "12"},
	} {
		q, err := NewQuantity(c.name, c.amount, Unit(c.unit))
		require.NoError(t, err)
		q, err = ConvertUnit(q, StandardUnit(c.name))
		require.NoError(t, err, c)
		assert.Equal(t, c.want, q.Amount.Format(q.Unit), c)
		assert.Equal(t, StandardUnit(c.name), q.Unit)
	}
}

func TestAUnitThatIsNoneSaysWhichThereAre(t *testing.T) {
	for unit, want := range map[Unit]string{
		"fortnights": `core-seconds is counted in s, and "fortnights" can't be turned into that: write ms, s, min, h or d`,
		"GiB s":      `core-seconds is counted in s, and "GiB s" can't be turned into that: write ms, s, min, h or d`,
		"Ms":         `core-seconds is counted in s, and "Ms" can't be turned into that: write ms, s, min, h or d`,
		"-":          `core-seconds is counted in s, and "-" can't be turned into that: write ms, s, min, h or d`,
	} {
		_, err := ConvertUnit(Quantity{Name: CoreSeconds, Amount: 1, Unit: unit}, Seconds)
		assert.ErrorContains(t, err, want)
	}
}
