package text

import (
	"math"
	"strconv"
)

// Amount says a number to three digits that matter, never as a power of ten:
// "1234", "0.0312".
func Amount(value float64) string {
	if math.IsNaN(value) || math.IsInf(value, 0) {
		return "?"
	}
	if magnitude := math.Abs(value); magnitude >= 100 || magnitude == 0 {
		return strconv.FormatFloat(math.Round(value), 'f', -1, 64)
	}
	rounded, err := strconv.ParseFloat(strconv.FormatFloat(value, 'g', 3, 64), 64)
	if err != nil {
		return "?"
	}
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}
