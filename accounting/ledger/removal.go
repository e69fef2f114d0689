package ledger

import (
	"bytes"
	"fmt"

	"starling/accounting"
)

// A closing that is signed goes through the attempts, the holds, the outcomes and the accounts, a part of them with each command.
// It leaves balances, budgets and the totals of statements as they are.

// rowsPerStep bounds the attempts, holds or accounts that one command looks at, and entriesPerStep the entries.
const (
	rowsPerStep    = 1000
	entriesPerStep = 20_000
)

func applyAdvanceClosing(c accounting.AdvanceClosing, s *state) (accounting.Result, error) {
	p, closing, err := s.openClosing(c.Period)
	switch {
	case err != nil || closing == nil:
		return accounting.Result{Duplicate: true}, err
	case closing.State == accounting.Signing: // a site that was waited for may have left
		err = s.checkSignatures(closing)
	case !allCounted(s.get(countedKey())): // only the totals will say what the lines did
		return applyCountLines(accounting.CountLines{}, s)
	default:
		err = s.removeSome(p, closing)
	}
	if err != nil {
		return accounting.Result{}, err
	}
	return accounting.Result{}, s.putClosing(p, closing)
}

func (s *state) removeSome(p periodRow, c *closingRow) (err error) {
	tag := c.Next[0]
	span := accounting.Prefix([]byte{tag})
	span.From = c.Next
	keys := s.firstKeys(span, rowsPerStep)
	budget := entriesPerStep
	for _, k := range keys {
		switch tag {
		case tagAttempt:
			budget, err = s.removeAttempt(k, p, c, budget)
		case tagHold:
			err = s.removeHold(k, c)
		case tagOutcome:
			err = s.removeOutcome(k, c)
		default:
			budget, err = s.removeEntries(k, c, budget)
		}
		if err != nil || budget <= 0 {
			c.Next = k
			return err
		}
	}
	switch {
	case len(keys) == rowsPerStep:
		c.Next = append(keys[len(keys)-1], 0)
	case tag == tagAttempt:
		c.Next = []byte{tagHold}
	case tag == tagHold && s.keepsOutcomes():
		c.Next = []byte{tagOutcome}
	case tag == tagHold || tag == tagOutcome:
		c.Next = []byte{tagAccountIndex}
	default:
		c.State, c.Next = accounting.Closed, nil
	}
	return nil
}

// removeAttempt deletes an attempt if the closing includes it, and takes what it had reported off the budget of rows.
func (s *state) removeAttempt(k []byte, p periodRow, c *closingRow, budget int) (left int, err error) {
	h, err := includedAttempt(s.get(k), c.Period, p)
	if h == nil || err != nil {
		return budget, err
	}
	if err := s.noteArchived(h); err != nil {
		return budget, err
	}
	ref := [16]byte(k[1:])
	for _, index := range [][]byte{
		{tagByTime}, sessionKey(tagBySession, h.Session), nameKey(tagByUser, string(h.Owners.User.ID)), nameKey(tagByProposal, string(h.Owners.Proposal.ID)),
	} {
		s.deleteIfThere(timedKey(index, h.Opened, ref))
	}
	for tag, count := range map[byte]uint64{tagUpdate: h.Rows, tagNote: uint64(h.NoteRows), tagAdjusted: h.AdjustmentRows} {
		for n := range count {
			s.delete(numberedKey(tag, ref, n+1))
		}
	}
	if h.Rows > 0 || h.NoteRows > 0 {
		s.deleteUpdateKeys(ref)
	}
	for _, k := range h.line().keys() {
		s.delete(k)
		if err := s.editTotals(k, func(t *totals) error { t.archived++; return nil }); err != nil {
			return budget, err
		}
	}
	s.deleteIfThere(disputeKey(h.HistoryRef)) // its notes have said the same
	s.delete(k)
	c.Removed++
	return budget - int(h.Rows), nil
}

func (s *state) deleteIfThere(k []byte) {
	if s.has(k) {
		s.delete(k)
	}
}

// deleteUpdateKeys deletes the keys by which an attempt's updates were known again.
func (s *state) deleteUpdateKeys(ref [16]byte) {
	prefix := key(tagUpdateKey, ref)
	for k := range s.under.Scan(accounting.Prefix(prefix)) {
		s.delete(k)
	}
	for _, k := range s.updateKeys[ref] {
		s.delete(k)
	}
}

// putUpdateKey remembers the key of an update.
func (s *state) putUpdateKey(k []byte) {
	if s.updateKeys == nil {
		s.updateKeys = map[[16]byte][][]byte{}
	}
	ref := [16]byte(k[1:])
	s.updateKeys[ref] = append(s.updateKeys[ref], k)
	s.put(k, present)
}

// archivedRow is what the archived attempts of one user on one path had in the ledger, for Audit. A resource is
// listed again where its sum would not fit.
type archivedRow struct {
	Owners   accounting.Owners     `json:"owners"`
	Period   accounting.Period     `json:"period"`
	Used     []accounting.Quantity `json:"used,omitempty"`
	Charged  []accounting.Quantity `json:"charged,omitempty"`
	Unbilled []accounting.Quantity `json:"unbilled,omitempty"`
}

func (r *archivedRow) key() []byte {
	o := r.Owners
	k := nameKey(tagArchived, string(o.User.ID), string(r.Period), string(o.TAG.ID), string(o.Programme.ID), string(o.Proposal.ID))
	if o.CountsMember {
		k = append(k, accounting.KindMember...)
	}
	return k
}

func (s *state) noteArchived(h *attemptHead) error {
	row := archivedRow{Period: h.Period}
	o := &row.Owners
	o.User.ID, o.TAG.ID, o.Programme.ID, o.Proposal.ID = h.Owners.User.ID, h.Owners.TAG.ID, h.Owners.Programme.ID, h.Owners.Proposal.ID
	o.CountsMember = h.Owners.CountsMember
	if _, err := readRow(s.get(row.key()), &row); err != nil {
		return err
	}
	line := h.lineRow()
	row.Used, row.Charged, row.Unbilled = summed(row.Used, line.Resources), summed(row.Charged, line.Charges), summed(row.Unbilled, line.Unbilled)
	return s.putJSON(row.key(), row)
}

func summed(sums, more []accounting.Quantity) []accounting.Quantity {
next:
	for _, q := range more {
		for i, sum := range sums {
			if total, err := sum.Amount.Add(q.Amount); err == nil && compareResources(sum, q) == 0 {
				sums[i].Amount = total
				continue next
			}
		}
		sums = append(sums, q)
	}
	return sums
}

// removeHold deletes a hold that was settled before the closing, unless its session still has attempts on record.
func (s *state) removeHold(k []byte, c *closingRow) error {
	row := s.get(k)
	if !bytes.Contains(row, []byte(c.Period)) {
		return nil
	}
	h, _, err := readHold(k, row)
	if err != nil || h.Period != c.Period || h.State == accounting.Pending || h.Settled > c.Began {
		return err
	}
	lines := holdLine(h).keys()
	for _, other := range s.sessionLines(sessionOfLine(lines[0])) {
		row, err := optionalRow[lineRow](s.get(other))
		if err != nil || !row.Placed || !row.Settled && !row.Voided {
			return err
		}
	}
	for _, line := range lines {
		s.delete(line)
	}
	s.delete(k)
	return nil
}

// removeEntries deletes an account's entries of before the closing, as many as the budget allows, and carries their
// sum forward. Allocations keep theirs.
func (s *state) removeEntries(index []byte, c *closingRow, budget int) (left int, err error) {
	head, err := accountAt(index)
	if err != nil || head.Period != c.Period || head.Side == accounting.Allocated || head.Side == accounting.Granted {
		return budget, err
	}
	id := head.id()
	carried, err := readCarried(s.get(key(tagCarried, id)))
	for ; err == nil && budget > 0; budget-- {
		k := numberedKey(tagEntry, id, carried.entries+1)
		value := s.get(k)
		if value == nil {
			break
		}
		at, amount, ok := entryAmount(value)
		if !ok {
			return budget, fmt.Errorf("%w: an entry of %d bytes", accounting.ErrCorrupt, len(value))
		}
		if at > c.Began {
			break
		}
		carried.entries++
		carried.total, err = carried.total.Add(amount)
		s.delete(k)
	}
	if carried.entries > 0 {
		s.put(key(tagCarried, id), carried.bytes())
	}
	return budget, err
}

// readCarried reads the sum and the number of an account's deleted entries.
func readCarried(value []byte) (balance, error) {
	if value == nil {
		return balance{}, nil
	}
	return readBalance(value)
}

func applyExpireAudit(c accounting.ExpireAudit, s *state) (accounting.Result, error) {
	for _, named := range c.Records {
		id, _ := accounting.UUIDBytes(named.ID)
		k := timedKey([]byte{tagTrail}, named.Time, id)
		r, err := optionalRow[accounting.AuditRecord](s.get(k))
		if err != nil {
			return accounting.Result{}, err
		}
		if r != nil && r.Node == c.Node {
			s.delete(k)
			s.delete(timedKey(nameKey(tagTrailByUser, string(r.User)), r.Time, id))
		}
	}
	return accounting.Result{}, nil
}
