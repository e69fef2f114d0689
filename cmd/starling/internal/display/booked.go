package display

import (
	"slices"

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
