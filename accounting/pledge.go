package accounting

import (
	"math"
	"slices"
	"time"
)

// pledgesSince is the version of commands that has pledges, and from which on the ledger keeps usage totals.
const pledgesSince = 5

// KeepsUsageTotals reports whether every program that can apply a command also keeps usage totals.
func KeepsUsageTotals(c Command) bool { return ours.versionOf(c) >= pledgesSince }

// Storage is what a site pledges beside CoreSeconds and GPUSeconds: bytes, throughout the period.
const Storage Resource = "storage"

// A Pledge is what a site promises to deliver in a calendar period. As a command, it replaces the
// amounts that it names of the site's pledge for that period; 0 withdraws one.
type Pledge struct {
	Node    NodeName   `json:"node"`
	Period  Period     `json:"period"`
	Amounts []Quantity `json:"amounts"`
	// Speed is the GFLOP/s of one of the site's cores; 0 if it states none.
	Speed float64 `json:"speed,omitzero"`
	Time  Instant `json:"time"`
}

func (Pledge) commandType() string { return "pledge" }

// PledgeUnit is the unit in which a resource is pledged; "" if it can't be.
func PledgeUnit(name Resource) Unit {
	switch name {
	case CoreSeconds, GPUSeconds:
		return "h" // an Amount of seconds would end at 2.5 billion hours
	case Storage:
		return Bytes
	}
	return ""
}

// Validate is described at Command.
func (c Pledge) Validate() error {
	subject := "pledge of " + Clip(string(c.Node))
	for i, q := range c.Amounts {
		if unit := PledgeUnit(q.Name); unit == "" || q.Unit != unit {
			return Invalid(subject, "%.40q in %.40q can't be pledged: only core-seconds, gpu-seconds and storage can", string(q.Name), string(q.Unit))
		}
		if slices.ContainsFunc(c.Amounts[:i], func(o Quantity) bool { return o.Name == q.Name }) {
			return Invalid(subject, "%s is named twice", q.Name)
		}
	}
	_, _, err := c.Period.Dates()
	return firstOf(
		err,
		validateName(subject, "node", string(c.Node), maxShort),
		check(len(c.Amounts) > 0, subject, "it names no amount"),
		validateQuantities(subject, "amounts", c.Amounts),
		check(c.Speed >= 0 && !math.IsInf(c.Speed, 0), subject, "the speed is no number of GFLOP/s"),
		validateTime(subject, "time", c.Time),
	)
}

// Dates returns the start and end of a calendar period: a semester (2026B), a year (2026) or a month (2026-12).
func (p Period) Dates() (start, end time.Time, err error) {
	start, end, known := p.Semester()
	if year, err := time.Parse("2006", string(p)); err == nil {
		start, end, known = year, year.AddDate(1, 0, 0), true
	}
	if month, err := time.Parse(MonthLayout, string(p)); err == nil {
		start, end, known = month, month.AddDate(0, 1, 0), true
	}
	if !known || start.Year() < 1970 || end.Year() > 9999 {
		return start, end, Invalid("period", "%.40q is not a semester (2026B), a year (2026) or a month (2026-12)", string(p))
	}
	return start, end, nil
}

// MonthLayout writes a month so that names sort by time.
const MonthLayout = "2006-01"
