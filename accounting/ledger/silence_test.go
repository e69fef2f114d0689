package ledger_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	. "starling/accounting"
	"starling/accounting/ledger"
)

func keptAt(site NodeName, epoch int) KeepSession {
	return KeepSession{Custody: Custody{Session: session(2), Node: site, Epoch: epoch, Owners: ownersOf("alice", ""), State: []byte("{}")}, Time: noon}
}

func (l *books) sendAll(sender NodeName, commands ...Command) {
	for _, c := range commands {
		require.NoError(l.t, l.send(sender, threeSites, c))
	}
}

func silence(witness NodeName, sites ...NodeName) ReportSilence {
	return ReportSilence{Node: witness, Silent: sites}
}

func TestPromise17TakingASessionNeedsASecondSitesWord(t *testing.T) {
	for name, tt := range map[string]struct {
		version int
		members []NodeName
		reports []ReportSilence
		allowed bool
	}{
		"no report":             {Version, threeSites, nil, false},
		"its own report":        {Version, threeSites, []ReportSilence{silence("b", "a")}, false},
		"a third site's":        {Version, threeSites, []ReportSilence{silence("c", "a")}, true},
		"withdrawn":             {Version, threeSites, []ReportSilence{silence("c", "a"), silence("c")}, false},
		"refuted":               {Version, threeSites, []ReportSilence{silence("c", "a"), silence("a")}, false},
		"a removed witness":     {Version, []NodeName{"a", "b", "d"}, []ReportSilence{silence("c", "a")}, false},
		"no third site":         {Version, threeSites[:2], nil, true},
		"a removed site":        {Version, threeSites[1:], nil, true},
		"beside older programs": {5, threeSites, nil, true},
	} {
		for _, c := range []Command{
			MoveSession{Session: session(2), To: "b", Time: noon}, CloseSession{Session: session(2), Phase: "CANCELLED", Time: noon},
		} {
			l := siteA(t)
			l.sendAll("a", keptAt("a", 0))
			for _, report := range tt.reports {
				l.sendAll(report.Node, report)
			}
			assert.Equal(t, tt.allowed, l.sendAt(tt.version, "b", tt.members, c) == nil, "%s: %T", name, c)
			assert.Equal(t, tt.allowed, l.history(ref(2)).Superseded, "%s: %T", name, c)
		}
	}
}

func TestPromise17ALateCancelLeavesTheNewSitePaid(t *testing.T) {
	l := siteA(t)
	second := open(3, "alice")
	second.Node, second.Session, second.Epoch = "b", session(2), 1
	l.sendAll("a", keptAt("a", 0), MoveSession{Session: session(2), To: "b", Time: noon})
	l.sendAll("b", keptAt("b", 1), second)
	require.ErrorIs(t, l.send("a", threeSites, CloseSession{Session: session(2), Phase: "FAILED", Time: noon}), ErrForbidden)
	require.ErrorIs(t, l.send("a", threeSites, CloseSession{Session: session(2), Phase: "CANCELLED", Reason: SurplusRun, Time: noon}), ErrForbidden)
	l.sendAll("a", CloseSession{Session: session(2), Phase: "CANCELLED", Time: noon}, complete(t, 2, "7"))
	l.sendAll("b", complete(t, 3, "3"))
	assert.Empty(t, l.history(ref(2)).Charges)
	assert.Equal(t, euros(t, "3"), l.history(ref(3)).Charges)
	l.audit()
}

func TestPromise17OrdersInThePlaceOfARemovedSiteTakeTwo(t *testing.T) {
	raise := func(n int, site NodeName) Command {
		c := allocate(t, n, User("alice"), Hard, "1000")
		c.Node = site
		return c
	}
	for _, order := range []func(n int, site NodeName) Command{
		raise,
		func(n int, _ NodeName) Command { return correct(t, n, 1, "1", "0") },
		func(n int, _ NodeName) Command { return credit(t, n, 1, EntryDiscount, "1") },
		func(n int, _ NodeName) Command {
			return EnrolOwner{Owner: Proposal(OwnerID(uuid(0, n))), Parent: programme, By: "olga", Time: noon}
		},
	} {
		l, rest := siteA(t), threeSites[1:]
		var first *ledger.Unapproved
		require.ErrorAs(t, l.send("b", rest, order(10, "b")), &first)
		require.NoError(t, l.send("b", rest, approval("b", first.Motion)))
		require.ErrorIs(t, l.send("b", rest, order(10, "b")), ErrForbidden, "its own approval")
		require.ErrorIs(t, l.send("c", rest, credit(t, 10, 1, EntryDiscount, "4")), ErrForbidden, "another order")
		require.NoError(t, l.send("c", rest, order(10, "c")))
		require.ErrorIs(t, l.send("c", rest, order(11, "c")), ErrForbidden, "the approval is used up")
		require.NoError(t, l.send("c", rest[1:], order(11, "c")), "the last site decides alone")
		l.audit()
	}
}

func TestPromise17RemovingTheGrantorsMakesNobodyElseOne(t *testing.T) {
	l := siteA(t)
	l.pass(Motion{Grantors: &Grantors{Sites: []NodeName{"a"}}})
	c := allocate(t, 10, User("bob"), Hard, "1000")
	c.Node = "b"
	require.ErrorIs(t, l.send("b", threeSites[1:], c), ErrForbidden)
	l.pass(Motion{Grantors: &Grantors{Sites: []NodeName{"b"}}})
	c.Owner = User("alice")
	require.NoError(t, l.send("b", threeSites[1:], c))
}

func TestPromise17ARemovedSitesAllowanceKeepsItsCounts(t *testing.T) {
	c := ReturnAllowance{Node: "a", Owner: User("alice"), Period: "2026B", Number: 2, Credited: euros(t, "1")[0], Time: noon}
	require.NoError(t, siteA(t).send("b", threeSites[1:], c))
	c.Number = 1 << 40
	require.ErrorIs(t, siteA(t).send("b", threeSites[1:], c), ErrForbidden)
}

func TestErasureDeletesTheApprovalOfAnOrderAboutTheUser(t *testing.T) {
	l, rest := newLedger(t), threeSites[1:]
	l.sendAll("a", allocate(t, 1, User("alice"), Hard, "1"))
	raise := allocate(t, 2, User("alice"), Hard, "1")
	raise.Node = "b"
	var first *ledger.Unapproved
	require.ErrorAs(t, l.send("b", rest, raise), &first)
	l.sendAll("b", approval("b", first.Motion))
	for _, site := range rest {
		erase := approval(site, Motion{Erase: "alice"})
		erase.Pseudonym = PseudonymPrefix + "0123456789abcdef"
		l.sendAll(site, erase)
	}
	rules, err := ledger.Rules(l.tx, noon)
	require.NoError(t, err)
	assert.Empty(t, rules.Pending)
}
