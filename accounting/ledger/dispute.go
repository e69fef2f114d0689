package ledger

import (
	"errors"
	"fmt"

	"starling/accounting"
)

func disputeKey(ref accounting.Ref) []byte {
	raw, _ := accounting.UUIDBytes(string(ref))
	return key(tagDispute, raw)
}

func applyOpenDispute(c accounting.OpenDispute, s *state) (accounting.Result, error) {
	subject := "attempt " + string(c.Ref)
	h, err := s.attempt(c.Ref)
	if err != nil {
		return accounting.Result{}, err
	}
	earlier, err := optionalRow[accounting.Dispute](s.get(disputeKey(c.Ref)))
	switch {
	case err != nil:
		return accounting.Result{}, err
	case earlier != nil && earlier.Answer == nil && earlier.Opened.By == c.By && earlier.Opened.Reason == c.Reason:
		return accounting.Result{Duplicate: true}, nil
	case earlier != nil && earlier.Answer == nil:
		return accounting.Result{}, accounting.Conflict(subject, "it is disputed since %s, and %s hasn't answered yet", earlier.Opened.Time, h.Node)
	case len(h.Billed()) == 0:
		return accounting.Result{}, accounting.Conflict(subject, "nothing is charged for it")
	}
	d := accounting.Dispute{Ref: c.Ref, Node: h.Node, Payer: h.Owners.Payer(), User: h.Owners.User.ID, Charged: h.Billed(), Opened: c.Remark}
	if err := s.putJSON(disputeKey(c.Ref), d); err != nil {
		return accounting.Result{}, err
	}
	return accounting.Result{}, s.noteRemark(h, "disputed", c.Remark)
}

func applyAnswerDispute(c accounting.AnswerDispute, s *state) (accounting.Result, error) {
	open, err := s.closeDispute(c.Ref, c.Remark)
	if err != nil {
		return accounting.Result{}, err
	}
	if !open {
		return accounting.Result{}, accounting.Conflict("attempt "+string(c.Ref), "it has no open dispute")
	}
	h, err := s.attempt(c.Ref)
	if errors.Is(err, accounting.ErrNotFound) { // its period was closed meanwhile
		return accounting.Result{}, nil
	}
	if err != nil {
		return accounting.Result{}, err
	}
	return accounting.Result{}, s.noteRemark(h, "dispute answered", c.Remark)
}

// disputedSite returns the site that ran a disputed attempt, which may be archived by now.
func (s *state) disputedSite(ref accounting.Ref) (accounting.NodeName, error) {
	d, err := optionalRow[accounting.Dispute](s.get(disputeKey(ref)))
	if err != nil {
		return "", err
	}
	if d == nil {
		return s.siteOf(ref)
	}
	return d.Node, nil
}

// closeDispute answers an attempt's dispute, and reports whether one was open.
func (s *state) closeDispute(ref accounting.Ref, answer accounting.Remark) (open bool, err error) {
	d, err := optionalRow[accounting.Dispute](s.get(disputeKey(ref)))
	if err != nil || d == nil || d.Answer != nil {
		return false, err
	}
	d.Answer = &answer
	return true, s.putJSON(disputeKey(ref), d)
}

// noteRemark keeps a remark in the attempt's history, since a later dispute replaces the row.
func (s *state) noteRemark(h *attemptHead, what string, r accounting.Remark) error {
	if _, err := s.note(h, nil, accounting.Note{Time: r.Time, Text: fmt.Sprintf("%s: %s", what, r.Reason)}); err != nil {
		return err
	}
	return s.putAttempt(h)
}

// FindDispute returns the latest dispute of an attempt, or nil. It is for the node itself.
func FindDispute(view accounting.View, ref accounting.Ref) (*accounting.Dispute, error) {
	return optionalRow[accounting.Dispute](view.Get(disputeKey(ref)))
}

// Disputes lists the disputes that a caller may see, of the newest attempts first, and the cursor of the rest.
func Disputes(view accounting.View, caller accounting.Caller, answered bool, cursor accounting.Cursor, limit int) ([]accounting.Dispute, accounting.Cursor, error) {
	span := accounting.Prefix([]byte{tagDispute})
	span.Reverse = true
	span, err := cursor.After(span)
	if err != nil {
		return nil, "", err
	}
	return accounting.PageOf(view, span, limit, func(k []byte) (d accounting.Dispute, wanted bool, err error) {
		_, err = readRow(view.Get(k), &d)
		return d, caller.SeesDispute(d) && (answered || d.Answer == nil), err
	})
}
