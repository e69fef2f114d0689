package display

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/accounting"
)

// Resources writes an attempt's resources in two lists: those that are its booked size times its run time, whatever
// the program did with them, and those that were measured.
func Resources(list []accounting.Quantity) (booked, measured string) {
	isBooked := func(q accounting.Quantity) bool {
		return slices.Contains([]accounting.Resource{accounting.CoreSeconds, accounting.MemoryGiBSeconds, accounting.StorageGiBSeconds, accounting.GPUSeconds}, q.Name)
	}
	return Quantities(slices.DeleteFunc(slices.Clone(list), func(q accounting.Quantity) bool { return !isBooked(q) })),
		Quantities(slices.DeleteFunc(slices.Clone(list), isBooked))
}

// Occupied writes the first list of Resources for people: "47 core-seconds, 1.5 GiB-hours of memory".
func Occupied(list []accounting.Quantity) string {
	words := map[accounting.Resource]string{
		accounting.CoreSeconds: "%s core-%s", accounting.GPUSeconds: "%s GPU-%s",
		accounting.MemoryGiBSeconds: "%s GiB-%s of memory", accounting.StorageGiBSeconds: "%s GiB-%s of storage",
	}
	var parts []string
	for _, q := range list {
		amount, err := strconv.ParseFloat(string(q.Amount.Format(q.Unit)), 64)
		if words[q.Name] == "" || err != nil || amount == 0 {
			continue
		}
		unit := "seconds"
		if hour := time.Hour.Seconds(); amount >= hour {
			amount, unit = amount/hour, "hours"
		}
		parts = append(parts, fmt.Sprintf(words[q.Name], Amount(amount), unit))
	}
	return strings.Join(parts, ", ")
}
