package sessions

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
)

func TestTheCheapestOfferIsTheOneThatChargesLeast(t *testing.T) {
	offer := func(amount float64, currency string) *ivoa.Session {
		s, cost := new(ivoa.Session), ivoa.NewFloatCost(ivoa.CostMonetary, amount)
		cost.Description = currency
		s.Costs = append(s.Costs, cost)
		return s
	}
	offers := []*ivoa.Session{offer(36, "EUR"), offer(1800, "JPY")}
	var notes strings.Builder
	cheapest(&notes, offers)
	assert.Contains(t, notes.String(), "different currencies")

	notes.Reset()
	offers[1].AddMessages(ivoa.NewMessage(time.Time{}, ivoa.LevelInfo, ivoa.MessageExchange, "{amount} {unit}", "amount", "11.25", "unit", "EUR"))
	chosen, err := choose(&notes, offers, "cheapest")
	require.NoError(t, err)
	assert.Same(t, offers[1], chosen)
	assert.Empty(t, notes.String())
}
