package accounting

import "fmt"

// A Limit says what an allocation means.
type Limit string

// The limits. A soft one may be overdrawn, and whoever does so is warned; a
// hard one is never passed (promise 4).
const (
	Unlimited Limit = "" // nothing was ever allocated
	Soft      Limit = "soft"
	Hard      Limit = "hard"
	// NoLimit is only in the order that removes a member's limit.
	NoLimit Limit = "none"
)

// A BudgetID names what one owner may be charged of one resource in one period.
type BudgetID struct {
	Owner    Owner    `json:"owner"`
	Period   Period   `json:"period"`
	Resource Resource `json:"resource"`
	Unit     Unit     `json:"unit,omitempty"`
}

// BudgetOf names the budget of a quantity; its amount says nothing.
func BudgetOf(owner Owner, period Period, q Quantity) BudgetID {
	return BudgetID{Owner: owner, Period: period, Resource: q.Name, Unit: q.Unit}
}

func (id BudgetID) String() string {
	return fmt.Sprintf("%s, %s of %s", id.Owner, id.Resource, id.Period)
}

// A Budget is what an owner and all beneath it are charged and hold, and what
// of it is allowed. Every owner on a payer's way up the tree has one, limit or
// no limit; for a payer it is what her accounts say, for those above her it is
// their sum.
type Budget struct {
	BudgetID
	Limit      Limit
	State      State
	Start, End Instant // of the period, as it was last allocated

	Allocated Total
	Charged   Total
	Held      Total // by pending holds
	Entrusted Total // to nodes, as allowances not spent yet

	// Overrun is what was due beyond a hard limit, and is unbilled; it is not part of the row.
	Overrun Total

	// Overdrafts say why a soft limit is below zero; they are not part of the row.
	Overdrafts []Overdraft

	// OwnerName and Investigator are for people to read; they are not part of the row.
	OwnerName, Investigator string

	// Unseen says that nobody has run a job under a member's id; it is not part of the row.
	Unseen bool

	// RunsOut is ledger.RunsOut, for a summary; it is not part of the row.
	RunsOut Instant

	// Days are ledger.Days, for a chart; they are not part of the row.
	Days []DayTotal

	// Use breaks the charges down, for the final report; it is not part of the row.
	Use *BudgetUse

	Pending bool // some of it is not on record yet
}

// DayTotal is what had been charged in all by the end of a day in UTC.
type DayTotal struct {
	Day     string  `json:"day"`
	Charged Decimal `json:"charged"`
}

// Left is what is neither charged, held nor entrusted to a node. Of a hard
// limit it is never below zero.
func (b Budget) Left() (left Total, err error) {
	left = b.Allocated
	for _, taken := range []Total{b.Charged, b.Held, b.Entrusted} {
		if left, err = left.Minus(taken); err != nil {
			return left, Overflow(b.BudgetID.String(), "its balance would not fit")
		}
	}
	return left, nil
}

// Contains reports whether a time is in the budget's period.
func (b Budget) Contains(at Instant) bool {
	return b.Limit != Unlimited && b.Start <= at && at < b.End
}

// Words says where a budget stands, for those who are refused.
func (b Budget) Words() string {
	if HourName(b.Resource, b.Unit) != "" {
		return fmt.Sprintf("of %s allocated, %s are charged, %s held and %s entrusted to nodes", b.Describe(b.Allocated),
			b.Charged.Format(b.Unit).Hours(), b.Held.Format(b.Unit).Hours(), b.Entrusted.Format(b.Unit).Hours())
	}
	return fmt.Sprintf("of %s %s allocated, %s are charged, %s held and %s entrusted to nodes",
		b.Allocated.Format(b.Unit), b.Unit, b.Charged.Format(b.Unit), b.Held.Format(b.Unit), b.Entrusted.Format(b.Unit))
}

// Refuse says what a hard limit leaves no room for.
func (b Budget) Refuse(asked Quantity) error {
	return &Refusal{Subject: b.BudgetID.String(), Kind: ErrFunds,
		Reason: fmt.Sprintf("%s; %s %s more would pass its hard limit", b.Words(), asked.Amount.Format(b.Unit), b.Unit)}
}

// Path lists the owners whose limits a session must pass: who pays, whoever she is part of, and the member who spends a
// proposal's money. A user's own limit doesn't bind then. A group is a single request, whose limit is what was offered for it.
func (o Owners) Path() []Owner {
	path := []Owner{o.Payer()}
	if o.Proposal.ID == "" {
		return path
	}
	for _, above := range []Owner{{KindProgramme, o.Programme.ID}, {KindTAG, o.TAG.ID}} {
		if above.ID != "" {
			path = append(path, above)
		}
	}
	if o.CountsMember {
		path = append(path, Member(o.Proposal.ID, o.User.ID))
	}
	return path
}
