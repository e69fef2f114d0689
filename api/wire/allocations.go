package wire

import "starling/accounting"

// AllocationTable is the body of POST /allocations/table. Each row states a total. What it leaves out stays as it is.
type AllocationTable struct {
	Rows   []accounting.AllocationRow `json:"rows"`
	Reason string                     `json:"reason"`
	DryRun bool                       `json:"dryRun,omitzero"`
	Labels []RowLabel                 `json:"labels,omitempty"`
}

// RowLabel has the labels that the owner of a row is to get. An empty one stays as it is.
type RowLabel struct {
	Row          int    `json:"row"` // from 0
	Title        string `json:"title,omitempty"`
	Investigator string `json:"investigator,omitempty"`
}

// Enrolment is the body of POST /owners: the client's part of an accounting.EnrolOwner.
type Enrolment struct {
	Owner        accounting.Owner `json:"owner"`
	Name         string           `json:"name,omitempty"`
	Parent       accounting.Owner `json:"parent,omitzero"`
	Investigator *string          `json:"investigator,omitzero"`
}

// AllocationChanges is its answer.
type AllocationChanges struct {
	Changes   []AllocationChange `json:"changes"`
	Unchanged int                `json:"unchanged"`
	// Labelled is how many owners get other labels.
	Labelled int `json:"labelled,omitzero"`
	// Applied is false for a dry run, and if nothing had to change.
	Applied     bool                  `json:"applied"`
	Unconfirmed []accounting.NodeName `json:"unconfirmed,omitempty"`
	Messages    []string              `json:"messages,omitempty"`
}

// AllocationChange is a row that differs from the record.
type AllocationChange struct {
	Row    int                       `json:"row"`              // from 0
	Before *accounting.AllocationRow `json:"before,omitempty"` // nil for a new allocation
	After  accounting.AllocationRow  `json:"after"`
	// Beside is the period of the owner's grant that stays, where a row without a period adds a second one.
	Beside accounting.Period `json:"beside,omitempty"`
}
