package ledger_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	. "starling/accounting"
	"starling/accounting/ledger"
)

func TestPromise4UsageThatMissedALimitCounts(t *testing.T) {
	tag := Owner{Kind: KindTAG, ID: "tag"}
	for name, tt := range map[string]struct {
		version          int
		owner            Owner
		set              Instant
		charged, overrun Decimal
	}{
		"the payer's limit":         {Version, Proposal("P-7"), noon, "10", "602.5"},
		"a limit above the payer":   {Version, tag, noon, "10", "602.5"},
		"accepted before the limit": {Version, Proposal("P-7"), noon + 1, "0", "0"},
		"beside older programs":     {5, Proposal("P-7"), noon, "0", "0"},
	} {
		l := newLedger(t)
		limit, accept, begin := allocate(t, 1, tt.owner, Hard, "1"), place(t, 1, "alice", "5"), open(1, "alice")
		limit.Amount, limit.Time = quantity(t, TotalTime, "10", "s"), tt.set
		accept.Owners, begin.Owners = ownersOf("alice", "P-7"), ownersOf("alice", "P-7")
		l.sendAll("a", EnrolOwner{Owner: Proposal("P-7"), Parent: tag, By: "olga", Time: noon}, limit, accept, begin)
		require.NoError(t, l.sendAt(tt.version, "a", threeSites, complete(t, 1, "4")))

		budgets, _, err := ledger.Budgets(l.tx, BudgetFilter{Caller: Everyone(), Limited: true}, "", 0)
		require.NoError(t, err)
		require.NoError(t, ledger.Explain(l.tx, budgets))
		assert.Equal(t, tt.charged, budgets[0].Charged.Format("s"), name)
		assert.Equal(t, tt.overrun, budgets[0].Overrun.Format("s"), name)
		l.audit()
	}
}

func TestPromise4AnOverrunOutlastsTheClosingOfItsPeriod(t *testing.T) {
	l, tag, attempt := newLedger(t), Owner{Kind: KindTAG, ID: "tag"}, open(1, "alice")
	attempt.Owners = ownersOf("alice", "P-7")
	for _, c := range []Command{allocate(t, 1, tag, Hard, "1"), attempt, complete(t, 1, "4"), CountLines{}, begin("a"), sign("a")} {
		l.apply(c)
	}
	l.advanceToTheEnd()
	_, err := ledger.History(l.tx, Everyone(), attempt.Ref)
	require.ErrorIs(t, err, ErrNotFound)
	budgets, _, err := ledger.Budgets(l.tx, BudgetFilter{Caller: Everyone(), Limited: true}, "", 0)
	require.NoError(t, err)
	require.NoError(t, ledger.Explain(l.tx, budgets))
	assert.Equal(t, Decimal("3"), budgets[0].Overrun.Format("EUR"))
}
