package ivoa

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// The reference's clients show a cost's number as grams, whatever stands beside it.
func TestClientsAreToldOfCarbonInGrams(t *testing.T) {
	carbon := NewFloatCost(CostCarbon, 0.000683)
	carbon.Description = "kg"
	energy := NewFloatCost(CostEnergy, 2)
	energy.Description = "kWh"
	shared := []CostItem{carbon, energy}
	s := &Session{}
	s.Compute = &SimpleComputeResource{}
	s.Costs, s.Compute.Base().Costs = shared, shared
	for range 2 { // a document may pass two nodes
		ForClients(&OfferSet{Offers: []*Session{s}})
		for _, costs := range [][]CostItem{s.Costs, s.Compute.Base().Costs} {
			grams := costs[0].(*FloatCost)
			assert.Equal(t, []any{0.683, 0.683, "g"}, []any{*grams.Min, *grams.Max, grams.Description})
			assert.Same(t, energy, costs[1])
		}
	}
	assert.Same(t, carbon, shared[0], "what nodes share is as it was")

	assert.Equal(t, "0.175", GramsIn("0.000175"))
	assert.Equal(t, "carbon (g)", GramsIn("carbon (kg)"))

	most := 500.0
	limit := &FloatCost{Quantity: Quantity{Type: CostCarbon}, Max: &most}
	r := &ExecutionRequest{Costs: []CostItem{limit}}
	for range 2 {
		r.FromClient(time.Now())
		assert.Equal(t, 0.5, *r.Costs[0].(*FloatCost).Max)
		assert.Equal(t, "kg", r.Costs[0].Cost().Description)
	}
}

func TestALimitOnCarbonIsInGramsByEitherName(t *testing.T) {
	for _, name := range []string{CostCarbon, "carbon"} {
		request := ExecutionRequest{Costs: []CostItem{NewFloatCost(name, 100)}}
		request.FromClient(time.Now())
		assert.Equal(t, 0.1, *request.Costs[0].(*FloatCost).Max, name)
	}
}
