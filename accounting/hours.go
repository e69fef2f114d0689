package accounting

import (
	"math/big"
	"slices"
	"strings"
)

// Committees allocate core-hours and GPU-hours. The ledger counts seconds.

// hourNames are the resources that people count in hours.
var hourNames = map[Resource]string{CoreSeconds: "core-hours", GPUSeconds: "GPU-hours"}

// HourName returns what a resource is called when it is counted in hours, or "" if it never is.
func HourName(name Resource, unit Unit) string {
	if unit != Seconds {
		return ""
	}
	return hourNames[name]
}

// hourWords are the spellings of "hours".
func hourWords() []string { return []string{"hours", "hour", "hrs", "h"} }

// IsBareHours reports whether a word means hours, and doesn't say of what.
func IsBareHours(word string) bool { return slices.Contains(hourWords(), strings.ToLower(word)) }

// ResourceOfHours returns the resource that a word such as "core-hours", "GPU hour" or "coreh" means, or "".
func ResourceOfHours(word string) Resource {
	word = strings.NewReplacer("-", "", "_", "", " ", "").Replace(strings.ToLower(word))
	for _, hours := range hourWords() {
		switch strings.TrimSuffix(word, hours) {
		case word:
		case "core", "cpu":
			return CoreSeconds
		case "gpu":
			return GPUSeconds
		}
	}
	return ""
}

// ReadHours turns an amount whose resource or unit is a word such as "core-hours" into seconds. It returns others as they are.
func ReadHours(q Quantity) (Quantity, error) {
	name := ResourceOfHours(string(q.Name))
	switch byUnit := ResourceOfHours(string(q.Unit)); {
	case byUnit != "" && (q.Name == "" || q.Name == Monetary || q.Name == byUnit || name == byUnit):
		q.Name, q.Unit = byUnit, "h"
	case byUnit != "" && (name != "" || hourNames[q.Name] != ""):
		return q, Invalid("amount", "%s are not counted in %s", q.Name, q.Unit)
	case name != "" && q.Unit == "":
		q.Name, q.Unit = name, "h"
	case name != "":
		q.Name = name
	default:
		return q, nil
	}
	return ConvertUnit(q, Seconds)
}

// Hours converts seconds, and rounds to six places.
func (d Decimal) Hours() Decimal {
	seconds, ok := new(big.Rat).SetString(string(d))
	if !ok {
		return d
	}
	text := strings.TrimRight(seconds.Quo(seconds, big.NewRat(3600, 1)).FloatString(6), "0")
	return Decimal(strings.TrimSuffix(text, "."))
}

// Plus adds two exact amounts of one unit. No amount is zero.
func (d Decimal) Plus(other Decimal) Decimal {
	sum := new(big.Rat)
	for _, term := range []Decimal{d, other} {
		if value, ok := new(big.Rat).SetString(string(term)); ok {
			sum.Add(sum, value)
		}
	}
	places, _ := sum.FloatPrec()
	return Decimal(sum.FloatString(places))
}

// Describe writes an amount of a budget with its unit, for people: "5 EUR", "2 core-hours".
func (id BudgetID) Describe(amount Total) string {
	if name := HourName(id.Resource, id.Unit); name != "" {
		return string(amount.Format(id.Unit).Hours()) + " " + name
	}
	return string(amount.Format(id.Unit)) + " " + string(id.Unit)
}
