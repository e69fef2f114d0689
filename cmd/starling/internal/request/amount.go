package request

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/federation/text"
)

// A unit is what an amount of a resource is counted in, and how people write it.
type unit struct {
	name    string             // for people: " GiB"
	units   map[string]float64 // how many of it each is, by its name in lower case
	example string
}

// Requests have memory and storage in whole GiB. As for batch systems, 4G is 4 GiB.
var (
	gibibytes = unit{" GiB", map[string]float64{
		"": 1, "g": 1, "gib": 1, "gb": 1e9 / (1 << 30), "m": 1. / 1024, "mib": 1. / 1024, "mb": 1e6 / (1 << 30),
		"k": 1. / (1 << 20), "kib": 1. / (1 << 20), "kb": 1e3 / (1 << 30), "t": 1024, "tib": 1024, "tb": 1e12 / (1 << 30),
	}, "4, 4GB, 512M or 2:8"}
	cores = unit{"", map[string]float64{"": 1, "core": 1, "cores": 1}, "4 or 2:8"}
	gpus  = unit{"", map[string]float64{"": 1}, "1, 1:4 or a100:1"}
)

var amount = text.Pattern(`^([0-9]+(?:\.[0-9]*)?|\.[0-9]+)\s*([a-z]*)$`)

// maxAmount is more than any site has.
const maxAmount = 1 << 40

// read reads one amount, rounded up to a whole one.
func (u unit) read(text string) (n int64, rounded bool, err error) {
	found := amount().FindStringSubmatch(strings.ToLower(strings.TrimSpace(text)))
	if found == nil {
		return 0, false, u.unknown(text)
	}
	size, known := u.units[found[2]]
	value, err := strconv.ParseFloat(found[1], 64)
	if !known || err != nil {
		return 0, false, u.unknown(text)
	}
	whole := math.Ceil(value*size - 1e-9)
	switch {
	case value == 0:
		return 0, false, fmt.Errorf("%q: the amount can't be 0; write 1 or more, or leave the flag out", text)
	case whole > maxAmount:
		return 0, false, fmt.Errorf("%q is more than any site has", text)
	}
	return int64(whole), whole != value, nil
}

func (u unit) unknown(text string) error {
	return fmt.Errorf("%q is not an amount; write it as %s", text, u.example)
}

// readRange reads N, MIN:MAX, MIN: or :MAX; "" is no range. Told, if not nil, hears
// what was rounded up.
func (u unit) readRange(text string, told func(string)) (*ivoa.Range, error) {
	if strings.TrimSpace(text) == "" {
		return nil, nil
	}
	least, most, _ := strings.Cut(text, ":")
	if strings.TrimSpace(least+most) == "" {
		return nil, u.unknown(text)
	}
	r := &ivoa.Range{}
	for _, end := range []struct {
		text string
		to   **int64
	}{{least, &r.Min}, {most, &r.Max}} {
		if strings.TrimSpace(end.text) == "" {
			continue
		}
		n, rounded, err := u.read(end.text)
		if err != nil {
			return nil, err
		}
		if rounded && told != nil {
			told(fmt.Sprintf("%s is rounded up to %d%s", strings.TrimSpace(end.text), n, u.name))
		}
		*end.to = &n
	}
	if r.Min != nil && r.Max != nil && *r.Min > *r.Max {
		return nil, errors.New(strconv.Quote(text) + ": the minimum is more than the maximum")
	}
	return r, nil
}
