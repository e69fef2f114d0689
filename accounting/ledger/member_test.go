package ledger_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	. "starling/accounting"
	"starling/accounting/ledger"
)

func asMember(user, proposal OwnerID) Owners {
	o := ownersOf(user, proposal)
	o.CountsMember = true
	return o
}

func placeAs(t *testing.T, n int, o Owners, amount string) PlaceHold {
	return paid(place(t, n, "", amount), func(c *PlaceHold) { c.Owners = o })
}

func setTotal(t require.TestingT, n int, owner Owner, limit Limit, amount string) Allocate {
	return paid(allocate(t, n, owner, limit, amount), func(c *Allocate) { c.Total = true })
}

func tableOf(t *testing.T, n int, totals map[OwnerID]string) AllocateTable {
	c := AllocateTable{ID: adjustment(n), Node: "a", Reason: "the committee says so", By: "oscar", Time: noon}
	for proposal, total := range totals {
		one := allocate(t, n, Proposal(proposal), Hard, total)
		c.Rows = append(c.Rows, AllocationRow{Owner: one.Owner, Period: one.Period, Start: one.Start, End: one.End, Limit: Hard, Amount: one.Amount})
	}
	return c
}

func TestAMembersOwnerReadsBackWhateverItsNames(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		name := rapid.StringMatching(`[a/%2F:é ]{1,6}`)
		proposal, user := OwnerID(name.Draw(t, "proposal")), OwnerID(name.Draw(t, "user"))
		var read Owner
		require.NoError(t, read.UnmarshalText([]byte(Member(proposal, user).String())))
		gotProposal, gotUser, _ := read.SplitMember()
		assert.Equal(t, []OwnerID{proposal, user}, []OwnerID{gotProposal, gotUser})
	})
}

func TestPromise29AMembersLimitBindsHerAlone(t *testing.T) {
	l, ben := newLedger(t), Member("p", "ben")
	l.refused(setTotal(t, 1, ben, Hard, "4"), ErrConflict) // there is nothing to give a part of
	l.apply(allocate(t, 2, Proposal("p"), Hard, "10"))
	l.apply(placeAs(t, 1, asMember("ben", "p"), "3"))
	l.refused(setTotal(t, 3, ben, Hard, "2"), ErrFunds)
	l.refused(setTotal(t, 3, ben, Hard, "11"), ErrConflict)
	l.refused(setTotal(t, 3, ben, Soft, "4"), ErrInvalid)
	l.apply(setTotal(t, 3, ben, Hard, "4"))
	l.apply(setTotal(t, 4, ben, Hard, "4"))

	l.refused(placeAs(t, 2, asMember("ben", "p"), "2"), ErrFunds)
	l.apply(placeAs(t, 2, asMember("ann", "p"), "2"))
	l.apply(placeAs(t, 3, asMember("ben", "q"), "20"))
	l.apply(setTotal(t, 5, ben, NoLimit, "0"))
	l.apply(placeAs(t, 4, asMember("ben", "p"), "5"))
	assert.Equal(t, Decimal("10"), l.budget(Proposal("p")).Allocated.Format("EUR"))
	l.audit()
}

func TestAMembersLimitHasTheDatesOfItsAllocation(t *testing.T) {
	l, ben := newLedger(t), Member("p", "ben")
	l.apply(allocate(t, 1, Proposal("p"), Hard, "10"))
	l.apply(paid(setTotal(t, 2, ben, Hard, "4"), func(c *Allocate) { c.End = noon + 1 }))
	assert.Equal(t, l.budget(Proposal("p")).End, l.budget(ben).End)
	l.apply(paid(allocate(t, 3, Proposal("p"), Hard, "0"), func(c *Allocate) { c.End += 5 }))
	assert.Equal(t, l.budget(Proposal("p")).End, l.budget(ben).End)
}

func TestPromise13OnlyTheNewestLogHearsOfMembers(t *testing.T) {
	opened := paid(open(1, ""), func(c *OpenAttempt) { c.Owners = asMember("ben", "p") })
	drawn := paid(complete(t, 1, "1"), func(c *CompleteAttempt) { c.Draws = []Draw{{Owner: Member("p", "ben"), Amount: euros(t, "1")[0]}} })
	kept := paid(keep(1, "a", 0), func(c *KeepSession) { c.Owners = asMember("ben", "p") })
	for _, c := range []Command{
		placeAs(t, 1, asMember("ben", "p"), "1"), opened, drawn, kept, grant(t, 1, Member("p", "ben"), "1", "1"),
		setTotal(t, 1, Proposal("p"), Hard, "1"), tableOf(t, 1, map[OwnerID]string{"p": "1"}),
	} {
		data, err := Encode(c)
		require.NoError(t, err)
		assert.Equal(t, MembersSince, VersionOf(data), TypeOf(c))
	}

	l := newLedger(t)
	l.apply(placeAs(t, 1, asMember("ben", "p"), "1"))
	listed, _, err := ledger.Budgets(l.tx, BudgetFilter{Caller: Everyone()}, "", 100)
	require.NoError(t, err)
	assert.Equal(t, []Owner{Proposal("p"), tagOwner}, []Owner{listed[0].Owner, listed[len(listed)-1].Owner})
	assert.Len(t, listed, 2)
}

func TestPromise8AMemberSeesOnlyHerOwnLimit(t *testing.T) {
	l := newLedger(t)
	for n, o := range []Owners{asMember("ann", "p"), asMember("ann2", "p"), asMember("ann", "p2")} {
		l.apply(placeAs(t, n+1, o, "1"))
	}
	for want, caller := range map[int]Caller{
		0: {User: "eve", Proposals: []OwnerID{"q"}, Managed: []OwnerID{"q"}},
		1: {User: "ann", Proposals: []OwnerID{"p"}},
		2: {User: "pia", Proposals: []OwnerID{"p"}, Managed: []OwnerID{"p"}},
	} {
		members, err := ledger.MemberBudgets(l.tx, BudgetFilter{Caller: caller, Owner: Proposal("p")})
		require.NoError(t, err)
		assert.Len(t, members, want, caller.User)
	}
}

func TestATableIsTakenWholeOrNotAtAll(t *testing.T) {
	l := newLedger(t)
	l.apply(tableOf(t, 1, map[OwnerID]string{"p": "10", "q": "20"}))
	l.apply(placeFor(t, 1, "q", "15"))
	l.refused(tableOf(t, 2, map[OwnerID]string{"p": "30", "q": "5", "r": "1"}), ErrFunds)
	assert.Equal(t, Decimal("10"), l.balance(Proposal("p"), Monetary, Allocated))
	l.apply(tableOf(t, 3, map[OwnerID]string{"p": "4", "q": "20"}))
	assert.Equal(t, Decimal("4"), l.balance(Proposal("p"), Monetary, Allocated))
	assert.Equal(t, Decimal("20"), l.balance(Proposal("q"), Monetary, Allocated))
	l.audit()
}

func TestPromise17OnlyTheGrantorSetsLimitsWithinAnAllocation(t *testing.T) {
	l := newLedger(t)
	require.NoError(t, l.send("a", threeSites, allocate(t, 1, Proposal("p"), Hard, "10")))
	limit := paid(setTotal(t, 2, Member("p", "ben"), Hard, "1"), func(c *Allocate) { c.Node = "b" })
	table := paid(tableOf(t, 3, map[OwnerID]string{"new": "1", "p": "99"}), func(c *AllocateTable) { c.Node = "b" })
	assert.ErrorIs(t, l.send("b", threeSites, limit), ErrForbidden)
	assert.ErrorIs(t, l.send("b", threeSites, table), ErrForbidden)

	require.NoError(t, l.send("b", threeSites, paid(allocate(t, 4, Proposal("q"), Hard, "10"), func(c *Allocate) { c.Node = "b" })))
	assert.ErrorContains(t, l.send("a", threeSites, tableOf(t, 5, map[OwnerID]string{"p": "1", "q": "1"})), "make a table for each site")
	assert.NoError(t, l.send("a", threeSites, setTotal(t, 6, Member("p", "ben"), Hard, "1")))
}

func TestAnAllocationRunsOutAtTheRateOfTheLastTwoWeeks(t *testing.T) {
	const day = Instant(24 * time.Hour / time.Millisecond)
	l := newLedger(t)
	l.apply(paid(allocate(t, 1, User("u"), Hard, "100"), func(c *Allocate) { c.End = noon + 100*day }))
	spend := func(n int, on Instant, amount string) {
		l.apply(open(n, "u"))
		l.apply(paid(complete(t, n, amount), func(c *CompleteAttempt) { c.Recorded = noon + on*day }))
	}
	runsOut := func(today Instant) Instant {
		at, err := ledger.RunsOut(l.tx, l.budget(User("u")), noon+today*day)
		require.NoError(t, err)
		return at
	}
	spend(1, 0, "20")
	assert.Zero(t, runsOut(2), "too little history")
	assert.Equal(t, noon+20*day, runsOut(4))
	spend(2, 20, "40")
	assert.Equal(t, noon+44*day, runsOut(30))
	assert.Zero(t, runsOut(50), "nothing is being spent")
}

func TestTheDaysOfABudgetEndWithItsTotal(t *testing.T) {
	const day = Instant(24 * time.Hour / time.Millisecond)
	l := newLedger(t)
	l.apply(paid(allocate(t, 1, User("u"), Hard, "100"), func(c *Allocate) { c.End = noon + 100*day }))
	days := func() []DayTotal {
		all, err := ledger.Days(l.tx, l.budget(User("u")))
		require.NoError(t, err)
		return all
	}
	assert.Empty(t, days())
	for n, on := range []Instant{0, 0, 5, 2} { // a site that was cut off reports late
		l.apply(open(n+1, "u"))
		l.apply(paid(complete(t, n+1, "1.5"), func(c *CompleteAttempt) { c.Recorded = noon + on*day }))
	}
	date := func(on Instant) string { return (noon + on*day).Time().Format(time.DateOnly) }
	assert.Equal(t, []DayTotal{{Day: date(0), Charged: "3"}, {Day: date(2), Charged: "4.5"}, {Day: date(5), Charged: "6"}}, days())
}
