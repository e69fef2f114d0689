package costs

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
)

func TestARecordedTariffChargesWhatTheOriginalDoes(t *testing.T) {
	start := time.Date(2026, 12, 1, 21, 0, 0, 0, time.UTC)
	night := accounting.Hours{From: "22:00", To: "06:00", Days: []string{"tue"}}
	original, err := New(Config{
		Tariff: accounting.TariffConfig{Currency: "EUR", Rates: map[string]accounting.RateConfig{"core-seconds": {Per: "3600", Energy: "0.01"}}},
		Models: []ModelConfig{{
			Name: "compute", Validity: Validity{From: start.AddDate(0, -1, 0)}, Cost: `usage["core-seconds"] * 0.01`,
			Bands: []BandConfig{{Hours: night, Cost: `usage["core-seconds"] * 0.001`}},
		}},
		Discounts: []DiscountConfig{{Name: "all", Percent: "10"}, {Name: "another's", Owner: accounting.Proposal("P-7"), Percent: "50"}},
	})
	require.NoError(t, err)
	source, err := original.Source()
	require.NoError(t, err)
	recorded, err := Parse(source)
	require.NoError(t, err)

	work := accounting.Work{Start: start, End: start.Add(2 * time.Hour), Usage: []accounting.Quantity{{Name: accounting.CoreSeconds, Amount: 7200e6, Unit: "s"}}}
	want, err := original.Charge(work)
	require.NoError(t, err)
	require.Len(t, want.Discounts, 1)
	got, err := recorded.Charge(work)
	require.NoError(t, err)
	assert.Equal(t, want, got)
}
