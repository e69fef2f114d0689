package billing

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/accounting"
	"starling/node/store"
)

func TestARetryHoldsTheRestOfItsEstimateOrElseAllOfIt(t *testing.T) {
	euros := func(amount accounting.Amount) []accounting.Quantity {
		return []accounting.Quantity{{Name: accounting.Monetary, Unit: "EUR", Amount: amount}}
	}
	for spent, held := range map[accounting.Amount]accounting.Amount{10: 50, 60: 60, 70: 60} {
		assert.Equal(t, euros(held), Unspent(&store.Session{Times: store.Times{Paid: euros(spent)}}, euros(60)), "after %d", spent)
	}
}
