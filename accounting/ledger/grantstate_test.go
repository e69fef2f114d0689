package ledger_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	. "starling/accounting"
)

func inState(c Allocate, state State) Allocate {
	c.State = state
	return c
}

func TestPromise4AGrantsStateChangesNoMoneyThatJobsHold(t *testing.T) {
	l, p := newLedger(t), Proposal("p")
	expect := func(allocated Decimal, state State) {
		t.Helper()
		assert.Equal(t, []any{allocated, state}, []any{l.budget(p).Allocated.Format("EUR"), l.budget(p).State})
		l.audit()
	}
	l.apply(allocate(t, 1, p, Hard, "10"))
	l.apply(inState(allocate(t, 2, p, Hard, "0"), Stopped))
	l.apply(placeFor(t, 1, "p", "3")) // by a site that hasn't heard of the stop
	l.apply(setTotal(t, 3, p, Hard, "12"))
	expect("12", Stopped)
	l.apply(inState(allocate(t, 4, p, Hard, "0"), Open))
	expect("12", "")

	l.refused(setTotal(t, 5, p, Hard, "0"), ErrFunds)
	l.refused(inState(setTotal(t, 5, p, Hard, "1"), Withdrawn), ErrInvalid)
	l.apply(inState(setTotal(t, 5, p, Hard, "0"), Withdrawn))
	expect("3", Withdrawn)
	l.refused(allocate(t, 6, p, Hard, "1"), ErrConflict) // the hold would come back on top of it
	l.apply(VoidHold{Hold: placeFor(t, 1, "p", "3").Hold, Time: noon})
	l.apply(inState(setTotal(t, 6, p, Hard, "0"), Withdrawn))
	l.apply(allocate(t, 7, p, Hard, "0"))
	expect("3", Withdrawn)
	l.apply(allocate(t, 8, p, Hard, "1"))
	expect("1", "")
}

func TestPromise13OnlyTheNewestLogHearsOfStates(t *testing.T) {
	table := tableOf(t, 1, map[OwnerID]string{"p": "0"})
	table.Rows[0].State = Withdrawn
	for _, c := range []Command{inState(allocate(t, 1, Proposal("p"), Hard, "0"), Stopped), table} {
		data, err := Encode(c)
		require.NoError(t, err)
		assert.Equal(t, StatesSince, VersionOf(data), TypeOf(c))
	}
}
