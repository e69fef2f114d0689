package ledger

import (
	"cmp"
	"fmt"
	"slices"

	"starling/accounting"
)

// MakeStatement draws up a statement, with at most limit sessions from the
// cursor on. A user's statement has all of her sessions, whoever paid. Somebody
// else's is ErrNotFound; one with nothing in it is empty, unless nothing is
// known of the period either: then its name is probably a mistake (ErrInvalid).
func MakeStatement(view accounting.View, filter accounting.StatementFilter, cursor accounting.Cursor, limit int) (accounting.Statement, error) {
	if !filter.Caller.SeesAccount(filter.Owner) {
		return accounting.Statement{}, accounting.NotFound("statement of " + filter.Owner.String())
	}
	if err := filter.Period.ValidateOf("statement"); err != nil {
		return accounting.Statement{}, err
	}
	span := accounting.Prefix(line{period: filter.Period}.prefix(filter.Owner))
	page, err := cursor.After(span)
	if err != nil {
		return accounting.Statement{}, err
	}
	statement := accounting.Statement{Owner: filter.Owner, Period: filter.Period}
	if known, err := FindOwner(view, filter.Owner); err == nil {
		statement.Name = known.Name
	}
	if statement.Sessions, statement.Next, err = statementPage(view, span, page.From, accounting.PageLimit(limit)); err != nil {
		return accounting.Statement{}, fmt.Errorf("statement of %s: %w", filter.Owner, err)
	}
	totals, err := statementTotals(view, span.From)
	if err != nil {
		return accounting.Statement{}, fmt.Errorf("statement of %s: %w", filter.Owner, err)
	}
	statement.Archived = totals.archived
	if statement.Totals, err = totals.lines(); err != nil {
		return accounting.Statement{}, err
	}
	if statement.Budgets, err = statementBudgets(view, filter); err != nil {
		return accounting.Statement{}, err
	}
	if _, _, known := filter.Period.Semester(); !known && len(statement.Totals)+len(statement.Budgets) == 0 {
		return accounting.Statement{}, accounting.Invalid("statement", "nothing is known of a period %q; semesters are written like 2026A (from February) and 2026B (from August)", string(filter.Period))
	}
	return statement, nil
}

// PresentPeriod is the period of a statement that names none: today's semester, unless only another period has a grant
// in force. A user keeps a semester that has jobs, since her proposals may have paid for them.
func PresentPeriod(view accounting.View, filter accounting.StatementFilter, now accounting.Instant) (accounting.Period, error) {
	semester := accounting.PeriodAt(now.Time())
	grants, _, err := Budgets(view, accounting.BudgetFilter{Caller: filter.Caller, Owner: filter.Owner, Limited: true}, "", accounting.MaxLimit)
	grants = slices.DeleteFunc(grants, func(b accounting.Budget) bool { return !b.Contains(now) })
	if len(grants) == 0 || slices.ContainsFunc(grants, func(b accounting.Budget) bool { return b.Period == semester }) {
		return semester, err
	}
	if filter.Owner.Kind == accounting.KindUser {
		used, err := statementTotals(view, line{period: semester}.prefix(filter.Owner))
		if err != nil || len(used.tally) > 0 {
			return semester, err
		}
	}
	return slices.MaxFunc(grants, func(a, b accounting.Budget) int { return cmp.Compare(a.Start, b.Start) }).Period, nil
}

// statementBudgets are those of the period that a statement shows.
func statementBudgets(view accounting.View, filter accounting.StatementFilter) ([]accounting.Budget, error) {
	payer := filter.Owner.Kind == accounting.KindUser || filter.Owner.Kind == accounting.KindProposal
	budgets, _, err := Budgets(view, accounting.BudgetFilter{
		Caller: filter.Caller, Owner: filter.Owner, Period: filter.Period, Limited: payer,
	}, "", accounting.MaxLimit)
	if err != nil {
		return nil, err
	}
	return budgets, Explain(view, budgets)
}

// statementPage lists the sessions of a statement whose last line is at or behind a key, and the cursor of the rest.
func statementPage(view accounting.View, span accounting.Range, from []byte, limit int) ([]accounting.SessionStatement, accounting.Cursor, error) {
	draft := drafter{view: view, from: from, limit: limit, session: make(tally)}
	span.From = from[:min(len(from), len(span.From)+16)] // the first line of its session
	for k, value := range view.Scan(span) {
		var row lineRow
		if _, err := readRow(value, &row); err != nil {
			return nil, "", err
		}
		if err := draft.add(k, row); err != nil || draft.next != "" {
			return draft.sessions, draft.next, err
		}
		draft.open.Pending = draft.open.Pending || accounting.IsPending(view, k)
	}
	err := draft.close()
	return draft.sessions, draft.next, err
}

// drafter folds the lines of a period, in which a session's are neighbours,
// its hold first.
type drafter struct {
	view     accounting.View
	from     []byte // where the page begins
	limit    int
	sessions []accounting.SessionStatement
	next     accounting.Cursor // set when the page is full, and there is more

	open    accounting.SessionStatement
	id      [16]byte // the open session's
	last    []byte   // key of the open session's last line
	session tally
	hasHold bool
	pageEnd accounting.Cursor
}

func (d *drafter) add(k []byte, row lineRow) error {
	if id := [16]byte(k[len(k)-32:]); id != d.id || d.open.Session == "" {
		if err := d.close(); err != nil {
			return err
		}
		d.open = accounting.SessionStatement{Session: accounting.SessionID(accounting.FormatUUID(id[:])), User: row.User}
		d.id, d.hasHold = id, false
		clear(d.session)
	}
	if row.Placed {
		d.hasHold = d.hasHold || !row.Voided
	} else {
		d.open.Attempts++
		d.open.Phase, d.open.Ended = row.Phase, row.Ended
	}
	d.last = append(d.last[:0], k...)
	return d.session.count(row, d.hasHold, 1)
}

// close puts the open session on the page, if it belongs there.
func (d *drafter) close() error {
	if d.open.Session == "" || string(d.last) < string(d.from) {
		return nil
	}
	if d.open.Attempts == 0 && len(d.session) == 0 {
		return nil // voided before anything happened
	}
	if len(d.sessions) == d.limit {
		d.next = d.pageEnd
		return nil
	}
	lines, err := d.session.lines()
	if err != nil {
		return err
	}
	d.open.Lines = lines
	if d.open.Attempts > 0 { // the last line is then that of one
		newest, err := readAttempt(d.view, [16]byte(d.last[len(d.last)-16:]))
		if err != nil {
			return err
		}
		if newest != nil {
			d.open.Name = newest.Name
		}
	}
	d.sessions = append(d.sessions, d.open)
	d.pageEnd = accounting.CursorAt(d.last)
	return nil
}
