package policy

import (
	"slices"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
)

// priceMap is offer.price. An optional price that the offer lacks reads as 0, or a rule about energy would deny every job
// at a site that states none. The operator `in` still tells whether it is stated.
type priceMap struct {
	traits.Mapper
	optional []string
}

func newPriceMap(o *Offer) priceMap {
	return priceMap{types.NewDynamicMap(types.DefaultTypeAdapter, o.Price), o.optionalPrices}
}

// Find implements traits.Mapper.
func (m priceMap) Find(key ref.Val) (ref.Val, bool) {
	value, found := m.Mapper.Find(key)
	name, _ := key.Value().(string)
	if !found && slices.Contains(m.optional, name) {
		return types.Double(0), true
	}
	return value, found
}

// Get implements traits.Indexer.
func (m priceMap) Get(key ref.Val) ref.Val {
	if value, found := m.Find(key); found {
		return value
	}
	return m.Mapper.Get(key)
}
