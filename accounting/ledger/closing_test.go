package ledger_test

import (
	"iter"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	. "starling/accounting"
	"starling/accounting/accountingtest"
	"starling/accounting/ledger"
)

// evening is when periods are closed.
const evening = noon + 6*3_600_000

func begin(node NodeName) BeginClosing {
	return BeginClosing{Period: "2026B", Node: node, Time: evening}
}

func sign(node NodeName) SignClosing {
	return SignClosing{
		Period: "2026B", Began: evening, Seal: Seal{Attempts: 1, SHA256: strings.Repeat("a", 64)},
		Signature: Signature{Node: node, Time: evening, Certificate: []byte("c"), Value: []byte("v")},
	}
}

func (l *books) closing() Closing {
	list, err := ledger.Closings(l.tx, "2026B")
	require.NoError(l.t, err)
	require.NotEmpty(l.t, list)
	return list[len(list)-1]
}

func (l *books) advanceToTheEnd() {
	for l.closing().State == Removing {
		l.apply(AdvanceClosing{Period: "2026B"})
	}
}

func (l *books) toArchive() (refs []Ref) {
	page, rest, err := ledger.ClosingAttempts(l.tx, "2026B", "", MaxLimit)
	require.NoError(l.t, err)
	require.Empty(l.t, rest)
	for _, a := range page {
		refs = append(refs, a.HistoryRef)
	}
	return refs
}

// sums are all that a closing must leave as it is.
func (l *books) sums() (all []any) {
	for _, owner := range []Owner{User("ann"), User("bob"), Proposal("p")} {
		s, err := ledger.MakeStatement(l.tx, StatementFilter{Caller: Everyone(), Owner: owner, Period: "2026B"}, "", 1)
		require.NoError(l.t, err)
		all = append(all, s.Totals, s.Budgets)
	}
	accounts, _, err := ledger.Accounts(l.tx, AccountFilter{Caller: Everyone()}, "", MaxLimit)
	require.NoError(l.t, err)
	return append(all, accounts)
}

// anyCommand draws a command about one of a few sessions, in any order: many are refused.
func anyCommand(t *rapid.T, id int) Command {
	n := rapid.IntRange(1, 4).Draw(t, "attempt")
	of := (n + 1) / 2 // a session has two attempts, and two holds
	owners := []Owners{ownersOf("ann", "p"), ownersOf("bob", "")}[of-1]
	owners.CountsMember = n == 2 // so an archive has attempts of one user with and without
	held := []HoldID{hold(of), HoldID(uuid(1, 0)[:35] + string(rune('5'+of)))}[rapid.IntRange(0, 1).Draw(t, "hold")]
	amount := rapid.SampledFrom([]string{"0", "1.5", "7"}).Draw(t, "amount")
	switch rapid.IntRange(0, 8).Draw(t, "kind") {
	case 0:
		c := place(t, of, "", amount)
		c.Hold, c.Owners = held, owners
		return c
	case 1:
		return VoidHold{Hold: held, Time: noon + 5}
	case 2, 3:
		c := open(n, "")
		c.Session, c.Owners = session(of), owners
		return c
	case 4, 5:
		c := complete(t, n, amount)
		c.Estimate = euros(t, "2")
		if rapid.Bool().Draw(t, "last") {
			c.Hold = held
		}
		return c
	case 6:
		return updates(n, Update{Type: LogWritten, Text: "a line"})
	case 7:
		return correct(t, id, n, amount, amount)
	}
	return credit(t, id, n, EntryRefund, "1")
}

// Whenever running totals begin and a period is closed, all sums are those of a record that had neither, the ledger
// balances, and the rows don't depend on how commands are batched.
func TestPromise4ClosingAPeriodLeavesEverySumAsItWas(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		closed, plain := newLedger(t), newLedger(t)
		var log []Command
		take := func(c Command) error {
			log = append(log, c)
			_, err := ledger.Apply(closed.tx, c)
			require.True(t, err == nil || Refused(err), "%v", err)
			return err
		}
		steps := rapid.IntRange(1, 60).Draw(t, "steps")
		countAt, beginAt := rapid.IntRange(0, 70).Draw(t, "count at"), rapid.IntRange(0, steps-1).Draw(t, "begin at")
		var signed []Ref
		for step := range steps {
			if step == countAt {
				require.NoError(t, take(CountLines{}))
			}
			if step == beginAt {
				require.NoError(t, take(begin("a")))
				signed = closed.toArchive()
			}
			if c := anyCommand(t, step); take(c) == nil {
				plain.apply(c)
			}
			require.Equal(t, plain.sums(), closed.sums())
		}
		require.Equal(t, signed, closed.toArchive(), "what is signed doesn't change")
		require.NoError(t, take(sign("a")))
		for closed.closing().State != Closed {
			require.NoError(t, take(AdvanceClosing{Period: "2026B"}))
			require.Equal(t, plain.sums(), closed.sums())
			closed.audit()
		}
		require.EqualValues(t, len(signed), closed.closing().Removed)
		for n := 1; n <= 4; n++ {
			stays := ledger.HasAttempt(plain.tx, ref(n)) && !slices.Contains(signed, ref(n))
			require.Equal(t, stays, ledger.HasAttempt(closed.tx, ref(n)), "attempt %d", n)
		}

		replayed := accountingtest.NewMap()
		batch := ledger.NewBatch(replayed)
		for _, c := range log {
			_, _ = batch.Apply(c)
		}
		require.NoError(t, batch.Flush())
		require.Equal(t, closed.dump(), string(accountingtest.Dump(replayed)))
	})
}

func (l *books) run(n int, at NodeName) {
	held, opened, ended := place(l.t, n, "ann", "3"), open(n, "ann"), complete(l.t, n, "2")
	held.Node, opened.Node, ended.Hold = at, at, hold(n)
	l.apply(held)
	l.apply(opened)
	l.apply(updates(n, Update{Type: LogWritten, Text: "a line"}))
	l.apply(ended)
}

func rowsIn(view View) (n int) {
	for range view.Scan(Range{}) {
		n++
	}
	return n
}

func TestWhatAClosedPeriodLeavesDoesNotGrowWithItsAttempts(t *testing.T) {
	left := map[int]int{}
	for _, attempts := range []int{1, 2600} { // more than one step counts, and removes
		l := newLedger(t)
		batch := ledger.NewBatch(l.tx)
		for n := range attempts {
			ended := complete(t, n, "2")
			ended.Hold = hold(n)
			for _, c := range []Command{place(t, n, "ann", "3"), open(n, "ann"), updates(n, Update{Type: LogWritten, Text: "a line"}), ended} {
				_, err := batch.Apply(c)
				require.NoError(t, err)
			}
		}
		require.NoError(t, batch.Flush())
		before := l.sums()
		l.apply(begin("a"))
		l.apply(sign("a"))
		l.advanceToTheEnd()
		l.audit()
		assert.Equal(t, before, l.sums())
		assert.EqualValues(t, attempts, statement(t, l, User("ann"), "", 1).Archived)
		left[attempts] = rowsIn(l.tx)
	}
	assert.Equal(t, left[1], left[2600])
}

// counting counts the rows that are read.
type counting struct {
	View
	rows *int
}

func (c counting) Scan(r Range) iter.Seq2[[]byte, []byte] {
	return func(yield func(k, v []byte) bool) {
		for k, v := range c.View.Scan(r) {
			if *c.rows++; !yield(k, v) {
				return
			}
		}
	}
}

func TestAStatementReadsItsPageAndNoMore(t *testing.T) {
	l := newLedger(t)
	l.apply(CountLines{})
	for n := range 50 {
		l.run(n, "a")
	}
	read := 0
	s, err := ledger.MakeStatement(counting{l.tx, &read}, StatementFilter{Caller: Everyone(), Owner: User("ann"), Period: "2026B"}, "", 2)
	require.NoError(t, err)
	assert.Len(t, s.Sessions, 2)
	assert.Contains(t, s.Totals, StatementLine{Resource: Monetary, Unit: "EUR", Estimated: "150", Charged: "100"})
	assert.Less(t, read, 12)
}

func TestAnAttemptThatEndsAfterAClosingBeganGoesIntoTheNextPart(t *testing.T) {
	l := newLedger(t)
	l.run(1, "a")
	l.apply(open(2, "ann"))
	l.apply(begin("a"))
	l.refused(correct(t, 1, 1, "1", "1"), ErrConflict)
	l.apply(complete(t, 2, "5")) // by its times it ended long before: its site was cut off
	assert.Equal(t, []Ref{ref(1)}, l.toArchive())
	l.apply(sign("a"))
	l.refused(CancelClosing{Period: "2026B", Began: evening}, ErrConflict)
	l.advanceToTheEnd()
	l.apply(correct(t, 2, 2, "1", "1"))
	l.audit()

	l.apply(begin("a"))
	assert.Equal(t, 2, l.closing().Part)
	assert.Equal(t, []Ref{ref(2)}, l.toArchive())
	l.apply(CancelClosing{Period: "2026B", Began: evening})
	assert.Equal(t, 1, l.closing().Part)
	l.apply(correct(t, 3, 2, "2", "2"))
}

func TestPromise17NoSiteDeletesWhatAnotherHasEarned(t *testing.T) {
	l, all := newLedger(t), []NodeName{"a", "b", "c"}
	l.run(1, "a")
	l.run(2, "b")
	require.NoError(t, l.send("a", all, begin("a")))
	require.NoError(t, l.send("a", all, sign("a")))
	assert.ErrorIs(t, l.send("a", all, sign("b")), ErrForbidden)
	require.NoError(t, l.send("c", all, sign("c")))
	other := sign("b")
	other.Seal.Attempts++
	assert.ErrorContains(t, l.send("b", all, other), "their records differ")
	require.NoError(t, l.send("a", all, AdvanceClosing{Period: "2026B"}))
	assert.Equal(t, Signing, l.closing().State)
	assert.True(t, ledger.HasAttempt(l.tx, ref(2)))

	require.NoError(t, l.send("a", []NodeName{"a", "c"}, AdvanceClosing{Period: "2026B"}))
	assert.Equal(t, Removing, l.closing().State, "a site that has left isn't waited for")
}

func TestPromise17ASiteNeedsAWitnessToCloseItsOwnWork(t *testing.T) {
	l, all := newLedger(t), []NodeName{"a", "b"}
	l.run(1, "a")
	require.NoError(t, l.send("a", all, begin("a")))
	require.NoError(t, l.send("a", all, sign("a")))
	assert.Equal(t, Signing, l.closing().State)
	require.NoError(t, l.send("b", all, sign("b")))
	assert.Equal(t, Removing, l.closing().State)
}

func TestPromise17ASiteExpiresOnlyItsOwnAuditRecords(t *testing.T) {
	l, all := newLedger(t), []NodeName{"a", "b"}
	r := audited(1, "ann", func(r *AuditRecord) { r.Node = "b" })
	l.apply(RecordAudit{Records: []AuditRecord{r}})
	named := []AuditKey{{Time: r.Time, ID: string(r.ID)}}
	assert.ErrorIs(t, l.send("a", all, ExpireAudit{Node: "b", Records: named}), ErrForbidden)
	require.NoError(t, l.send("a", all, ExpireAudit{Node: "a", Records: named}))
	assert.Contains(t, l.dump(), string(r.ID))
	require.NoError(t, l.send("b", all, ExpireAudit{Node: "b", Records: named}))
	assert.NotContains(t, l.dump(), string(r.ID))
}

func TestAPeriodWithAnOpenDisputeIsNotClosed(t *testing.T) {
	l := newLedger(t)
	l.run(1, "a")
	remark := Remark{Reason: "too much", By: "ann", Time: noon + 70_000}
	l.apply(OpenDispute{Ref: ref(1), Remark: remark})
	l.refused(begin("a"), ErrConflict)
	l.apply(AnswerDispute{Ref: ref(1), Remark: remark})
	l.apply(begin("a"))
}
