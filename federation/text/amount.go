package text

import (
	"math"
	"strconv"
	"strings"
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

// Grouped is Amount with commas between the thousands: "1,234".
func Grouped(value float64) string {
	plain := Amount(value)
	if strings.Contains(plain, ".") {
		return plain
	}
	for at := len(plain) - 3; at > strings.Count(plain, "-"); at -= 3 {
		plain = plain[:at] + "," + plain[at:]
	}
	return plain
}
