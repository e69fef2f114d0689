package ivoa

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
)

// The reference counts carbon in grams. The ledger does in kilograms, and so do documents between
// nodes, since those of earlier versions compare them with their own. A cost says its unit in its
// description, for which the schema has no other place.
const (
	gram     = "g"
	kilogram = "kg"
)

// ForClients has the costs of a document say carbon in grams.
func ForClients(document any) {
	switch d := document.(type) {
	case *OfferSet:
		forClients(d.Offers)
	case *SessionList:
		forClients(d.Sessions)
	case *Session:
		forClients([]*Session{d})
	}
}

func forClients(sessions []*Session) {
	for _, s := range sessions {
		if s.Costs = inGrams(s.Costs); s.Compute != nil {
			s.Compute.Base().Costs = inGrams(s.Compute.Base().Costs)
		}
	}
}

func inKilograms(item CostItem) bool {
	return item.Cost().Type == CostCarbon && item.Cost().Description == kilogram
}

func inGrams(items []CostItem) []CostItem {
	if !slices.ContainsFunc(items, inKilograms) {
		return items
	}
	list := slices.Clone(items)
	for i, item := range list {
		if cost, is := item.(*FloatCost); is && inKilograms(item) {
			list[i] = cost.times(1000, gram)
		}
	}
	return list
}

// inKilograms has the limits of a request say carbon as nodes do.
func (r *ExecutionRequest) inKilograms() {
	for i, item := range r.Costs {
		if cost, is := item.(*FloatCost); is {
			r.Costs[i] = cost.ForNodes()
		}
	}
}

// ForNodes returns a cost of a client or of another broker with carbon in kilograms.
func (c *FloatCost) ForNodes() *FloatCost {
	isCarbon := c.Type == CostCarbon || CostPrefix+c.Type == CostCarbon // requests may have the short name
	if !isCarbon || c.Description == kilogram {
		return c
	}
	return c.times(0.001, kilogram)
}

// GramsIn is a number of kilograms, or a name with that unit, as clients are told it.
func GramsIn(text string) string {
	if kilograms, err := strconv.ParseFloat(text, 64); err == nil {
		return strconv.FormatFloat(round(kilograms*1000), 'f', -1, 64)
	}
	return strings.Replace(text, "("+kilogram+")", "("+gram+")", 1)
}

// SaysKilograms reports whether a document as JSON may have carbon in kilograms, as earlier versions
// answer their clients.
func SaysKilograms(body []byte) bool { return bytes.Contains(body, []byte(`"`+kilogram+`"`)) }

func (c *FloatCost) times(factor float64, unit string) *FloatCost {
	scaled := *c
	scaled.Description = unit
	for _, value := range []**float64{&scaled.Min, &scaled.Max} {
		if *value != nil {
			n := round(**value * factor)
			*value = &n
		}
	}
	return &scaled
}

// round drops what a multiplication adds behind the digits that anybody has written.
func round(x float64) float64 {
	short, _ := strconv.ParseFloat(strconv.FormatFloat(x, 'g', 14, 64), 64) // it has just been written
	return short
}
