package accounting

import (
	"strconv"
	"time"

	"starling/federation/text"
)

// How people read a budget: round numbers, in the unit in which it was allocated.

// UnitName is the unit of a budget's rounded amounts: "EUR", "core-hours", "kWh of energy".
func (id BudgetID) UnitName() string {
	switch hours := HourName(id.Resource, id.Unit); {
	case hours != "":
		return hours
	case id.Resource == Monetary:
		return string(id.Unit)
	case id.Unit == "":
		return string(id.Resource)
	}
	return string(id.Unit) + " of " + string(id.Resource)
}

// Value returns an exact amount of the budget as a number of UnitName.
func (id BudgetID) Value(exact Decimal) float64 {
	value, _ := strconv.ParseFloat(string(exact), 64) // no amount is zero
	if HourName(id.Resource, id.Unit) != "" {
		return value / 3600
	}
	return value
}

// Round writes that number with about three digits: "412", "2,000", "0.12".
func (id BudgetID) Round(exact Decimal) string { return text.Grouped(id.Value(exact)) }

// LastDay returns the last day, in UTC, of a time that ends at an instant.
func LastDay(end Instant) time.Time { return (end - 1).Time().UTC().Truncate(24 * time.Hour) }

// Day writes a date, with its year unless that is plain from today's.
func Day(day, today time.Time) string {
	if day.Before(today.AddDate(0, -1, 0)) || day.After(today.AddDate(0, 6, 0)) {
		return day.UTC().Format("2 January 2006")
	}
	return day.UTC().Format("2 January")
}

// Called is how a sentence begins that is about an owner. name is the owner's, or a member's user's, if one is known.
func (o Owner) Called(name string) string {
	if proposal, user, isMember := o.SplitMember(); isMember {
		return Party{user, name}.Label() + " in " + string(proposal)
	}
	switch o.Kind {
	case KindProposal:
		return string(o.ID)
	case KindUser:
		return Party{o.ID, name}.Label()
	}
	return o.String()
}
