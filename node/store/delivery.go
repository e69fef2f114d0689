package store

import (
	"slices"

	"starling/accounting"
	"starling/federation/identity"
	"starling/scheduling"
)

// Delivery is the way of a session's results to where its request wants them. Its attempt has
// ended by then: it is charged, and its resources are free.
type Delivery struct {
	Since scheduling.Instant `json:"since"`
	// Files is how many there are, and Sent how many of them have been tried, in the order in which
	// they are sent.
	Files int `json:"files,omitzero"`
	Sent  int `json:"sent,omitzero"`
	// Refused are the places in that order of those that weren't taken, and Why says it of the first.
	Refused []int  `json:"refused,omitempty"`
	Why     string `json:"why,omitzero"`
	// Failures are those since a file arrived last. Nothing is sent before Next.
	Failures int                `json:"failures,omitzero"`
	Next     scheduling.Instant `json:"next,omitzero"`
	// Hold is set where the session had ended before: its results are sent again, and it stays as
	// it is. Again are the files that weren't taken then, and come before those from Sent on.
	Hold  identity.UUID `json:"hold,omitzero"`
	Again []int         `json:"again,omitempty"`
	// Trees says that links and empty directories have places too. Deliveries that older releases
	// have begun count files alone, in another order.
	Trees bool `json:"trees,omitzero"`
	// Lost are the entries that were left out for good, and Followed the links that were sent as files.
	Lost     Names `json:"lost,omitzero"`
	Followed Names `json:"followed,omitzero"`
	// Plain is a target that has got files without their modes and times.
	Plain string `json:"plain,omitzero"`
	// Failed says that a program has failed: what it wrote is sent, and the session fails all the same.
	Failed bool `json:"failed,omitzero"`
}

// Names counts things, and keeps the names of the first ones for a message.
type Names struct {
	Count int      `json:"count"`
	First []string `json:"first"`
}

// Add counts one more, and keeps its name if it is among the first so many.
func (n *Names) Add(name string, keep int) {
	if n.Count++; len(n.First) < keep {
		n.First = append(slices.Clip(n.First), name) // stored sessions share the array
	}
}

// Due reports whether the file at a place has yet to be sent.
func (d *Delivery) Due(place int) bool {
	_, again := slices.BinarySearch(d.Again, place)
	return again || place >= d.Sent
}

// Tried notes that the next files that were due have been sent, but for some that were refused.
func (d *Delivery) Tried(tried int, refused []int, why string) {
	again := min(len(d.Again), tried)
	d.Again = slices.Clone(d.Again[again:])
	d.Sent += tried - again
	if len(refused) > 0 && len(d.Refused) == 0 {
		d.Why = why
	}
	d.Refused = slices.Concat(d.Refused, refused)
	d.Failures = 0
}

// Missing is how many files have not arrived.
func (d *Delivery) Missing() int { return len(d.Refused) + len(d.Again) + d.Files - d.Sent }

// Resume begins to send what has not arrived, for a session that has ended.
func (d *Delivery) Resume(hold identity.UUID, now scheduling.Instant) *Delivery {
	return &Delivery{
		Since: now, Files: d.Files, Sent: d.Sent, Hold: hold,
		Trees: d.Trees, Lost: d.Lost, Followed: d.Followed, Plain: d.Plain, Failed: d.Failed,
		Again: slices.Sorted(slices.Values(slices.Concat(d.Refused, d.Again))),
	}
}

// Deliver brings a session that has run into the phase in which its results are sent.
func Deliver(s *Session, now scheduling.Instant) {
	s.Delivery = &Delivery{Since: now}
	Fire(s, EventStageOut, now)
}

// DeliverFailed begins to send what a failed program wrote, and reports whether that is wanted.
func DeliverFailed(s *Session, now scheduling.Instant) bool {
	if !s.SendsAlways || len(s.Attempt.Steps) == 0 {
		return false
	}
	Deliver(s, now)
	s.Delivery.Failed = true
	return true
}

// ResultsHold is a hold of nothing, by which other nodes know that the results of an execution
// are being sent, and whose they are: its charge has settled the hold of the execution itself.
func ResultsHold(execution identity.UUID) accounting.HoldID {
	return accounting.HoldID(execution.Second().String())
}
