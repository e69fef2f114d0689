package ledger

import "starling/accounting"

// A line is where one attempt, or one session's hold, stands in the statements
// of its payer and of its user. The lines of a session are neighbours.
type line struct {
	owners  accounting.Owners
	period  accounting.Period
	session accounting.SessionID
	ref     accounting.Ref // empty for the session's own hold
}

// lineRow is the line's part of a statement.
type lineRow struct {
	User      accounting.OwnerID    `json:"user"`
	Phase     accounting.Phase      `json:"phase,omitempty"`
	Ended     accounting.Instant    `json:"ended,omitzero"`
	Estimate  []accounting.Quantity `json:"estimate,omitempty"`
	Resources []accounting.Quantity `json:"resources,omitempty"`
	Charges   []accounting.Quantity `json:"charges,omitempty"` // on the payer's account
	Unbilled  []accounting.Quantity `json:"unbilled,omitempty"`
	adjustments

	Placed  bool `json:"placed,omitzero"`  // the line of a hold
	Settled bool `json:"settled,omitzero"` // that holds no more
	Voided  bool `json:"voided,omitzero"`
}

// putLine writes a line into the payer's statement, and into the user's where
// that is another.
func (s *state) putLine(l line, row lineRow) error {
	row.User = l.owners.User.ID
	for _, k := range l.keys() {
		if err := s.writeLine(k, row); err != nil {
			return err
		}
	}
	return nil
}

// keys are the line's in the payer's statement, and in the user's where that is another.
func (l line) keys() [][]byte {
	keys := [][]byte{l.key(l.owners.Payer())}
	if user := accounting.User(l.owners.User.ID); user != l.owners.Payer() {
		keys = append(keys, l.key(user))
	}
	return keys
}

func (l line) key(owner accounting.Owner) []byte {
	session, _ := accounting.UUIDBytes(string(l.session))
	ref, _ := accounting.UUIDBytes(string(l.ref)) // all zero, and so first, for a hold
	return append(append(l.prefix(owner), session[:]...), ref[:]...)
}

// prefix is that of all lines of the owner's period.
func (l line) prefix(owner accounting.Owner) []byte {
	return nameKey(tagLine, string(owner.Kind), string(owner.ID), string(l.period))
}

// adjustments are what each kind of adjustment changed of what an attempt owes:
// corrections either way, the others downwards, as amounts above zero.
type adjustments struct {
	Corrected  []accounting.Quantity `json:"corrected,omitempty"`
	Discounted []accounting.Quantity `json:"discounted,omitempty"`
	Refunded   []accounting.Quantity `json:"refunded,omitempty"`
}

// add counts what one adjustment changed.
func (a *adjustments) add(kind accounting.EntryKind, changes []accounting.Quantity) error {
	list, sign := &a.Corrected, accounting.Amount(1)
	switch kind {
	case accounting.EntryDiscount:
		list, sign = &a.Discounted, -1
	case accounting.EntryRefund:
		list, sign = &a.Refunded, -1
	}
	for _, q := range changes {
		q.Amount *= sign
		if err := addTo(list, q); err != nil {
			return err
		}
	}
	return nil
}

// addTo adds a quantity to that of the same resource in a list.
func addTo(list *[]accounting.Quantity, q accounting.Quantity) (err error) {
	for i := range *list {
		if old := &(*list)[i]; old.Name == q.Name && old.Unit == q.Unit {
			old.Amount, err = old.Amount.Add(q.Amount)
			return err
		}
	}
	*list = append(*list, q)
	return nil
}
