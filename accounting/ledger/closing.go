package ledger

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"starling/accounting"
)

// periodRow is what every change of an attempt must know of its period's closings.
type periodRow struct {
	// Round counts the closings that were begun, cancelled ones too. An attempt notes the round in which it ends,
	// and belongs to the closings of later ones.
	Round int  `json:"round"`
	Part  int  `json:"part"`          // of the newest closing
	Open  bool `json:"open,omitzero"` // it isn't closed yet
}

// includes reports whether an attempt goes into the archive that is being made of its period.
func (p periodRow) includes(phase accounting.Phase, round int) bool {
	return p.Open && phase.Terminal() && round < p.Round
}

// closingRow is a closing, and the key at which its removal goes on.
type closingRow struct {
	accounting.Closing
	Next []byte `json:"next,omitempty"`
}

func periodKey(period accounting.Period) []byte { return nameKey(tagPeriod, string(period)) }

func closingKey(period accounting.Period, part int) []byte {
	return binary.BigEndian.AppendUint64(nameKey(tagClosing, string(period)), uint64(part))
}

func (s *state) period(period accounting.Period) (p periodRow, err error) {
	_, err = readRow(s.get(periodKey(period)), &p)
	return p, err
}

// openClosing returns the closing of a period that is under way, or nil.
func (s *state) openClosing(period accounting.Period) (periodRow, *closingRow, error) {
	p, err := s.period(period)
	if err != nil || !p.Open {
		return p, nil, err
	}
	c, err := optionalRow[closingRow](s.get(closingKey(period, p.Part)))
	return p, c, err
}

func (s *state) putClosing(p periodRow, c *closingRow) error {
	p.Open = c.State != accounting.Closed
	if err := s.putJSON(periodKey(c.Period), p); err != nil {
		return err
	}
	return s.putJSON(closingKey(c.Period, c.Part), c)
}

// mayChange refuses to change an attempt that sites may have signed.
func (s *state) mayChange(h *attemptHead) error {
	if !h.Phase.Terminal() {
		return nil
	}
	p, err := s.period(h.Period)
	if err == nil && p.includes(h.Phase, h.Round) {
		return accounting.Conflict("attempt "+string(h.HistoryRef), "period %s is being closed; until all sites have signed, an operator can undo that with: starling close %[1]s --cancel", h.Period)
	}
	return err
}

func applyBeginClosing(c accounting.BeginClosing, s *state) (accounting.Result, error) {
	p, open, err := s.openClosing(c.Period)
	if err != nil || open != nil {
		return accounting.Result{Duplicate: true}, err
	}
	if err := s.refuseDisputed(c.Period); err != nil {
		return accounting.Result{}, err
	}
	sites, err := s.providers(c.Period)
	if err != nil {
		return accounting.Result{}, err
	}
	p.Round, p.Part = p.Round+1, p.Part+1
	return accounting.Result{}, s.putClosing(p, &closingRow{Closing: accounting.Closing{
		Period: c.Period, Part: p.Part, State: accounting.Signing, Began: c.Time, Node: c.Node, Sites: sites,
	}})
}

// refuseDisputed keeps a site from escaping a dispute: an attempt that is being closed can't be corrected.
func (s *state) refuseDisputed(period accounting.Period) error {
	for _, k := range s.keys([]byte{tagDispute}) {
		d, err := optionalRow[accounting.Dispute](s.get(k))
		if err != nil {
			return err
		}
		if d.Answer != nil {
			continue
		}
		h, err := s.attempt(d.Ref)
		if err != nil {
			return err
		}
		if h.Period == period {
			return accounting.Conflict("period "+string(period), "attempt %s is disputed, and %s must answer first (starling disputes)", d.Ref, d.Node)
		}
	}
	return nil
}

// providers lists the sites that have provided or earned something in a period since its last closing.
func (s *state) providers(period accounting.Period) (sites []accounting.NodeName, err error) {
	for _, k := range s.keys(nameKey(tagAccountIndex, string(accounting.KindNode))) {
		head, err := accountAt(k)
		if err != nil {
			return nil, err
		}
		if head.Period != period || head.Side != accounting.Provided && head.Side != accounting.Income {
			continue
		}
		if id := head.id(); !bytes.Equal(s.get(key(tagBalance, id)), s.get(key(tagCarried, id))) {
			sites = append(sites, accounting.NodeName(head.Owner.ID))
		}
	}
	return slices.Compact(sites), nil
}

// accountAt reads the account that a key of the index names.
func accountAt(k []byte) (accountHead, error) {
	names := bytes.Split(k[1:], []byte{nul})
	if len(names) != 7 {
		return accountHead{}, fmt.Errorf("%w: an account's key of %d names", accounting.ErrCorrupt, len(names)-1)
	}
	id := budgetNamed(names)
	return accountHead{Owner: id.Owner, Period: id.Period, Resource: id.Resource, Unit: id.Unit, Side: accounting.Side(names[5])}, nil
}

// signing returns the closing that began at a time, if it still takes signatures.
func (s *state) signing(period accounting.Period, began accounting.Instant) (periodRow, *closingRow, error) {
	p, closing, err := s.openClosing(period)
	if err == nil && (closing == nil || closing.Began != began || closing.State != accounting.Signing) {
		err = accounting.Conflict("period "+string(period), "its closing of %s was cancelled, or has all its signatures", began)
	}
	return p, closing, err
}

func applySignClosing(c accounting.SignClosing, s *state) (accounting.Result, error) {
	p, closing, err := s.signing(c.Period, c.Began)
	switch {
	case err != nil:
		return accounting.Result{}, err
	case len(closing.Signatures) > 0 && closing.Seal != c.Seal:
		return accounting.Result{}, accounting.Conflict("period "+string(c.Period), "%s has %d attempts with the checksum %.16s, but %s has signed %d with %.16s: their records differ",
			c.Signature.Node, c.Seal.Attempts, c.Seal.SHA256, closing.Signatures[0].Node, closing.Seal.Attempts, closing.Seal.SHA256)
	case closing.SignedBy(c.Signature.Node):
		return accounting.Result{Duplicate: true}, nil
	}
	closing.Seal, closing.Signatures = c.Seal, append(closing.Signatures, c.Signature)
	if err := s.checkSignatures(closing); err != nil {
		return accounting.Result{}, err
	}
	return accounting.Result{}, s.putClosing(p, closing)
}

// checkSignatures lets the removal begin if nobody's signature is missing.
func (s *state) checkSignatures(c *closingRow) error {
	members, err := s.sites()
	if err != nil {
		return err
	}
	if sites, witness := c.Awaited(members); len(c.Signatures) > 0 && len(sites) == 0 && !witness {
		c.State, c.Next = accounting.Removing, []byte{tagAttempt}
	}
	return nil
}

func applyCancelClosing(c accounting.CancelClosing, s *state) (accounting.Result, error) {
	p, closing, err := s.signing(c.Period, c.Began)
	if err != nil {
		return accounting.Result{}, err
	}
	s.delete(closingKey(c.Period, closing.Part))
	p.Part, p.Open = p.Part-1, false
	return accounting.Result{}, s.putJSON(periodKey(c.Period), p)
}

// Closings lists those of a period in the order of their parts; with the empty period, those of all.
func Closings(view accounting.View, period accounting.Period) (list []accounting.Closing, err error) {
	prefix := []byte{tagClosing}
	if period != "" {
		prefix = nameKey(tagClosing, string(period))
	}
	for _, value := range view.Scan(accounting.Prefix(prefix)) {
		var c closingRow
		if _, err := readRow(value, &c); err != nil {
			return nil, err
		}
		list = append(list, c.Closing)
	}
	return list, nil
}

// ClosingAttempts lists the attempts that a period's open closing includes, in the order of their refs, and the
// cursor of the rest. Without an open closing it lists those that one would include.
func ClosingAttempts(view accounting.View, period accounting.Period, cursor accounting.Cursor, limit int) ([]accounting.ArchivedAttempt, accounting.Cursor, error) {
	p, err := (&state{under: view}).period(period)
	if err != nil {
		return nil, "", err
	}
	if !p.Open {
		p.Round, p.Open = p.Round+1, true
	}
	span, err := cursor.After(accounting.Prefix([]byte{tagAttempt}))
	if err != nil {
		return nil, "", err
	}
	return accounting.PageOf(view, span, limit, func(k []byte) (a accounting.ArchivedAttempt, wanted bool, err error) {
		h, err := includedAttempt(view.Get(k), period, p)
		if h == nil || err != nil {
			return a, false, err
		}
		a = accounting.ArchivedAttempt{HistoryEntry: h.HistoryEntry, Size: h.Size}
		ref := [16]byte(k[1:])
		if a.Updates, err = numberedRows[accounting.Update](view, tagUpdate, ref, h.Rows); err != nil {
			return a, false, err
		}
		if a.Notes, err = numberedRows[accounting.Note](view, tagNote, ref, uint64(h.NoteRows)); err != nil {
			return a, false, err
		}
		a.Adjustments, err = numberedRows[accounting.Adjustment](view, tagAdjusted, ref, h.AdjustmentRows)
		return a, true, err
	})
}

// includedAttempt decodes a head if the closing of a period includes it.
func includedAttempt(row []byte, period accounting.Period, p periodRow) (*attemptHead, error) {
	if !bytes.Contains(row, []byte(period)) { // spares decoding most attempts of other periods
		return nil, nil
	}
	h, err := optionalRow[attemptHead](row)
	if err != nil || h.Period != period || !p.includes(h.Phase, h.Round) {
		return nil, err
	}
	return h, nil
}

func numberedRows[T any](view accounting.View, tag byte, ref [16]byte, count uint64) (rows []T, err error) {
	if count == 0 {
		return nil, nil
	}
	for _, value := range view.Scan(accounting.Prefix(key(tag, ref))) {
		row, err := optionalRow[T](value)
		if err != nil {
			return nil, err
		}
		rows = append(rows, *row)
	}
	return rows, nil
}

// PeriodEnd is when the last allocation of a period ends, or its semester if that is later; 0 if nothing says so.
func PeriodEnd(view accounting.View, period accounting.Period) (end accounting.Instant, err error) {
	if _, until, known := period.Semester(); known {
		end = accounting.At(until)
	}
	for k, row := range view.Scan(accounting.Prefix([]byte{tagBudget})) {
		b, err := budgetAt(k, row)
		if err != nil {
			return 0, err
		}
		if b.Period == period {
			end = max(end, b.End)
		}
	}
	return end, nil
}
