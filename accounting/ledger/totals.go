package ledger

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"starling/accounting"
)

// Running totals make a statement cost what its page costs. Older releases keep none, so they begin with a command:
// each CountLines counts some more lines in the order of their keys, and the lines before that point are kept
// counted as they change.

// totals are the sums over all lines of one owner's period, those of archived attempts included.
type totals struct {
	tally
	archived uint64 // attempts whose lines were deleted
}

// countedKey holds the key before which all lines are counted.
func countedKey() []byte { return []byte{tagCounted} }

// LinesCounted reports whether all statements have running totals.
func LinesCounted(view accounting.View) bool { return allCounted(view.Get(countedKey())) }

func allCounted(before []byte) bool { return len(before) > 0 && before[0] > tagLine }

// sessionOfLine is the prefix of the lines of a line's session, and statementOfLine that of its statement's.
func sessionOfLine(k []byte) []byte   { return k[: len(k)-16 : len(k)-16] }
func statementOfLine(k []byte) []byte { return k[: len(k)-32 : len(k)-32] }

func totalsKey(statement []byte) []byte { return append([]byte{tagTotals}, statement[1:]...) }

// linesPerCount bounds the work of one CountLines.
const linesPerCount = 5000

func applyCountLines(_ accounting.CountLines, s *state) (accounting.Result, error) {
	span := accounting.Prefix([]byte{tagLine})
	if before := s.get(countedKey()); allCounted(before) {
		return accounting.Result{Duplicate: true}, nil
	} else if before != nil {
		span.From = before
	}
	keys := s.firstKeys(span, linesPerCount)
	end := span.To
	if len(keys) == linesPerCount {
		end = accounting.Prefix(sessionOfLine(keys[len(keys)-1])).To
	}
	var counted []byte
	for _, k := range keys {
		if bytes.Equal(sessionOfLine(k), counted) {
			continue
		}
		counted = sessionOfLine(k)
		if err := s.editTotals(k, func(t *totals) error { return s.countSession(t.tally, counted, 1) }); err != nil {
			return accounting.Result{}, err
		}
	}
	s.put(countedKey(), end)
	return accounting.Result{}, nil
}

// noteLine lets sessionLines find a line that this batch writes.
func (s *state) noteLine(k []byte) {
	if s.lines == nil {
		s.lines = map[string][][]byte{}
	}
	session := string(sessionOfLine(k))
	s.lines[session] = append(s.lines[session], k)
}

// writeLine writes a line, and keeps its statement's totals.
func (s *state) writeLine(k []byte, row lineRow) error {
	session := sessionOfLine(k)
	s.noteLine(k)
	if bytes.Compare(k, s.get(countedKey())) >= 0 {
		return s.putJSON(k, row)
	}
	return s.editTotals(k, func(t *totals) error {
		// Whether an attempt's estimate counts depends on the holds before it. Nearly always the session's
		// first line is one and stays one, and then no other line has to be read.
		first := append(session, make([]byte, 16)...)
		hold, err := optionalRow[lineRow](s.get(first))
		if err != nil {
			return err
		}
		count := func(sign accounting.Amount) error { return s.countSession(t.tally, session, sign) }
		if hold != nil && hold.holds() && (row.holds() || !bytes.Equal(k, first)) {
			count = func(sign accounting.Amount) error {
				row, err := optionalRow[lineRow](s.get(k))
				if row == nil || err != nil {
					return err
				}
				return t.count(*row, true, sign)
			}
		}
		if err := count(-1); err != nil {
			return err
		}
		if err := s.putJSON(k, row); err != nil {
			return err
		}
		return count(1)
	})
}

// holds reports whether it is the line of a hold whose estimate is its session's.
func (r *lineRow) holds() bool { return r.Placed && !r.Voided }

// sessionLines lists the keys of a session's lines, in order.
func (s *state) sessionLines(session []byte) [][]byte {
	keys := slices.Clone(s.lines[string(session)])
	for k := range s.under.Scan(accounting.Prefix(session)) {
		keys = append(keys, bytes.Clone(k))
	}
	slices.SortFunc(keys, bytes.Compare)
	return slices.DeleteFunc(slices.CompactFunc(keys, bytes.Equal), func(k []byte) bool { return !s.has(k) })
}

// countSession adds the lines of a session to a tally, or takes them off.
func (s *state) countSession(t tally, session []byte, sign accounting.Amount) error {
	hasHold := false
	for _, k := range s.sessionLines(session) {
		row, err := optionalRow[lineRow](s.get(k))
		if err != nil {
			return err
		}
		hasHold = hasHold || row.holds()
		if err := t.count(*row, hasHold, sign); err != nil {
			return err
		}
	}
	return nil
}

// editTotals changes the totals of a line's statement.
func (s *state) editTotals(line []byte, edit func(*totals) error) error {
	k := totalsKey(statementOfLine(line))
	t, err := readTotals(s.get(k))
	if err == nil {
		err = edit(&t)
	}
	if err == nil {
		s.put(k, t.bytes())
	}
	return err
}

// bytes is a fixed layout, since it is written with every line:
//
//	archived 8 · for each resource: name NUL unit NUL · for each column: count 8 · total 16
func (t totals) bytes() []byte {
	row := binary.BigEndian.AppendUint64(nil, t.archived)
	for _, q := range slices.SortedFunc(maps.Keys(t.tally), compareResources) {
		columns := t.tally[q].columns()
		if !slices.ContainsFunc(columns, (*column).counted) {
			continue
		}
		row = append(append(row, q.Name...), nul)
		row = append(append(row, q.Unit...), nul)
		for _, c := range columns {
			row = c.total.Append(binary.BigEndian.AppendUint64(row, uint64(c.count)))
		}
	}
	return row
}

func compareResources(a, b accounting.Quantity) int {
	return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Unit, b.Unit))
}

func readTotals(row []byte) (totals, error) {
	const columnBytes = 8 + accounting.TotalBytes
	t := totals{tally: make(tally)}
	if row == nil {
		return t, nil
	}
	if len(row) < 8 {
		return t, fmt.Errorf("%w: totals of %d bytes", accounting.ErrCorrupt, len(row))
	}
	t.archived, row = binary.BigEndian.Uint64(row), row[8:]
	for len(row) > 0 {
		name, rest, _ := bytes.Cut(row, []byte{nul})
		unit, rest, _ := bytes.Cut(rest, []byte{nul})
		for _, c := range t.of(accounting.Quantity{Name: accounting.Resource(name), Unit: accounting.Unit(unit)}).columns() {
			if len(rest) < columnBytes {
				return t, fmt.Errorf("%w: the totals of %.40q are cut short", accounting.ErrCorrupt, name)
			}
			c.count, c.total, rest = int64(binary.BigEndian.Uint64(rest)), accounting.ReadTotal(rest[8:]), rest[columnBytes:]
		}
		row = rest
	}
	return t, nil
}

// statementTotals returns the totals of the statement whose lines have a prefix: the running ones, or else it reads
// all lines.
func statementTotals(view accounting.View, statement []byte) (totals, error) {
	span := accounting.Prefix(statement)
	if bytes.Compare(span.To, view.Get(countedKey())) <= 0 {
		return readTotals(view.Get(totalsKey(statement)))
	}
	t := totals{tally: make(tally)}
	var session []byte
	hasHold := false
	for k, value := range view.Scan(span) {
		var row lineRow
		if _, err := readRow(value, &row); err != nil {
			return t, err
		}
		if !bytes.Equal(sessionOfLine(k), session) {
			session, hasHold = bytes.Clone(sessionOfLine(k)), false
		}
		hasHold = hasHold || row.holds()
		if err := t.count(row, hasHold, 1); err != nil {
			return t, err
		}
	}
	return t, nil
}

// firstKeys lists up to limit keys of a range, in order.
func (s *state) firstKeys(span accounting.Range, limit int) (keys [][]byte) {
	for k := range s.under.Scan(span) {
		if len(keys) == limit {
			break
		}
		_, staged := s.staged[string(k)]
		if _, committed := s.committed[string(k)]; !staged && !committed {
			keys = append(keys, bytes.Clone(k))
		}
	}
	for _, newer := range []map[string][]byte{s.committed, s.staged} {
		for k := range newer {
			if string(span.From) <= k && k < string(span.To) && s.has([]byte(k)) {
				keys = append(keys, []byte(k))
			}
		}
	}
	slices.SortFunc(keys, bytes.Compare)
	keys = slices.CompactFunc(keys, bytes.Equal)
	return keys[:min(limit, len(keys))]
}
