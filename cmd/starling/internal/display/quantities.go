package display

import (
	"strings"

	"starling/accounting"
)

// Quantities lists amounts but for nothings: "0.02 EUR, 0.008 kWh energy, 120
// core-seconds".
func Quantities(list []accounting.Quantity) string {
	var parts []string
	for _, q := range list {
		amount := Decimal(string(q.Amount.Format(q.Unit)))
		switch {
		case q.Amount == 0:
			continue
		case q.Unit == accounting.Bytes:
			amount = Size(int64(q.Amount))
		case q.Unit != "" && !strings.HasSuffix(string(q.Name), "-seconds"):
			amount += " " + string(q.Unit)
		}
		if q.Name != accounting.Monetary {
			amount += " " + string(q.Name)
		}
		parts = append(parts, Clean(amount))
	}
	return strings.Join(parts, ", ")
}
