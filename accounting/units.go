package accounting

import (
	"fmt"
	"math/big"
	"slices"
	"strings"
)

// standard are in what every node counts what it measures itself, and what the built-in
// executors report beside it. Prices are for these units.
var standard = map[Resource]Unit{
	TotalTime: Seconds, CoreSeconds: Seconds,
	GPUSeconds: Seconds, CPUSeconds: Seconds,
	MemoryGiBSeconds: GiBSeconds, StorageGiBSeconds: GiBSeconds,
	BytesStaged: Bytes,
}

// StandardUnit is in what a resource is counted at every node; "": each says for itself.
func StandardUnit(name Resource) Unit { return standard[name] }

// scale is a unit that can be turned into others of its dimension.
type scale struct {
	dimension string
	factor    *big.Rat // of the dimension's base: s, B, or both
}

// scales are the units that are converted, as people write them.
var scales = func() map[string]scale {
	all := map[string]scale{}
	add := func(dimension string, numerator, denominator int64, names ...string) {
		for _, name := range names {
			all[name] = scale{dimension, big.NewRat(numerator, denominator)}
		}
	}
	add("time", 1, 1_000_000, "us", "µs", "microsecond", "microseconds")
	add("time", 1, 1000, "ms", "millisecond", "milliseconds")
	add("time", 1, 1, "s", "sec", "second", "seconds")
	add("time", 60, 1, "min", "minute", "minutes")
	add("time", 3600, 1, "h", "hr", "hour", "hours")
	add("time", 86400, 1, "d", "day", "days")
	add("data", 1, 1, "B", "byte", "bytes")
	for i, prefix := range []string{"k", "M", "G", "T", "P"} {
		decimal, binary := int64(1), int64(1)
		for range i + 1 {
			decimal, binary = decimal*1000, binary*1024
		}
		add("data", decimal, 1, prefix+"B")
		add("data", binary, 1, strings.ToUpper(prefix)+"iB", strings.ToLower(prefix)+"ib")
	}
	add("data", 1000, 1, "KB")
	return all
}()

// scaleOf reads a unit: s, GiB, GiB h, core-hours. What is counted (cores, GPUs) stands
// in the resource's name, so that it makes no difference in its unit.
func scaleOf(unit Unit) (scale, bool) {
	words := strings.FieldsFunc(string(unit), func(r rune) bool { return strings.ContainsRune(" *·.-", r) })
	if len(words) > 1 && slices.Contains([]string{"core", "cores", "cpu", "gpu"}, strings.ToLower(words[0])) {
		words = words[1:]
	}
	var dimensions []string
	factor := big.NewRat(1, 1)
	for _, word := range words {
		s, known := scales[word]
		if !known && len(word) > 2 { // in two letters case tells ms from Ms
			s, known = scales[strings.ToLower(word)]
		}
		if !known {
			return scale{}, false
		}
		dimensions = append(dimensions, s.dimension)
		factor.Mul(factor, s.factor)
	}
	return scale{strings.Join(dimensions, " "), factor}, len(words) > 0
}

// ConvertUnit is a quantity in another unit. An amount without a unit is taken to be in it.
// The error says which units there are.
func ConvertUnit(q Quantity, unit Unit) (Quantity, error) {
	if q.Unit == unit {
		return q, nil
	}
	factor := big.NewRat(1, 1)
	if q.Unit != "" {
		from, known := scaleOf(q.Unit)
		to, convertible := scaleOf(unit)
		if !known || !convertible || from.dimension != to.dimension {
			return q, fmt.Errorf("%s is counted in %s, and %.40q can't be turned into that%s", q.Name, unit, string(q.Unit), alternatives(to.dimension))
		}
		factor.Quo(from.factor, to.factor)
	}
	exact, _ := new(big.Rat).SetString(string(q.Amount.Format(q.Unit))) // Format writes numbers
	return NewQuantity(q.Name, exact.Mul(exact, factor).FloatString(9), unit)
}

// alternatives names the units of a dimension that are converted.
func alternatives(dimension string) string {
	switch dimension {
	case "time":
		return ": write ms, s, min, h or d"
	case "data":
		return ": write B, kB, MB, GB, TB, KiB, MiB, GiB or TiB"
	case "data time":
		return ": write a unit of data and one of time, as GiB s, GiB h and MB s are"
	}
	return ""
}
