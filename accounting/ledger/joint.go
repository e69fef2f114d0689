package ledger

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"starling/accounting"
)

// An order about what a removed site has earned or granted is a joint one. The first site approves its description as a
// motion. The second sends the order itself, which uses that approval up.

// Unapproved is the refusal of a joint order that no other site has approved.
type Unapproved struct {
	Removed accounting.NodeName
	Motion  accounting.Motion
}

func (u *Unapproved) Error() string { return u.Unwrap().Error() }

func (u *Unapproved) Unwrap() error {
	return accounting.Forbidden("order", "%s has left the federation, so it takes two sites", u.Removed)
}

// useApproval deletes another member's approval of a joint order, or refuses the order.
func (s *state) useApproval(order accounting.Command, removed accounting.NodeName, members []accounting.NodeName) error {
	text, at := describeOrder(order)
	motion := accounting.Motion{Order: text}
	approved := !slices.ContainsFunc(members, func(m accounting.NodeName) bool { return m != s.origin.Sender })
	for _, k := range s.keys(approvalsOf(motion)) {
		a, err := optionalRow[accounting.Approve](s.get(k))
		if err != nil {
			return err
		}
		approved = approved || a.Node != s.origin.Sender && slices.Contains(members, a.Node) && at-a.Time <= accounting.ApprovalLifetime
		s.delete(k) // undone if the order is refused
	}
	if !approved {
		return &Unapproved{Removed: removed, Motion: motion}
	}
	return nil
}

// describeOrder says all that two sites must agree on, and when the order was given. Nodes compare the text, so it must
// not change within a version of the commands.
func describeOrder(order accounting.Command) (string, accounting.Instant) {
	switch c := order.(type) {
	case accounting.AllocateTable:
		rows, _ := accounting.EncodeJSON(c.Rows) // they are valid
		return fmt.Sprintf("allocate a table of %d rows, with the SHA-256 %x", len(c.Rows), sha256.Sum256(rows)), c.Time
	case accounting.Allocate:
		if c.State != "" {
			return fmt.Sprintf("make the allocation of %s for %s (%s to %s) %s, with %s and the limit %q (a total: %t)",
				c.Owner, c.Period, c.Start, c.End, c.State, describeAmounts(c.Amount), c.Limit, c.Total), c.Time
		}
		if c.Total {
			return fmt.Sprintf("set the allocation of %s for %s (%s to %s) to %s, with the limit %q",
				c.Owner, c.Period, c.Start, c.End, describeAmounts(c.Amount), c.Limit), c.Time
		}
		return fmt.Sprintf("allocate %s to %s for %s (%s to %s), as a %s limit", describeAmounts(c.Amount), c.Owner, c.Period, c.Start, c.End, c.Limit), c.Time
	case accounting.EnrolOwner:
		if c.Investigator != nil { // an erasure wouldn't find the name here
			return fmt.Sprintf("enrol %s as %q in %q, with the investigator of SHA-256 %x", c.Owner, c.Name, c.Parent, sha256.Sum256([]byte(*c.Investigator))), c.Time
		}
		if c.Parent.IsZero() {
			return fmt.Sprintf("enrol %s as %q, without a parent", c.Owner, c.Name), c.Time
		}
		return fmt.Sprintf("enrol %s as %q in %s", c.Owner, c.Name, c.Parent), c.Time
	case accounting.Correct:
		return fmt.Sprintf("correct attempt %s to %s, charged as %s", c.Ref, describeAmounts(c.Resources...), describeAmounts(c.Charges...)), c.Time
	case accounting.Credit:
		return fmt.Sprintf("%s %s of attempt %s", c.Kind, describeAmounts(c.Amounts...), c.Ref), c.Time
	case accounting.AnswerDispute:
		return fmt.Sprintf("answer the dispute of attempt %s", c.Ref), c.Time
	}
	return "", 0
}

func describeAmounts(amounts ...accounting.Quantity) string {
	if len(amounts) == 0 {
		return "nothing"
	}
	var list []string
	for _, q := range amounts {
		list = append(list, fmt.Sprintf("%s %s (%s)", q.Amount.Format(q.Unit), q.Unit, q.Name))
	}
	slices.Sort(list)
	return strings.Join(list, ", ")
}

// jointOrders deletes the approvals of orders about the user.
func (r renamer) jointOrders() error {
	for _, k := range r.keysMentioning(tagApproval, r.user) {
		a, err := optionalRow[accounting.Approve](r.get(k))
		if err != nil {
			return err
		}
		isHerLimit := strings.Contains(a.Motion.Order, " member:") && strings.Contains(a.Motion.Order, "/"+string(r.user)+" ")
		if isHerLimit || strings.Contains(a.Motion.Order, " "+accounting.User(r.user).String()+" ") {
			r.delete(k)
		}
	}
	return nil
}
