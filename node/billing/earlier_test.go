package billing

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/accounting/costs"
	"starling/node/store"
	"starling/scheduling"
)

func TestAJobDoesNotMoveIntoHoursThatAnExpressionMakesDearer(t *testing.T) {
	tariff, err := costs.New(costs.Config{
		Tariff: accounting.TariffConfig{Currency: "EUR"},
		Models: []costs.ModelConfig{{Name: "day", Cost: `timeOfDay >= "08:00" && timeOfDay < "20:30" ? 10.0 : 1.0`}},
	})
	require.NoError(t, err)
	at := func(hour, minute int) scheduling.Instant {
		return scheduling.InstantOf(time.Date(2027, 1, 4, hour, minute, 0, 0, time.UTC))
	}
	earliest := func(now, start scheduling.Instant) scheduling.Instant {
		return EarliestAtPrice(tariff, accounting.Work{}, store.Plan{Start: start, Duration: scheduling.Minute}, now)
	}
	assert.Equal(t, at(21, 0), earliest(at(7, 0), at(23, 0)), "across the dear hours")
	assert.Equal(t, at(20, 45), earliest(at(20, 15), at(20, 45)), "within one hour")
	assert.Zero(t, earliest(at(21, 0), at(23, 0)), "at the same price")
}
